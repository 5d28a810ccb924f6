package model

// AlertEvent is a kind of change that causes an alert.
type AlertEvent string

const (
	AlertNodeDead       AlertEvent = "node_dead" // or heartbeat was stopped there
	AlertNodeBack       AlertEvent = "node_back" // after a node_dead
	AlertMoved          AlertEvent = "moved"     // a group, From one node To another
	AlertFailed         AlertEvent = "failed"    // a group, or a Resource of it
	AlertWell           AlertEvent = "well"      // after a failed
	AlertResetDone      AlertEvent = "reset_done"
	AlertResetFailed    AlertEvent = "reset_failed"
	AlertLinkFaulty     AlertEvent = "link_faulty"
	AlertLinkWell       AlertEvent = "link_well"
	AlertSplit          AlertEvent = "split" // a partition that has ended: both sides may have run the same groups
	AlertDrift          AlertEvent = "drift" // files differ between the nodes
	AlertWitnessLost    AlertEvent = "witness_lost"
	AlertWitnessBack    AlertEvent = "witness_back"
	AlertMaintenanceOn  AlertEvent = "maintenance_on"
	AlertMaintenanceOff AlertEvent = "maintenance_off"
)
