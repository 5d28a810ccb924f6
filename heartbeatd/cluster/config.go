package cluster

import (
	"net/netip"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/failedops"
	"example.org/classicha.git/heartbeatd/cluster/internal/model"
	"example.org/classicha.git/heartbeatd/cluster/plan"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/heartbeatd/wire/seal"
	"example.org/classicha.git/internal/redact"
)

// Failback is the auto_failback setting.
type Failback model.Failback

const (
	FailbackLegacy = Failback(model.FailbackLegacy)
	FailbackOn     = Failback(model.FailbackOn)
	FailbackOff    = Failback(model.FailbackOff)
)

func (f Failback) String() string { return model.Failback(f).String() }

// PingNode is a member that only answers ICMP echo.
type PingNode struct {
	Name string
	Kind string // ping, ping6 or ping_group (alive while any of its hosts answers); "" is ping
}

// Group is one line of haresources.
type Group model.Group

// Config is everything a Node must know. Durations are those of ha.cf after its
// defaults were applied (heartbeat-config 3).
type Config struct {
	Node       string
	UUID       [16]byte
	Generation uint64
	Host       string            // differs between machines and between boots (clones.go); "": clones are not detected
	Nodes      []string          // normal nodes in the order of ha.cf, ours included
	Known      map[string]uint64 // generations of the others as earlier runs remembered them
	Ping       []PingNode
	Links      []string // links on which normal nodes can be heard, for the views
	Ways       []Way    // how they carry messages

	Keepalive, Deadtime, Warntime, Initdead, Deadping time.Duration
	MaxRexmitDelay                                    time.Duration
	HopFudge                                          int

	Settings      []string // lines of haext.cf that shall be the same on all nodes
	AutoFailback  Failback
	FailbackDelay time.Duration
	PerGroup      bool // failover per-group (policy.go)
	GroupsAtOnce  int  // Above 1, so many jobs may run side by side while each group is placed on its own.
	WaitForPeer   time.Duration
	Groups        []Group
	Monitors      []Monitor
	FindStrays    bool // the shell answers Probe (package stray)
	FailedStay    bool // a service that fails never makes its group move
	NoResources   bool // -M: resources are not managed

	Keys          *message.Keys
	Netstring     bool // msgfmt netstring
	CompressAbove int  // traditional_compression: larger frames are compressed; 0 never
	LogBadPack    bool
	Encrypt       seal.Mode
	CanDecrypt    []string // the last RememberDecrypting of an earlier incarnation

	Quorum     Quorum
	NextQuorum *Quorum // changed lines, until all nodes hear each other; nil: none
	Fencing    bool    // a STONITH device is configured
	// FenceDelay is how long a node that runs nothing waits before it fences a peer (package failover); 0: no node waits.
	FenceDelay time.Duration
	Ipfail     bool // the built-in ipfail runs
	Left       []LeftRunning
	Promises   map[string]Promise // of the other nodes, as the last run knew them
	Alerts     bool               // people are told of changes
	Pid        int                // only for the text of log lines

	FenceInSteps       bool          // stonith_sequence status-off-on: the shell answers ProbeFence
	PauseWithoutQuorum bool          // no_quorum_pause: the shell answers PauseGroups
	FixedWatchdog      time.Duration // The watchdog's driver takes no shorter timeout. It is 0 if no such limit is known.
	TrackCopies        bool          // track_copies: the shell answers StoreCopies
	FollowUses         bool          // The use of disconnected mirrors is recorded: the shell answers StoreCopies and WatchClients.
	QuorumImplied      bool          // haext.cf has no no_quorum line, so a peer need not have the policy.
	ManualFailover     bool          // no_quorum freeze with two nodes and no witness; Quorum is then empty
	FailoverLease      time.Duration // failover_lease; it needs TrackCopies, and excludes a witness
	FallbackLease      time.Duration // With a witness and fence devices, this lease applies while the witness is not in use.
	Copies             CopyRecords   // the last StoreCopies of an earlier incarnation
	StateCounter       uint64        // the last StoreCounter of an earlier incarnation

	PeerAddrs          []netip.Addr // These are the targets of the ucast lines, and the last RememberPeerAddrs.
	ReadsAnnouncements bool         // The shell will send AnnouncementsRead.

	// Secrets gives the public names of resources. It may be nil.
	Secrets *redact.Set

	InPlace bool // this incarnation follows a reload or another restart in place
}

// Saved is what a run hands to the next when the daemon executes itself again with
// its resources running (SIGHUP with a changed ha.cf). The zero value is a normal start.
type Saved struct {
	Held   Class    // classes held (two nodes)
	Took   Class    // those of them that were taken over from a dead node
	Groups []string // keys of the groups that run
	Found  bool     // nobody handed them over: their scripts say that they run

	Stuck       []SavedStuck   // those of Groups that could not be stopped
	Interrupted []string       // those of Groups that a killed daemon has left partly started or stopped
	Services    []SavedService // with failures that count
	Dead        []string       // nodes that people know to be dead

	FailedStops  []SavedFailedStop // of groups that run again here, and on other nodes
	FailedStarts []SavedStuck      // groups whose last start failed here

	Maintenance Maintenance
	Idle        []string  // in maintenance: keys of groups that are held and do not run (three nodes and more)
	Confirmed   time.Time // when the last status was sent that others got

	PerGroup bool     // two nodes were placing each group on its own
	Away     []string // keys of groups that this node has given up on purpose
	Pinned   []string // keys of groups that do not fail back from here

	UsedGeneration uint64 // a peer has seen this generation of the node, so the next one must be higher; 0: none

	// Of a changed haresources:
	Changed   []string // keys of groups that run here, and have more resources now
	New       []string // keys of groups that no other node can know of yet
	Moved     []string // keys of groups that another node may run by the file as it was
	Leftovers bool     // something runs here that no group has any more

	LeftoverIDs []string // These are the identities of those resources.
	// Lines has an entry for each line of haresources. It decides where keys are ambiguous, and may be nil.
	Lines []SavedLine

	// A reload sets these. They name the dead peers that run nothing, and those that may still run groups.
	// A peer that counts as down only for lack of a fence device is in both.
	Down, Lost []string
	// Single says that the cluster had no other node before the reload.
	Single bool
	// StopTimeExtended says that the peers have confirmed the longer stop time of a reload.
	StopTimeExtended bool
}

// SavedLine is the state of one line of haresources on this node.
type SavedLine = plan.LineState

// SavedStuck is a group whose stop has failed. Some of it may be stopped, so it must not pass for running.
type SavedStuck failedops.SavedStuck

// Class is the original's view of what a node holds: two bits, seen from that node.
type Class model.Class

const (
	HoldNone    = Class(model.HoldNone)
	HoldLocal   = Class(model.HoldLocal)
	HoldForeign = Class(model.HoldForeign)
	HoldAll     = Class(model.HoldAll)
)

func (c Class) String() string { return model.Class(c).String() }

// ParseClass reads a value of rsc_hold or an argument of hb_standby; failback is foreign.
func ParseClass(s string) (Class, bool) {
	class, ok := model.ParseClass(s)
	return Class(class), ok
}
