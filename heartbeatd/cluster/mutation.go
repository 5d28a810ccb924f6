package cluster

// mutated reports whether a test has disabled the rule m. Without the build tag "mutations" the result is the constant
// false, so the compiler leaves the faulty branches out of a release. No other function may read n.broken.
func (n *Node) mutated(m mutation) bool { return mutationsEnabled && n.broken == m }

// mutation names a rule that a test takes out, to see that the simulation notices.
type mutation uint8

const (
	soundRules mutation = iota
	takeoverWithoutDeadtime
	ignoreIsStable
	skipFencing
	believeUnsigned   // frames whose signature does not fit
	believeOldRuns    // a lower generation
	believeRecordings // nodes that have not answered in this run
	believeOldNumbers // sequence numbers that were there before, or are long over
	ignoreOwnPauses
	ignoreInitdead     // the simulation sets it to the dead time
	believeAnyFence    // an answer to another reset
	anyBoard           // the simulation tries the boards in order, whosever they are
	stuckIsReleased    // a group that could not be stopped
	restoreWhatLeft    // addresses of groups that were given up
	believeClasses     // who holds a class runs its groups
	obeyScripts        // that start and stop groups without asking the cluster
	startWhatMoved     // groups that another node may run by its old haresources
	deafIsAlone        // nobody can be heard without a network
	moveForEver        // marks of nodes on which a service failed
	blameTheService    // an answer that was late since the machine stood still
	watchWhatMoves     // a job that has to do with a group ends the questions about it
	restartUnasked     // a service is started again only where its group runs and stays
	leaveAnyway        // a group is given up for a service only if somebody may take it
	returnAtOnce       // homes get their groups before failback_delay is over
	neverWait          // what nobody heard of since the start is dead
	anywhere           // groups go to nodes that must not have them
	workInMaintenance  // groups are started and stopped in it
	watchInMaintenance // services are asked in it
	tellTwice          // what several nodes notice is told by one
	leaveToFirst       // and by the next one, if the first does not
	shootAtOnce        // who runs nothing waits before it resets who may serve
	judgeOnce          // who serves may change after two sides have lost each other
	shootWhoAnswers    // a node whose drbdd answers is not reset
	believeDevices     // a node that was reset and goes on was not reset
	hearingIsEnough    // who does not hear this node is lost to it
	takeAtOnce         // a node that is cut off has time to stop
	ignoreRefusal      // only one of two gets the baton
	forgetCompany      // who is lost together with an owner may have what it had
	startBeforeHome    // a home that begins at the same time has its groups first
	goOnAlone          // who is cut off stops everything
	goOnUnasked        // a DRBD Primary goes on alone only where its node may
	takeLinesAtOnce    // changed lines no_quorum and witness wait until all nodes hear each other
	countWhoLeft       // a node that has left lets nobody take over
	stopCounts         // the stop of what does not run is nothing that a node which is cut off has to end in time
	forgetReturn       // what both nodes run after a partition is settled when maintenance ends
	startUnheard       // nothing is started that would have to be stopped at once
	startWhatWaited    // a start that has waited for the quorum looks whether the other node has the group by now
	watchdogAsUsual    // behind a cut the watchdog has only the time that is left
	shootWhoReturns    // a dead node that has just begun a new run is not reset for its old one
	joinUnheard        // who went on alone takes part again only when the other one has heard it
	forgetPromises     // a lost node is waited for by what it said, also after a restart
	forgetStuck        // a group that could not be stopped is no better after a reload
	returnUnheard      // a node that stood still gives nothing back by what it knew before
	trustTheClock      // The vote decides about a group that runs on both nodes.
)
