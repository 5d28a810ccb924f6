package model

import (
	"net/netip"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/heartbeatd/wire/seal"
	"example.org/classicha.git/internal/redact"
)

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

// GroupNames returns the names of the groups, for texts with or without redacted secrets.
func (c *Config) GroupNames() GroupNames {
	names := GroupNames{}
	for _, g := range c.Groups {
		names.Add(g.Name, g.Key, c.Secrets.Text(g.Key))
	}
	return names
}

// PingNode is a member that only answers ICMP echo.
type PingNode struct {
	Name string
	Kind string // ping, ping6 or ping_group (alive while any of its hosts answers); "" is ping
}

// Quorum is what haext.cf and the disk say about going on without others.
type Quorum struct {
	Policy  quorum.Policy
	Time    time.Duration // after deadtime: by then all has stopped here
	Witness string        // of two nodes: the tie-breaker; "": none
	Mind    quorum.Mind   // what the disk has
	Poll    time.Duration // If the witness is a bucket, an idle node sends a request only this often. Otherwise it is 0.

	Unwritten *Unwritten // from the last NoteUnwritten since the machine booted
}

// SameLines: nothing in the lines has changed.
func (q Quorum) SameLines(o Quorum) bool {
	return q.Policy == o.Policy && q.Time == o.Time && q.Witness == o.Witness
}

// Unwritten is a quorum state that a node has acted on while its disk may hold another one.
type Unwritten struct {
	Mind     quorum.Mind
	Harmless bool // every state that the disk may hold is quorum.Mind.Harmless
}

// WaitForever stands for "wait_for_peer forever". It exceeds every other duration.
const WaitForever = 50 * 365 * 24 * time.Hour

// Promise is what a node has announced that it does when it loses quorum. Its peers persist it. Otherwise a peer that starts
// during a partition would wait according to its own settings, and take over groups that still run.
type Promise struct {
	Keeps  bool          `json:"keeps"`     // it stops nothing: no_quorum freeze, or maintenance
	Within time.Duration `json:"within_ns"` // otherwise it stops all groups within this time
}
