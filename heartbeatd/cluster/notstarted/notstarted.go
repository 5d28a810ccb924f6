// Package notstarted has the words by which the start gate says why a group runs nowhere. They are part of the JSON status.
package notstarted

// These are the reasons of the gate.
const (
	NameConflict  = "name_conflict"
	Shutdown      = "shutdown"
	Maintenance   = "maintenance"
	StoppedLine   = "disabled"
	ParkedPeer    = "resuming"
	Joining       = "joining"
	Placement     = "not_allowed"
	Copy          = "copy_not_current"
	Quorum        = "no_quorum"
	WaitForPeer   = "wait_for_peer"
	UnmanagedPeer = "peer_unmanaged"
	Fencing       = "fencing"
	FailedFence   = "fence_failed"
	ConnectedDRBD = "drbd_connected"
	LostPeer      = "peer_lost"
	StoppingPeer  = "peer_stopping"
	RestartedPeer = "peer_restarted"
	MissingReport = "peer_not_reported"
	Owner         = "peer_holds"
	OtherLine     = "peer_has_resource"
)

// These are the reasons why a group runs nowhere although the gate is open.
const (
	StartFailed = "start_failed"
	Stopped     = "stopped"
	Pending     = "pending"
)
