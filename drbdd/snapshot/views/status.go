package views

import (
	"time"

	"example.org/classicha.git/drbdd/control"
)

// Description identifies a view and its devices. It is the output of drbdadm view --json.
type Description struct {
	ID       string   `json:"view"`
	Snapshot string   `json:"snapshot"`
	Since    string   `json:"since,omitempty"`
	Volumes  []Device `json:"volumes"`

	Source   control.Snapshot `json:"source"` // as it was when the view was opened
	Warnings []string         `json:"warnings,omitempty"`
}

// Paths lists the devices.
func (d Description) Paths() (paths []string) {
	for _, v := range d.Volumes {
		paths = append(paths, v.Path)
	}
	return paths
}

// Device is one volume of a view.
type Device struct {
	Volume int    `json:"volume"`
	Minor  int    `json:"minor"`  // of the mirrored device; -1 if the resource no longer has the volume
	Path   string `json:"device"` // a block device or an NBD URI
}

// Status is an entry of drbdadm views --json.
type Status struct {
	Description
	Opened       time.Time `json:"opened"`
	ReadBytes    int64     `json:"read_bytes"`
	ScratchBytes int64     `json:"scratch_bytes"`
	ScratchLimit int64     `json:"scratch_limit_bytes"`
	Error        string    `json:"error,omitempty"` // why I/O on the view has failed or will fail
}

// Opened is the daemon's answer to the request "view".
type Opened struct {
	Description
	MountDir string `json:"mount_dir"` // where drbdadm view --exec mounts views
}

// Closed is the daemon's answer to the request "view-close".
type Closed struct {
	IOError string `json:"io_error,omitempty"` // the first error that a user of the view received
}
