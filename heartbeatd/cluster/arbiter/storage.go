package arbiter

import (
	"time"

	"example.org/classicha.git/internal/wording"
)

// These are drbdd's words for what the requests of applications wait for.
const (
	WaitsForDisk   = wording.WaitsForDisk
	WaitsForRecord = wording.WaitsForRecord
)

// Storage is the evidence about the disks of a node that runs a group.
type Storage struct {
	NoCopy       bool // A mirror of the group has no usable local disk.
	Disconnected bool // That mirror cannot use the peer's disk either.
	Suspended    bool // Its requests wait instead of failing.
	Unrecorded   bool // Writes wait until drbdd has recorded the failure of a disk.
	DiskHangs    bool // Requests wait only for a local disk that drbdd is going to evict.
	RoleHangs    bool // The scripts of the group run while the disk of a Secondary hangs, which drbdd never evicts.
	Failing      bool // A service has failed, and no check has passed since.
	Recovering   bool // A service has failed, and the scripts that restart or stop it have not ended.
	Unwritable   bool // The last write to the state directory has failed, or has not ended.
	CableFlaps   bool // The cable of both the clients and the replication keeps losing its carrier, and the peer's does not.

	PeerTakes    bool // The peer has all data of the group, and can be given the group now.
	PeerFit      bool // Nothing suggests that the group would work less well there.
	PeerReplaces bool // The peer would take over all groups after a reset of this node.
}

// StorageVerdict is how the group gets away from these disks.
type StorageVerdict uint8

// These are the verdicts.
const (
	Stay StorageVerdict = iota
	SwitchOver
	GiveWay // The group cannot be stopped, so the node resets itself.
)

// Decide returns the verdict, and for how long the same decision must have held before the node acts on it. A state
// directory that cannot be written is never enough for a reset, because the service may still work.
func (s Storage) Decide() (Decision[StorageVerdict], time.Duration) {
	why, wait := s.blocked()
	switch {
	case why != "" && s.PeerReplaces:
		return because(GiveWay, why+", so PEER must take over"), wait
	case why != "", !s.NoCopy, !s.PeerTakes:
	case s.Disconnected:
		return because(SwitchOver, "this node has lost both its disk and the replication of RESOURCE"), 0
	case s.PeerFit:
		if !s.Failing {
			wait = storageSettle
		}
		return because(SwitchOver, "only PEER has an up-to-date disk for RESOURCE"), wait
	}
	return because(Stay, ""), 0
}

const (
	storageSettle = 3 * time.Second        // drbdd takes its state directory for unwritable after the same time.
	mirrorLag     = 500 * time.Millisecond // A resync that has begun just before the loss must be known first.
	recoveryLimit = 10 * time.Second       // A restart can succeed without the state directory, and is cheaper than a reset.
)

// blocked returns why the group neither works nor can be stopped, or "". The rows with Unwritable are last, because each
// test write makes it true for a moment, and a change of the reason restarts the wait.
func (s Storage) blocked() (Reason, time.Duration) {
	switch {
	case s.CableFlaps:
		return "the interface of both the clients and the replication keeps losing its carrier", mirrorLag
	case s.Unrecorded:
		return "the disk of RESOURCE has failed, and writes wait because the system disk cannot record that", storageSettle
	case s.NoCopy && s.Disconnected && s.Suspended:
		return "RESOURCE is suspended without a usable disk and without replication", storageSettle
	case s.RoleHangs:
		return "the disk of RESOURCE hangs while its group starts or stops", storageSettle
	case s.DiskHangs && s.Unwritable:
		return "the disk of RESOURCE hangs, and the system disk cannot be written either", storageSettle
	case s.Recovering && s.Unwritable:
		return "a failed service does not recover, and the system disk cannot be written", recoveryLimit
	}
	return "", 0
}
