// Package mutation names the safety rules that a test can disable, to show that the simulation notices the lack of each.
package mutation

// Rule identifies a disabled safety rule. The name and comment of each constant describe the resulting fault.
type Rule uint8

const (
	None Rule = iota
	TakeoverWithoutDeadtime
	IgnoreIsStable
	SkipFencing
	BelieveUnsigned      // accept frames with a wrong signature
	AcceptOldGenerations // accept a lower generation
	BelieveRecordings    // trust nodes that have not answered this incarnation's challenge
	BelieveOldNumbers    // accept duplicate or outdated sequence numbers
	IgnoreOwnPauses
	IgnoreInitdead     // the simulation sets initdead to deadtime
	BelieveAnyFence    // accept the result of another fence operation
	AnyBMC             // the simulation tries the BMCs in order, whichever node they belong to
	StuckIsReleased    // treat a group whose stop failed as released
	RestoreWhatLeft    // restore the virtual IPs of released groups
	BelieveClasses     // assume that a node runs all groups of a class that it holds
	ObeyScripts        // let scripts start and stop groups without the cluster's consent
	StartWhatMoved     // start groups that a peer may run under its old haresources
	DeafIsAlone        // count the silence of peers while this node has no network
	MoveForEver        // ignore on which nodes a service has already failed
	BlameTheService    // count a check that was late because the machine was suspended
	WatchWhatMoves     // keep monitoring a group during its jobs
	RestartUnasked     // restart a service although its group is stopped or leaving
	LeaveAnyway        // release the group of a failed service although no node can take it
	ReturnAtOnce       // fail back before failback_delay is over
	NeverWait          // ignore wait_for_peer
	Anywhere           // place groups on nodes that must not run them
	WorkInMaintenance  // start and stop groups in maintenance mode
	WatchInMaintenance // monitor services in maintenance mode
	DuplicateAlerts    // send an alert from every node that notices the event
	LeaveToFirst       // send no alert if the first node fails to send it
	FenceAtOnce        // fence without the delay that lets the active node win
	JudgeOnce          // ignore that the active side may change after a partition
	FenceConnectedPeer // fence a node whose DRBD is still connected
	BelieveDevices     // trust the fence device although the fenced node keeps running
	HearingIsEnough    // count a peer as alive although it does not receive this node's heartbeats
	TakeAtOnce         // take over before the stop time of the lost node is over
	IgnoreRefusal      // ignore that the witness has refused its vote
	ForgetCompany      // forget that a node lost together with an owner may have its groups
	StartBeforeHome    // start groups ahead of a preferred node that is starting too
	GoOnAlone          // keep groups running without quorum
	GoOnUnasked        // let a DRBD Primary continue alone without quorum
	TakeLinesAtOnce    // apply changed no_quorum and witness lines before all nodes are in contact
	CountWhoLeft       // count nodes that have shut down towards the majority for a failover
	StopCounts         // apply the stop time to the stop of a group that does not run
	ForgetReturn       // leave groups on both nodes when maintenance mode ends after a partition
	StartUnheard       // start groups that would have to be stopped at once
	StartWhatWaited    // after waiting for quorum, start a group that the peer runs by now
	WatchdogAsUsual    // do not shorten the watchdog timeout to the remaining stop time
	FenceReturningPeer // fence a new incarnation for the death of the old one
	JoinUnheard        // rejoin after continuing alone, before the peer has confirmed a heartbeat
	ForgetPromises     // do not persist the stop times that the peers have announced
	ForgetStuck        // forget a failed stop at a reload
	ReturnUnheard      // after a suspension, fail back on outdated information
	TrustTheClock      // do not let the vote decide about a group that runs on both nodes
)
