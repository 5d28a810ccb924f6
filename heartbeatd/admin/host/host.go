// Package host is the only way in which a verb observes or changes a machine. Package hosttest has its twin in memory.
//
// A method is one typed request. It gets finished names, and decides nothing. A method that changes a machine can be
// repeated, and runs to its end even if the caller is killed. The implementation sends functions from scripts/*.sh
// through sh and ssh, so a peer needs no program of this release.
package host

import (
	"context"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/linktrial"
	"example.org/classicha.git/heartbeatd/admin/remote"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/status/overview"
)

// ErrCut means that the connection ended during a request, which may or may not have been carried out.
var ErrCut = remote.ErrCut

// ErrNoLogin means that a host answers, but refuses the login.
var ErrNoLogin = remote.ErrNoLogin

// Host is a node, a witness, or a server that is about to become one. Each subject has its own file and script.
type Host interface {
	Machine
	Daemon
	Configuration
	Readers
	Facts
	Units
	Data
	Setup
	Guests
	Links
	Witness
	Commands
	Upkeep
	Reports
	Mirrors
	Standalone
	Joining
	Repository
}

// Local is the machine on which the verb runs.
type Local interface {
	Host
	Survey
	Copier
	Site
	Backups
	Versions
	WitnessClient
	Scanner
	FenceDevices
	// Env and DRBDEnv return what the parsers need to know about this machine.
	Env() config.Env
	DRBDEnv() drbd.Env
	// IsRoot reports whether this process runs as root.
	IsRoot() bool
	// Status returns the status for people. Without a View, it says why there is none.
	Status(ctx context.Context) overview.Status
	// Active asks the daemon whether this node runs a group. Any user can call it.
	Active(ctx context.Context, group string) (overview.Activity, error)
	// NewFileName returns the absolute path of a file that the operator has named, and that must not exist yet.
	NewFileName(ctx context.Context, name string) (string, error)
	// WriteForOperator creates a private file that belongs to the account that has called sudo.
	WriteForOperator(ctx context.Context, path string, data []byte) error
	// Alert delivers an alert to the receivers in haext.cf, in place of the daemon. It fails unless all have got it.
	Alert(ctx context.Context, a cluster.Alert) error
	// TryLinks runs all parts of a trial at the same time, and returns their results in the same order.
	TryLinks(ctx context.Context, trials []LinkTrial) ([]linktrial.Result, error)
	// PeerAddresses returns the known addresses of the peers, so that the verbs work without DNS.
	PeerAddresses() []string
	// Lock takes the lock of the verbs on this machine until release is called or the process ends. If another process
	// has it, release is nil, and holder describes that process.
	Lock(ctx context.Context, title string) (release func(), holder string, err error)
}

// Login says how to reach a host.
type Login struct {
	Name      string   // Messages use this name.
	Target    string   // This is [USER@]HOST.
	Addresses []string // These are tried if Target cannot be reached. One is used if the node Name answers there.
	Via       Host     // If it is set, that host makes the connection with its own keys.
}

// Network connects to hosts.
type Network interface {
	Local() Local
	// Dial logs in as root, or with sudo.
	Dial(ctx context.Context, to Login) (Host, error)
	// Absent returns a host on which each request fails with why.
	Absent(why error) Host
	// Trust lets root on one host log in to another.
	Trust(ctx context.Context, from, to Host) error
	Close()
}

// CheckLogin returns what is wrong with a [USER@]HOST.
func CheckLogin(target string) error { return remote.CheckHost(target) }
