package cluster

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// View is the state of a node as its status outputs show it: hb_mon, cl_status,
// the client API and the JSON all print this and nothing else. It is a copy.
type View struct {
	Node       string    `json:"node"`       // our name
	Version    string    `json:"version"`    // of Heartbeat, as whose we behave; set by the daemon
	Program    string    `json:"program"`    // our own version; set by the daemon
	Generation uint64    `json:"generation"` // hg of this run
	Started    time.Time `json:"started"`
	Now        time.Time `json:"now"`
	Status     string    `json:"status"`   // init, up, active, dead
	CommUp     bool      `json:"comm_up"`  // the client API is open
	Shutdown   bool      `json:"shutdown"` // a graceful stop has begun

	AutoFailback string `json:"auto_failback"`  // on, off, legacy
	Failover     string `json:"failover"`       // per-group, or per-node if all groups of a preferred node move together
	ResState     string `json:"resource_state"` // init, starting, bothstarting, rscrcvd, stable, shutdown
	Holds        string `json:"holds"`          // none, local, foreign, all (ours, cl_status's classes)
	Stable       bool   `json:"stable"`         // false: cl_status rscstatus says "transition"
	Standby      string `json:"standby"`        // "", or "me foreign", "other all", "done local"
	Fencing      bool   `json:"fencing"`        // a STONITH device is configured
	Maintenance  bool   `json:"maintenance"`    // of this node; since when, and why, stands in nodes

	Drills  []DrillView  `json:"drills,omitempty"`  // set by the daemon
	Backups []BackupView `json:"backups,omitempty"` // set by the daemon

	FenceDrills    []FenceDrill    `json:"fence_drills,omitempty"`    // set by the daemon
	WatchdogDrills []WatchdogDrill `json:"watchdog_drills,omitempty"` // set by the daemon

	Quorum *QuorumView `json:"quorum,omitempty"` // with no_quorum freeze or stop

	Nodes        []NodeView          `json:"nodes"`         // order of ha.cf, ping nodes last
	Groups       []GroupView         `json:"groups"`        // order of haresources
	FenceDevices []FenceDevice       `json:"fence_devices"` // that this node may use, in the order in which they are tried; set by the daemon
	Mirrors      []model.MirrorView  `json:"mirrors"`       // of groups with drbddisk, as this node sees them
	Checks       []model.CheckView   `json:"checks"`        // of monitors
	Failures     []model.FailureView `json:"failures"`      // that count: of groups that do not start or stop, and of checks
	Troubles     []problem.Trouble   `json:"troubles"`      // those that the groups suffer from, or will
	Warnings     []string            `json:"warnings"`      // conditions that stand now
	Counters     map[string]int64    `json:"counters"`      // dropped frames by cause, retransmissions, ...

	// Health is the verdict on everything else in the View. The daemon sets it.
	Health *Health `json:"health,omitempty"`
	// Causes classifies those of Warnings that are not also in Troubles. It is only used to make Health.
	Causes []problem.Trouble `json:"-"`

	Drift     []DriftView    `json:"drift"`
	Disks     []DiskView     `json:"disks"`                   // of drbdd, or of the kernel's DRBD; set by the daemon
	Takeovers []TakeoverView `json:"takeovers,omitempty"`     // to this node since the daemon was started; set by it
	Changed   time.Time      `json:"config_changed,omitzero"` // the newest file of the configuration; set by the daemon

	Announcements []AnnouncementView `json:"announcements,omitempty"` // set by the daemon

	Encryption *EncryptionView `json:"encryption,omitempty"` // with encrypt yes or require

	DeadtimeMS, KeepaliveMS int64
}

