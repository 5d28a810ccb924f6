package simworld

// exception names a case in which a checker accepts what a rule would otherwise forbid. Each one has
// a row in docs/specs/invariants.md, which says what it allows; TestExceptionsAreDocumented compares the two.
type exception string

// These exceptions are under the heading "A split brain has been allowed".
const (
	splitBrainAllowed     exception = "splitBrainAllowed"
	managerPromotesBoth   exception = "managerPromotesBoth"
	clusterWithoutFencing exception = "clusterWithoutFencing"
	barredByCluster       exception = "barredByCluster"
	pausedPeer            exception = "pausedPeer"
	forcedWithoutFencing  exception = "forcedWithoutFencing"
	resumedWithoutFencing exception = "resumedWithoutFencing"
	outdateForgotten      exception = "outdateForgotten"
)

// These exceptions are under the heading "Promotion".
const (
	forcedPromotion      exception = "forcedPromotion"
	partlyForced         exception = "partlyForced"
	declaredGood         exception = "declaredGood"
	noStonith            exception = "noStonith"
	olderDiskOfPeer      exception = "olderDiskOfPeer"
	stretchedLease       exception = "stretchedLease"
	newerDiskHasErrors   exception = "newerDiskHasErrors"
	diskLostInPromotion  exception = "diskLostInPromotion"
	successorWithoutData exception = "successorWithoutData"
	provisionalSource    exception = "provisionalSource"
	outdatedOnDisk       exception = "outdatedOnDisk"
)

// These exceptions are under the heading "The direction of a resync".
const (
	dataGivenUp         exception = "dataGivenUp"
	splitBrainPolicy    exception = "splitBrainPolicy"
	nothingAcknowledged exception = "nothingAcknowledged"
	inconsistentTarget  exception = "inconsistentTarget"
	unusedTarget        exception = "unusedTarget"
	asyncUnnoticedSplit exception = "asyncUnnoticedSplit"
	asyncLostDisk       exception = "asyncLostDisk"
	resizeAfterParting  exception = "resizeAfterParting"
)

// These exceptions are under the heading "The content of the disks".
const (
	unflushedWrite       exception = "unflushedWrite"
	failedWrite          exception = "failedWrite"
	asyncTakeover        exception = "asyncTakeover"
	asyncSecondaryCrash  exception = "asyncSecondaryCrash"
	peerCacheLost        exception = "peerCacheLost"
	failedDisk           exception = "failedDisk"
	diskWasAway          exception = "diskWasAway"
	abandonedIO          exception = "abandonedIO"
	zeroesHaveNoAge      exception = "zeroesHaveNoAge"
	refusedGrowth        exception = "refusedGrowth"
	dataReplacedInRead   exception = "dataReplacedInRead"
	undecidedBlocks      exception = "undecidedBlocks"
	undecidedNotStored   exception = "undecidedNotStored"
	oldProtocolEndsEarly exception = "oldProtocolEndsEarly"
	metadataMoving       exception = "metadataMoving"
)

// These exceptions are under the heading "Two Primaries".
const (
	ownFlushOnly      exception = "ownFlushOnly"
	writeOnBothSides  exception = "writeOnBothSides"
	sourceWentOnAlone exception = "sourceWentOnAlone"
	addedStorage      exception = "addedStorage"
)

// These exceptions are under the heading "Damaged disks".
const (
	noReadableCopy  exception = "noReadableCopy"
	onlyCopyCorrupt exception = "onlyCopyCorrupt"
	noOwnChecksum   exception = "noOwnChecksum"
	failedAgain     exception = "failedAgain"

	droppedWrite       exception = "droppedWrite"
	restoredWrite      exception = "restoredWrite"
	unseenWrite        exception = "unseenWrite"
	kernelMayBeWriting exception = "kernelMayBeWriting"

	// A snapshot from the last second before the power cut looks like an ordinary crash.
	snapshotTooNew exception = "snapshotTooNew"
)

// except returns applies. If that is true, the exception is counted, and the trace names it unless it was the last one named.
func (w *world) except(e exception, applies bool) bool {
	if applies {
		(*w.stats.Exceptions)[string(e)]++
	}
	if applies && w.out != nil && w.lastException != e {
		w.lastException = e
		w.note("exception %s applies", e)
	}
	return applies
}

// allowSplitBrain records that the nodes may have two histories from now on, if the exception applies.
func (w *world) allowSplitBrain(e exception, applies bool) {
	w.unruly = w.except(e, applies) || w.unruly
}

// maySplit reports whether a split brain has been allowed in this run.
func (w *world) maySplit() bool { return w.except(splitBrainAllowed, w.unruly) }
