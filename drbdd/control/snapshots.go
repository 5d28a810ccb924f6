package control

import "time"

// StoreState is the state of a resource's snapshot store.
type StoreState string

// The states of a snapshot store.
const (
	StoreDetached StoreState = "detached" // no disk is attached, so the store is not open
	StoreOK       StoreState = "ok"
	StoreFull     StoreState = "full"   // when-full=hold has disconnected the resource
	StoreFailed   StoreState = "failed" // there are no snapshots, and the mirror continues without the store
)

// SnapshotStore is the status of a resource's snapshot store.
type SnapshotStore struct {
	Path     string     `json:"path"`
	State    StoreState `json:"state"`
	Problem  string     `json:"problem,omitempty"` // what the operator has to know; it may be set in any state
	WhenFull string     `json:"when_full"`
	Size     int64      `json:"size_bytes"`
	Used     int64      `json:"used_bytes"`
	Count    int        `json:"count"`
	Newest   time.Time  `json:"newest,omitzero"`
	Dropped  int        `json:"dropped"` // snapshots deleted for lack of space since the resource came up
}

// Snapshot describes one snapshot.
type Snapshot struct {
	Name    string    `json:"name"`
	Created time.Time `json:"created"`
	Reason  string    `json:"reason"`
	Used    int64     `json:"used_bytes"`

	ID        string    `json:"id"` // no other snapshot on any node has it
	Node      string    `json:"node,omitempty"`
	DataState DataState `json:"data_state"`
	DataTime  time.Time `json:"data_time,omitzero"` // when the data was last known to be current

	Unreadable int64 `json:"unreadable_bytes"`
	Suspect    int64 `json:"suspect_bytes"` // they differed from the peer's copy
	Distrusted bool  `json:"distrusted"`    // it may be wrong anywhere
}

// DataState says whether a node had all writes when it took a snapshot.
type DataState string

// The states of a snapshot's data. They are stored.
const (
	DataCurrent      DataState = "current"
	DataDisconnected DataState = "disconnected" // the peer may have had newer data
	DataOutdated     DataState = "outdated"
	DataUnknown      DataState = "unknown" // an earlier release took the snapshot
)

// These are Options of the commands "view", "rollback" and "rollback-plan". Each is "yes" or absent.
const (
	AllowStale   = "allow-stale"
	AllowDamaged = "allow-damaged"
)

// ForDrill is an Option of "view now". With "yes", the view needs no store, and a full store drops it first.
const ForDrill = "drill"

// SnapshotList is the Data of the answer to "snapshots". The oldest snapshot comes first.
type SnapshotList struct {
	Resource  string        `json:"resource"`
	Store     SnapshotStore `json:"store"`
	Snapshots []Snapshot    `json:"snapshots"`
}