// NodeView is one node as we see it.
type NodeView struct {
	Name   string     `json:"name"`
	Type   string     `json:"type"`   // normal, ping
	Status string     `json:"status"` // init, up, active, dead, ping
	UUID   string     `json:"uuid"`   // 32 hex digits, empty if unknown
	Ours   bool       `json:"ours"`   // runs this program (not Heartbeat 3.0.6)
	Holds  string     `json:"holds"`  // none, local, foreign, all, from its own point of view; "unknown"
	Stable bool       `json:"stable"`
	Links  []LinkView `json:"links"`
	Weight int        `json:"weight"`
	Site   string     `json:"site"`
	LastMS int64      `json:"last_ms"`         // since its last status; -1 never
	Left   bool       `json:"left,omitempty"`  // it stopped gracefully
	Reset  bool       `json:"reset,omitempty"` // it is dead and was reset some seconds ago (STONITH)

	// Fenced says that the node is dead and runs nothing, because it was fenced or has lost quorum. The daemon sets it.
	Fenced bool `json:"fenced,omitempty"`

	Maintenance *model.Maintenance `json:"maintenance,omitempty"` // hb_maint on
	FencedBy    string             `json:"fenced_by,omitempty"`   // the node that is fencing it now
	Alerts      bool               `json:"alerts,omitempty"`      // another node that has reported an alert line in its haext.cf

	// PoweredOn says that the local node has powered this silent node on, and waits for it to boot.
	PoweredOn bool `json:"powered_on,omitempty"`

	// FilesPending says that the node's files have not been compared with the local ones since either daemon started.
	FilesPending bool `json:"files_pending,omitempty"`

	// Override is set while this node is lost, and a group or a mirror waits for it.
	Override *Override `json:"override,omitempty"`

	// LongestSilenceMS is the longest time between two of its heartbeats since the local daemon was started or reloaded.
	LongestSilenceMS int64 `json:"longest_silence_ms,omitempty"`

	Without quorum.Right `json:"-"` // what our node may do if this one is lost; for dopd

	Generation uint64 `json:"generation,omitempty"` // It changes when the peer's daemon starts. The daemon sets it.

	BackupReport BackupReport `json:"-"` // It is set only for a live peer.
	ProofReport  ProofReport  `json:"-"` // It is set only for a live peer with the same haresources.
}

// LinkView is one medium on which a node can be heard.
type LinkView struct {
	Name   string `json:"name"`   // eth0, /dev/ttyS0, a ping host
	Status string `json:"status"` // up, dead

	Faulty      bool           `json:"faulty"`                // it went down again and again
	FaultySince time.Time      `json:"faulty_since,omitzero"` //
	Downs       int            `json:"downs"`                 // how often it went down lately
	Packets     int64          `json:"packets"`               // that were sent to us on it
	Lost        int64          `json:"lost"`                  // of them
	LateMaxMS   int64          `json:"late_max_ms"`           // most that a heartbeat came late
	Late        model.Lateness `json:"late"`
}

// GroupView is one line of haresources.
type GroupView struct {
	Key       string            `json:"key"`            // its second word
	Home      string            `json:"home"`           // its first word
	Name      string            `json:"name,omitempty"` // from haext.cf
	Resources []string          `json:"resources"`
	Owner     string            `json:"owner"`               // node that claims it; "" nobody or unknown
	State     string            `json:"state"`               // stopped, starting, running, stopping, failed, unknown
	Reason    string            `json:"reason"`              // why it failed, for people
	FailedOn  []string          `json:"failed_on,omitempty"` // nodes that could not start it, while it runs nowhere
	Failback  *FailbackView     `json:"failback,omitempty"`  // with failback_delay
	Assumed   bool              `json:"assumed,omitempty"`   // running as far as known: its owner tells no more than that it holds it
	OutageMS  int64             `json:"outage_ms,omitempty"` // how long it was away the last time, 0 if that is not known; set by the daemon
	AlsoOn    []string          `json:"also_on,omitempty"`   // nodes other than Owner that report it as running
	Check     model.CheckResult `json:"check,omitempty"`     // what its monitors say on Owner
	CheckMS   int64             `json:"check_ms,omitempty"`  // the shortest interval plus timeout of its monitors

	// Proofs are the evidence behind OK. The daemon sets them while the group runs.
	Proofs []ProofView `json:"proofs,omitempty"`

	// Disabled says that this node or a live peer has a stopped line for the group in haext.cf.
	Disabled bool `json:"disabled,omitempty"`
	// Absent lists the resources that have not been started although the group runs.
	Absent []string `json:"absent,omitempty"`
	// Unfit says for each node why the group should not be switched over to it.
	Unfit []UnfitView `json:"unfit,omitempty"`

	// DataLoss is set if a takeover of the group by this node could lose acknowledged writes.
	DataLoss model.DataLoss `json:"data_loss,omitzero"`

	// NotStarted says why this node does not start the group. It is set while the group runs nowhere.
	NotStarted *NotStartedView `json:"not_started,omitempty"`
}

// DiskView is a volume of a DRBD resource of this machine, whether a group uses it or not.
type DiskView struct {
	Resource   string `json:"resource"` // r0, or r0/1 with several volumes
	Role       string `json:"role"`
	Disk       string `json:"disk"`
	PeerDisk   string `json:"peer_disk"`
	Connection string `json:"connection"`
}

// TakeoverView counts how often a group came to this node for a cause: dead, standby, monitor, failback.
type TakeoverView struct {
	Group string `json:"group"`
	Cause string `json:"cause"`
	Count int    `json:"count"`
}
