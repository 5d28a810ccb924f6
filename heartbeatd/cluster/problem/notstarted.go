package problem

// This file has the words by which the start gate says why a group runs nowhere. They are part of the JSON status.

// These are the reasons of the gate.
const (
	ReasonNameConflict  = "name_conflict"
	ReasonShutdown      = "shutdown"
	ReasonMaintenance   = "maintenance"
	ReasonStoppedLine   = "disabled"
	ReasonParkedPeer    = "resuming"
	ReasonJoining       = "joining"
	ReasonPlacement     = "not_allowed"
	ReasonCopy          = "copy_not_current"
	ReasonQuorum        = "no_quorum"
	ReasonWaitForPeer   = "wait_for_peer"
	ReasonUnmanagedPeer = "peer_unmanaged"
	ReasonFencing       = "fencing"
	ReasonFailedFence   = "fence_failed"
	ReasonConnectedDRBD = "drbd_connected"
	ReasonLostPeer      = "peer_lost"
	ReasonStoppingPeer  = "peer_stopping"
	ReasonRestartedPeer = "peer_restarted"
	ReasonMissingReport = "peer_not_reported"
	ReasonOwner         = "peer_holds"
	ReasonOtherLine     = "peer_has_resource"
)

// These are the reasons why a group runs nowhere although the gate is open.
const (
	ReasonStartFailed = "start_failed"
	ReasonStopped     = "stopped"
	ReasonPending     = "pending"
)
