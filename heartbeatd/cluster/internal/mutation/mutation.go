// Package mutation names the safety rules that a test can disable, to show that the simulation notices the lack of each.
package mutation

// Rule names a rule that a test takes out, to see that the simulation notices.
type Rule uint8

const (
	None Rule = iota
	TakeoverWithoutDeadtime
	IgnoreIsStable
	SkipFencing
	BelieveUnsigned   // frames whose signature does not fit
	BelieveOldRuns    // a lower generation
	BelieveRecordings // nodes that have not answered in this run
	BelieveOldNumbers // sequence numbers that were there before, or are long over
	IgnoreOwnPauses
	IgnoreInitdead     // the simulation sets it to the dead time
	BelieveAnyFence    // an answer to another reset
	AnyBoard           // the simulation tries the boards in order, whosever they are
	StuckIsReleased    // a group that could not be stopped
	RestoreWhatLeft    // addresses of groups that were given up
	BelieveClasses     // who holds a class runs its groups
	ObeyScripts        // that start and stop groups without asking the cluster
	StartWhatMoved     // groups that another node may run by its old haresources
	DeafIsAlone        // nobody can be heard without a network
	MoveForEver        // marks of nodes on which a service failed
	BlameTheService    // an answer that was late since the machine stood still
	WatchWhatMoves     // a job that has to do with a group ends the questions about it
	RestartUnasked     // a service is started again only where its group runs and stays
	LeaveAnyway        // a group is given up for a service only if somebody may take it
	ReturnAtOnce       // homes get their groups before failback_delay is over
	NeverWait          // what nobody heard of since the start is dead
	Anywhere           // groups go to nodes that must not have them
	WorkInMaintenance  // groups are started and stopped in it
	WatchInMaintenance // services are asked in it
	TellTwice          // what several nodes notice is told by one
	LeaveToFirst       // and by the next one, if the first does not
	ShootAtOnce        // who runs nothing waits before it resets who may serve
	JudgeOnce          // who serves may change after two sides have lost each other
	ShootWhoAnswers    // a node whose drbdd answers is not reset
	BelieveDevices     // a node that was reset and goes on was not reset
	HearingIsEnough    // who does not hear this node is lost to it
	TakeAtOnce         // a node that is cut off has time to stop
	IgnoreRefusal      // only one of two gets the baton
	ForgetCompany      // who is lost together with an owner may have what it had
	StartBeforeHome    // a home that begins at the same time has its groups first
	GoOnAlone          // who is cut off stops everything
	GoOnUnasked        // a DRBD Primary goes on alone only where its node may
	TakeLinesAtOnce    // changed lines no_quorum and witness wait until all nodes hear each other
	CountWhoLeft       // a node that has left lets nobody take over
	StopCounts         // the stop of what does not run is nothing that a node which is cut off has to end in time
	ForgetReturn       // what both nodes run after a partition is settled when maintenance ends
	StartUnheard       // nothing is started that would have to be stopped at once
	StartWhatWaited    // a start that has waited for the quorum looks whether the other node has the group by now
	WatchdogAsUsual    // behind a cut the watchdog has only the time that is left
	ShootWhoReturns    // a dead node that has just begun a new run is not reset for its old one
	JoinUnheard        // who went on alone takes part again only when the other one has heard it
	ForgetPromises     // a lost node is waited for by what it said, also after a restart
	ForgetStuck        // a group that could not be stopped is no better after a reload
	ReturnUnheard      // a node that stood still gives nothing back by what it knew before
	TrustTheClock      // The vote decides about a group that runs on both nodes.
)
