package model

// Kinds of problems that more than one package has to know. Other kinds are named where they are found.
const (
	KindNodeDead    = "node_dead"
	KindLinkDead    = "link_dead"
	KindLinkFaulty  = "link_faulty"
	KindPingDead    = "ping_node_dead"
	KindMaintenance = "maintenance"
	KindDrift       = "config_drift"
	KindGroupFailed = "start_failed"
	KindStopFailed  = "stop_failed"
	KindDegraded    = "service_degraded"
	KindGroupTwice  = "group_runs_twice"
	KindOther       = "other" // This is the kind of a trouble that has none.

	KindRecovering   = "service_recovering"
	KindFilesUnknown = "config_unchecked" // One of the nodes cannot read a file.
	KindCompleting   = "group_completing" // The group's new resources are about to run.
)

// Kinds of problems of a mirror. Their subject is the mirror's name.
const (
	KindMirrorSuspended    = "mirror_io_suspended"
	KindMirrorNoData       = "mirror_no_data"
	KindMirrorSplitBrain   = "mirror_split_brain"
	KindMirrorDiskFailed   = "mirror_disk_failed"
	KindMirrorDisconnected = "mirror_replication_lost"
	KindMirrorResync       = "mirror_resync"
	KindMirrorDifferences  = "mirror_verify_differences"
	KindMirrorUnknown      = "mirror_unknown"
	KindSnapshotStore      = "snapshot_store" // without "mirror_", because it belongs to one node
	KindSlowCopy           = "slow_copy"      // it also belongs to one node
)

// These kinds of problems lack the prefix "mirror_", because they are no obstacle to a switchover.
const (
	KindUnreadableBlocks = "unreadable_blocks"
	KindScrubChanged     = "scrub_data_changed"
	KindScrubOverdue     = "scrub_overdue"
)
