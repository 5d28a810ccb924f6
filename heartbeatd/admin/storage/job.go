// Package storage decides what hb_init --apply still has to do: the facts of all nodes and the recorded progress go in,
// and either the reasons to refuse or the remaining steps come out. The package is pure.
//
// A run may end before, during or after any step, so the order of the steps upholds these rules:
//
//   - heartbeat cannot start, not even at boot, until the mirror holds a verified copy.
//   - A disk is erased only if it is empty, if the operator has agreed, or if it holds only what this setup put there.
//   - A file system that anyone else has mounted is never erased or overwritten, whatever the record says.
//   - The service cannot start on the original data while the copy runs, but it does after a reboot. The copy is then
//     repeated. Only a finished copy ends the use of the original for good.
package storage

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/services"
)

// Scratch is where the mirror is mounted while it is being filled.
const Scratch = "/run/hb_init/mirror"

// FirstPort is the TCP port of a cluster's first mirror.
const FirstPort = 7788

// Slot is what no two mirrors may share. Its zero value stands for r0 on /dev/drbd0 with FirstPort.
type Slot struct {
	ResourceName string `json:",omitempty"`
	Minor        int    `json:",omitempty"`
	TCPPort      int    `json:",omitempty"`
}

// Resource returns the name of the DRBD resource.
func (s Slot) Resource() string { return cmp.Or(s.ResourceName, "r0") }

// Device returns the DRBD device.
func (s Slot) Device() string { return "/dev/drbd" + strconv.Itoa(s.Minor) }

// Port returns the TCP port of the replication.
func (s Slot) Port() int { return cmp.Or(s.TCPPort, FirstPort) }

// Job is what is to be set up.
type Job struct {
	Slot

	Nodes    []Node // the first is the node that has the data
	Services []Service
	Disk     string // "" without a mirror
	Size     int64  `json:",omitempty"` // If Disk does not exist, it is created as a file of this size.
	Mount    string
	Binds    []string `json:",omitempty"` // With several data directories, each DIR is a bind mount of Mount/DIR.
	FSType   string   `json:",omitempty"` // It is empty for ext4.
	Sync     bool     `json:",omitempty"` // The mirror is mounted with the option sync.
	Adds     bool     `json:",omitempty"` // The job adds a group to a running cluster.
	TLS      bool     // the mirror is encrypted

	Former   *Former  `json:",omitempty"`
	Volume   int      `json:",omitempty"` // This is the number of an existing volume in its resource.
	Provided []string `json:"-"`          // A node may lack these paths, because the cluster copies or mounts them. They follow from the files.

	// These follow from the files too.
	HeartbeatPorts []Port   `json:"-"`
	Same           []string `json:"-"`
	Synced         []string `json:"-"` // These directories get synchronous writes.

	Gateway  netip.Addr
	Agents   []string // fence agents
	Fenced   bool
	Witness  bool
	Watchdog string
	Mail     bool // alerts are sent by mail
}

// Node is a node of the cluster.
type Node struct {
	Name              string
	Addr, Replication netip.Addr
	User              string `json:",omitempty"` // the account for ssh, if it is not root
}

// Service is a resource of haresources other than a virtual IP or the mirror.
type Service struct {
	Word     string
	OnMirror bool // it is in the group of the mirror
}

// Dirs returns the data directories.
func (j *Job) Dirs() []string {
	if len(j.Binds) > 0 || j.Mount == "" {
		return j.Binds
	}
	return []string{j.Mount}
}

// Names returns the names of the nodes.
func (j *Job) Names() (names []string) {
	for _, n := range j.Nodes {
		names = append(names, n.Name)
	}
	return names
}

// CopyOf returns the directory to which a data directory is copied.
func (j *Job) CopyOf(dir string) string {
	if dir == j.Mount {
		return Scratch
	}
	return Scratch + dir
}

// DirList names the data directories in a message.
func (j *Job) DirList() string { return strings.Join(j.Dirs(), ", ") }

// MountPoints returns the mount points in the order in which they are mounted.
func (j *Job) MountPoints() []string {
	if j.Mount == "" {
		return nil
	}
	return append([]string{j.Mount}, j.Binds...)
}

// SameStorage reports whether the progress of one job also counts for the other.
func (j *Job) SameStorage(o *Job) bool {
	return j.Disk == o.Disk && j.Size == o.Size && j.Mount == o.Mount && j.FSType == o.FSType && slices.Equal(j.Binds, o.Binds) && slices.EqualFunc(j.Nodes, o.Nodes, func(a, b Node) bool { return a.Name == b.Name })
}

// Hints returns what the operator may still have to configure in the services themselves.
func (j *Job) Hints() (hints []string) {
	for _, s := range j.Services {
		if known := services.Find(s.Word); known != nil && known.Hint != "" && !slices.Contains(hints, known.Hint) {
			hints = append(hints, known.Hint)
		}
	}
	return hints
}

// Stage is how far the setup has come. A stage is persisted before any step that relies on it.
type Stage int

