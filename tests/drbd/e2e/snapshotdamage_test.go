package e2e

import (
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
)

func TestStaleSnapshotsAndUnprovedBases(t *testing.T) {
	need(t, "nbdcopy")
	p := newStorePair(t, rig.Options{}, "snapshot-store r0 "+keptStore+" 32M")
	const read = `nbdcopy "$DRBD_VIEW_DEVICE" null:`
	increment := func(code int, text, since string) {
		t.Helper()
		p.B.Fails(code, []string{text}, "drbdadm", "view", "r0", "now", "--nbd", "--since", since, "--exec", read)
	}
	p.take(p.A, "monday")
	p.take(p.B, "monday")
	increment(20, "no snapshot", shell(p.A, "drbdadm view r0 monday --nbd --exec 'echo $DRBD_SNAPSHOT_ID'"))
	increment(20, "make a full copy", "monday")
	increment(0, "", p.list(p.B).Snapshots[0].ID)
	p.B.Do("drbdadm", "view", "r0", "monday", "--nbd", "--exec", read)
	increment(0, "", "monday")

	p.Step("the standby is disconnected")
	p.B.Do("drbdadm", "disconnect", "r0")
	p.overwrite(p.A, 0, 1)
	p.B.Fails(20, []string{"--allow-stale"}, "drbdadm", "view", "r0", "now")
	p.B.Fails(0, []string{"is disconnected"}, "drbdadm", "view", "r0", "now", "--allow-stale", "--nbd", "--exec", "echo is $DRBD_DATA_STATE")
	old := p.take(p.B, "stale")
	p.B.Do("drbdadm", "connect", "r0")
	p.inSync()
	p.A.Do("drbdadm", "secondary", "r0")
	p.B.Expect(secondaries, soon)
	p.B.Fails(0, []string{"disconnected since"}, "drbdadm", "snapshots", "r0")
	p.B.Fails(20, []string{"--allow-stale"}, "drbdadm", "rollback", "r0", "stale", "--yes")
	p.B.Fails(0, []string{"stale data from 2"}, "drbdadm", "rollback", "r0", "stale", "--yes", "--allow-stale")
	if content(p.Rig, p.A) != old {
		t.Error("the rollback has not restored the stale data")
	}
}

func TestRollbackLeavesOutDamagedBlocks(t *testing.T) {
	p := newStorePair(t, rig.Options{}, "snapshot-store r0 "+keptStore+" 32M")
	good := p.take(p.A, "monday")
	p.take(p.B, "monday")
	_, err := p.B.Disks["sda1"].WriteAt(make([]byte, 4096), 20*mib)
	p.Must(err)
	differing{p.Rig, t}.verify(1)
	differing{p.Rig, t}.settled(1)
	for _, n := range []*rig.Node{p.A, p.B} {
		n.Fails(20, []string{"4 KiB", "--allow-damaged"}, "drbdadm", "view", "r0", "now")
	}
	p.A.Do("drbdadm", "invalidate-remote", "--reset-bitmap=no", "r0")
	p.newest(p.B, "before-repair")
	p.inSync()
	p.holds(p.A, "monday", good)

	p.overwrite(p.A, 0, 1)
	p.A.Do("drbdadm", "secondary", "r0")
	p.B.Expect(secondaries, soon)
	p.B.Fails(20, []string{"--allow-damaged"}, "drbdadm", "rollback", "r0", "monday", "--yes")
	p.B.Do("drbdadm", "rollback", "r0", p.list(p.B).Snapshots[0].ID, "--yes", "--allow-damaged")
	if content(p.Rig, p.A) != good || content(p.Rig, p.B) != good {
		t.Error("the rollback has brought the bad block back, or has left other blocks out")
	}
}
