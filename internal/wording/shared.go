package wording

// drbdd reports with these texts what the requests of applications wait for, and heartbeatd decides on them whether a
// failover would help. The two programs may be of different releases, so the texts must never change.
const (
	WaitsForDisk   = "the local disk"
	WaitsForPeer   = "the peer"
	WaitsForBoth   = "the local disk and the peer"
	WaitsForRecord = "the record of the disk failure in the state directory"
)

// These are Heartbeat's last lines about a refused configuration. A daemon that keeps running omits them.
const (
	NotStarted     = "Configuration error, heartbeat not started."
	NotStartedHACf = "Heartbeat not started: configuration error."
)