// The stages, in their order. The numbers are stored.
const (
	Configured Stage = iota // at most the files are written
	Claimed                 // the operator has agreed to erase the disks
	Synced                  // both disks are in sync and hold nothing of value
	Copied                  // the mirror holds a verified copy of the original data
	Released                // heartbeat may have started the service: the mirror is the only current copy
	Done
)

// Progress is what cannot be observed on the nodes.
type Progress struct {
	Stage    Stage
	UUID     string   // of the file system that this setup creates
	Disks    []string // the ID of each node's disk when the operator agreed to erase it
	Original string   // the fingerprint of the original data when it was copied
}

// Reached returns the progress to persist for a Record step. uuid is used if the setup has none yet.
func (s *State) Reached(stage Stage, uuid string) Progress {
	next := s.Progress
	next.Stage, next.UUID = stage, cmp.Or(next.UUID, uuid)
	if stage == Claimed {
		next.Disks = nil
		for _, f := range s.Facts {
			next.Disks = append(next.Disks, f.Disk.ID)
		}
	}
	return next
}

// Facts are what was observed on one node.
type Facts struct {
	Hostname  string
	Systemd   bool
	Missing   []string // programs and units that the job needs
	Addresses map[string][]netip.Prefix
	Programs  []string // what services.Service.Programs matches
	Mailer    bool
	Drbdd     Drbdd
	Watchdog  Watchdog
	Firewall  Firewall
	Lacks     []services.Need
	LoginKeys string // This is the authorized_keys file of the account that has logged in, if it has one.

	HeartbeatEnabled, HeartbeatRunning bool

	Services []ServiceFacts // in the order of Job.Services
	Disk     Disk
	Data     Data
	Mirror   Mirror
	IDs      map[Owner]string // the numeric IDs here of the first node's Data.Owners

	Foreseen   []Refusal // what hb_check would fail on after the setup
	Warnings   []Refusal // what it would warn about
	Unwritable []Unwritable

	Unreachable []string // why the first node cannot use this node's replication address, or the gateway
}

// Drbdd says which settings the installed drbdd supports.
type Drbdd struct{ TLS, Scrub, Eviction bool }

// Unwritable is a directory that the steps or the cluster cannot write to.
type Unwritable struct {
	Dir   string
	Cause string // "space", "inodes" or "read-only"
}

// ServiceFacts are the state of a service on one node.
type ServiceFacts struct {
	Kind    string   // "unit", "script", or "" if it is not installed
	Units   []string // its own unit first, then those that belong to it or start it
	Running []string // units, or the script
	Enabled []string
	Static  bool // Its own unit has no Install section.

	Standalone string // hb remove has written this unit for its mounts and addresses.

	Needs       []services.Need
	PrepareText string // This is that of services.Layout, on the first node only.
}

// RunningUnits is Running without the script.
func (s ServiceFacts) RunningUnits() []string {
	return slices.DeleteFunc(slices.Clone(s.Running), func(name string) bool { return !slices.Contains(s.Units, name) })
}

// Disk is the backing device of the mirror.
type Disk struct {
	ID         string   // its size and serial number, as far as it has one
	Stable     string   // a name that survives a reboot, if the given one may not
	Size       int64    // 0 if it is neither a block device nor a file
	File       *File    // It is nil for a block device, and for any name in /dev.
	Users      []string // mounts, holders and the like
	Signatures []string // as wipefs names them
	Dirty      bool     // its first or last MiB is not all zeroes

	// From the superblock of ext4 or XFS, if there is one.
	UUID, LastMounted string
	Mounts            int
	LSN               uint64 // XFS counts no mounts, but each raises this position in its log.
	FileSystem        int64  // This is its size.
}

// The verbs decide on these entries of Disk.Users, which facts.sh prints.
const (
	UserMount = "mounted on " // The mount point follows.
	UserFstab = "listed in /etc/fstab"
)

// Data describes all data directories together.
type Data struct {
	Obstacles   []string // Each names a mount point, and why nothing can be mounted there.
	Mirrored    bool     // the mirror is mounted there
	Unmounted   bool     // A volume of Job.Former is not mounted.
	Retired     bool     // it has the note that marks a stale copy
	Files       int
	Bytes       int64
	Fingerprint string
	Owners      []Owner
	Outside     []string // symbolic links to directories that are not copied
	Writers     []Process
	Demand      Demand // This is known only on the first node.
}

// Demand is what a copy of the data needs from ext4.
type Demand struct {
	Bytes, Inodes int64
	Uncopyable    []string // Each names a file, and what ext4 cannot store of it.
}

// Owner is a user or group that owns some of the data.
type Owner struct {
	Kind     string // "user" or "group"
	Name, ID string
}

// Process has a file of the data open.
type Process struct{ PID, Name, Cgroup string }

// Mirror is the state of DRBD.
type Mirror struct {
	Others    []string // resources of the existing drbd.conf, or of the running daemon, other than ours
	Up        bool
	MountedOn []string
}
