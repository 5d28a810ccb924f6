// Package control is how tools speak with drbdd: one UNIX socket, one request a
// connection, in JSON lines.
//
//	tool ── Request ──► drbdd          one line
//	tool ◄── Answer ─── drbdd          one line, or one for each event (events2)
//
// The daemon answers with results and with the state of resources; every text
// that a user reads is made by the tool, from packages status and drbdsetup.
package control

import (
	"encoding/json"
	"time"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// Socket is where drbdd listens; the environment variable DRBDD_SOCKET names
// another place.
const Socket = "/run/drbdd/ctl"

// Request is one command for the daemon. Cmd is the name of drbdsetup 8.4
// ("new-resource", "attach", "primary", ...; "down", "show", "status", "events2"),
// whatever syntax the user wrote; "probe" is a hint of heartbeatd (see Probe).
// Which of the other fields are set depends on it.
type Request struct {
	Cmd      string `json:"cmd"`
	Resource string `json:"resource,omitempty"` // by name; empty with Minor for commands of one device
	Minor    int    `json:"minor"`              // -1: not given
	Volume   int    `json:"volume,omitempty"`   // new-minor
	All      bool   `json:"all,omitempty"`
	// Args are the positional arguments behind the object, as written: LOWER_DEV
	// META_DEV META_INDEX of attach, LOCAL REMOTE of connect, disconnect and
	// net-options ("ipv4:10.0.0.1:7788").
	Args []string `json:"args,omitempty"`
	// Options by their long name of 8.4, without dashes; flags have the value "yes".
	// Numbers are in the option's unit, without a suffix. set-defaults is Defaults.
	Options  map[string]string `json:"options,omitempty"`
	Defaults bool              `json:"defaults,omitempty"`
	// Keep goes with disk-options and net-options of the old command syncer, which
	// may come before there is a disk or a connection: what finds none is kept and is
	// used by the next attach or connect, as far as that does not say otherwise.
	Keep bool `json:"keep,omitempty"`
	// Follow asks for events until the tool goes away (events, events2, wait-*).
	Follow bool `json:"follow,omitempty"`
	// Attempt is set by the client functions; see Attempt.
	Attempt uint64 `json:"attempt,omitempty"`
}

// Answer is one line of the daemon. A command ends with one Answer; with Follow
// each change gives one more.
type Answer struct {
	// Error is a configuration error of drbd-cli 3.1 (101 and more), State a result
	// of drbd-wire 10.2 below 1; both 0 is success.
	Error int      `json:"error,omitempty"`
	State int      `json:"state,omitempty"`
	Info  []string `json:"info,omitempty"`  // lines behind "additional info from kernel:"
	Notes []string `json:"notes,omitempty"` // what there is to say of a success
	// Usage is a plain sentence for exit 20 (the daemon could not use a file, ...).
	Usage     string     `json:"usage,omitempty"`
	Resources []Resource `json:"resources,omitempty"`
	// Helper is set for the start and end of a handler (events: call, response).
	Helper *Helper `json:"helper,omitempty"`
	Now    int64   `json:"now,omitempty"` // Unix nanoseconds of the daemon's clock
	Last   bool    `json:"last,omitempty"`
	// Data is the result of a command about snapshots.
	Data json.RawMessage `json:"data,omitempty"`
}

// Helper tells of a handler that runs or ran.
type Helper struct {
	Resource string `json:"resource"`
	Volume   int    `json:"volume"` // -1: of the resource
	Name     string `json:"name"`
	Done     bool   `json:"done,omitempty"`
	Code     int    `json:"code,omitempty"`
}

// Resource is a resource as the daemon knows it.
type Resource struct {
	View replica.View `json:"view"`
	// Options and Net are what was set, by name, in the option's unit; what is not
	// there has its default. Net is nil without a network configuration.
	Options map[string]string `json:"options,omitempty"`
	Net     map[string]string `json:"net"`
	// Local and Remote are addresses as given to connect, empty without.
	Local   string   `json:"local,omitempty"`
	Remote  string   `json:"remote,omitempty"`
	Volumes []Volume `json:"volumes,omitempty"` // same order as View.Volumes
	// Host is the host name at the time when the resource came up.
	Host string `json:"host,omitempty"`
	// ListenProblem says why Local cannot be used at the moment.
	ListenProblem string `json:"listen_problem,omitempty"`
	// Encryption is that of the present connection.
	Encryption Encryption `json:"encryption,omitzero"`
	// Certificates is the zero value unless the connection needs certificates.
	Certificates Certificates `json:"certificates,omitzero"`
	// Snapshots is nil unless the resource has a snapshot-store.
	Snapshots *SnapshotStore `json:"snapshots,omitempty"`
}

// Encryption describes the TLS of a connection. It is the zero value if there is no connection, or one in clear text.
type Encryption struct {
	Cipher string `json:"cipher"`
	Keys   string `json:"keys"` // "shared-secret", "certificates", "cram-hmac-alg" or "none"
}

// Required reports whether the connection is encrypted because of tls yes.
func (e Encryption) Required() bool { return e.Keys == "shared-secret" || e.Keys == "certificates" }

// Certificates describes the files that the next connection will use.
type Certificates struct {
	Problem string    `json:"problem,omitempty"` // It says why they cannot be used.
	File    string    `json:"file,omitempty"`    // This file expires first.
	Expires time.Time `json:"expires,omitzero"`
}

// Encrypted reports whether the resource is connected, and with TLS.
func (r Resource) Encrypted() bool { return r.Encryption.Cipher != "" }

// Volume is what the daemon knows of a volume beyond the core's view.
type Volume struct {
	Device string `json:"device,omitempty"` // /dev/drbd0, or where the export listens; empty while not Primary
	// FrontEnd is "ublk" for a device of that kind.
	FrontEnd string `json:"front_end,omitempty"`
	// Disk, Meta and Index are those of attach: Index is "internal", "flexible" or a
	// number. Empty without a disk.
	Disk    string            `json:"disk,omitempty"`
	Meta    string            `json:"meta,omitempty"`
	Index   string            `json:"index,omitempty"`
	Options map[string]string `json:"options,omitempty"` // disk options that were set
	Split   Split             `json:"split,omitzero"`
	Scrub   Scrub             `json:"scrub,omitzero"`
	// Inodes has the inode that is open for each of Disk and Meta that is a regular file.
	Inodes map[string]uint64 `json:"inodes,omitempty"`
}

// Scrub is what the daemon adds to replica.ScrubView.
type Scrub struct {
	Age             time.Duration `json:"age,omitempty"` // This time has passed since the last scrub finished.
	Overdue         bool          `json:"overdue,omitempty"`
	ChecksumProblem string        `json:"checksum_problem,omitempty"`
	Covered         uint64        `json:"covered,omitempty"`  // This many bytes of the mirror have a checksum on this node.
	Replaced        string        `json:"replaced,omitempty"` // The files with the replaced blocks begin with this path.
}

// Split is what the daemon saw of the generations of the data, which the identifiers
// themselves do not tell. Times are Unix nanoseconds, 0 is not known.
type Split struct {
	Current uint64    `json:"current,omitempty"` // the generation, without bit 0
	Since   int64     `json:"since,omitempty"`   // when it began here, after the peer was lost
	Role    wire.Role `json:"role,omitempty"`    // of this node then
	Until   int64     `json:"until,omitempty"`   // when this node was last Primary; -1 while it is
	Peer    *PeerSaid `json:"peer,omitempty"`
}

// PeerSaid is what the peer told of its volume when it was last heard.
type PeerSaid struct {
	At    int64      `json:"at"`
	UUIDs wire.UUIDs `json:"uuids"`
	Role  wire.Role  `json:"role,omitempty"` // RoleUnknown: it did not come to that
	// Accepted: the nodes agreed on whose data counts, and have changed their
	// identifiers together since.
	Accepted bool `json:"accepted,omitempty"`
}
