package e2e

import (
	"bytes"
	"strings"
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
)

func rotBlock(r *rig.Rig, n *rig.Node, block int64) {
	_, err := n.Disks["sda1"].WriteAt(bytes.Repeat([]byte{0x5a}, 4096), block*4096)
	r.Must(err)
}

func wantScrub(r *rig.Rig, code int, result string) {
	r.Helper()
	r.A.Fails(code, []string{result}, "timeout", "60", "drbdadm", "scrub", "r0", "--wait")
}

// The checksums survive a clean restart and a detach, but not a crash. The scrub then leaves the decision to the operator.
func TestScrubRepairsBothDisks(t *testing.T) {
	need(t)
	t.Parallel()
	r := synced(t, rig.Options{Conf: conf("connect-int 1;", ""), Disks: crashDisks(16 * mib)})
	const file = "/var/lib/drbd/drbd-minor-0.sums"
	r.A.Do("test", "!", "-e", file)
	wantScrub(r, 0, "0 blocks repaired, 0 undecided")
	put(r.A, 3000, "written after the scrub")
	r.A.Do("drbdadm", "secondary", "r0")
	want := content(r, r.A)
	for _, restart := range []func(){
		r.A.Reexec,
		func() { r.A.Do("sh", "-ec", "drbdadm down r0; drbdadm up r0") },
	} {
		restart()
		r.A.Expect(secondaries, syncLimit)
		for i, n := range []*rig.Node{r.A, r.B} {
			rotBlock(r, n, int64(10+i))
			n.Disks["sda1"].(*rig.CrashDisk).BadSector(int64(1+i)*mib, 512)
		}
		wantScrub(r, 0, "4 blocks repaired, 0 undecided, 0 unreadable; 0 chunks changed")
		if content(r, r.A) != want || content(r, r.B) != want {
			t.Fatal("the scrub has not restored the data")
		}
	}
	r.A.Fails(0, []string{"last-scrub:repaired", "checksums:100%", "rewrites:2 corrections:2 unreadable:0"}, "drbdadm", "status", "r0")

	r.A.Kill()
	r.B.Do("sh", "-ec", "rm "+file+"; mkdir "+file+"; drbdadm down r0; drbdadm up r0")
	r.A.Start()
	r.A.Expect(secondaries, syncLimit)
	rotBlock(r, r.B, 10)
	wantScrub(r, 20, "0 blocks repaired, 1 undecided")
	r.B.Fails(0, []string{"checksum-problem:", "verify-decision:pending"}, "drbdadm", "status", "r0")
}

// Too many differences change nothing. With a raised limit they are corrected, and the operator can undo that.
func TestScrubLimitAndRestore(t *testing.T) {
	need(t)
	t.Parallel()
	r := synced(t, rig.Options{Conf: conf("connect-int 1;", ""), Disks: crashDisks(16 * mib)})
	wantScrub(r, 0, "0 blocks repaired")
	good := content(r, r.A)
	for chunk := range int64(9) {
		rotBlock(r, r.A, chunk*64+1)
	}
	changed := content(r, r.A)
	wantScrub(r, 20, "--limit=9")
	r.A.Fails(0, []string{"no replaced blocks"}, "drbdadm", "replaced-blocks", "r0")
	if content(r, r.A) != changed || content(r, r.B) != good {
		t.Fatal("the scrub has changed a disk")
	}

	r.B.Fails(0, []string{"9 blocks repaired, 0 undecided"}, "timeout", "60", "drbdadm", "scrub", "r0", "--limit=9", "--wait")
	r.A.Fails(0, []string{"r0/0", " 520 "}, "drbdadm", "replaced-blocks", "r0")
	if content(r, r.A) != good {
		t.Fatal("the scrub has not corrected the disk")
	}
	const since = "--since=2000-01-01T00:00:00Z"
	r.A.Do("drbdadm", "secondary", "r0")
	r.A.Fails(20, []string{"is not Primary"}, "drbdadm", "restore-blocks", "r0", since)
	r.A.Do("drbdadm", "primary", "r0")
	r.A.Fails(0, []string{"9 blocks restored"}, "drbdadm", "restore-blocks", "r0", since)
	if content(r, r.A) != changed || content(r, r.B) != changed {
		t.Fatal("the replaced blocks are not back on both disks")
	}
}

// The Primary loses its checksums when its drbdd is killed, and is the source of the resync that follows.
func TestCrashResyncUsesTheChecksumsOfTheTarget(t *testing.T) {
	need(t)
	t.Parallel()
	r := synced(t, rig.Options{Conf: conf("connect-int 1;", ""), Disks: crashDisks(16 * mib)})
	put(r.A, 100, "this extent is in the activity log")
	wantScrub(r, 0, "0 blocks repaired")
	good := content(r, r.A)
	rotBlock(r, r.A, 100)
	r.A.Kill()
	r.A.Start()
	r.Wait(syncLimit, "the resync has ended", func() bool { return r.B.Logged("Resync done") > 0 })
	r.B.Fails(0, []string{"checksums:100%"}, "drbdadm", "status", "r0")
	if content(r, r.A) != good || content(r, r.B) != good {
		t.Fatal("the good copy is not on both disks")
	}
}

// A schedule takes effect when the resource comes up, and one node's schedule is enough.
func TestScrubSchedule(t *testing.T) {
	need(t)
	t.Parallel()
	r := synced(t, rig.Options{Conf: conf("connect-int 1;", ""), Disks: crashDisks(16 * mib), Settings: []string{"scrub ro every=1s"}})
	r.Wait(soon, "the wrong name is logged", func() bool { return r.B.Logged("is not up: ro") > 0 })
	r.B.Do("drbdadm", "down", "r0")
	r.A.Expect("WFConnection Primary/Unknown UpToDate/DUnknown", soon)
	r.A.Fails(0, []string{"the scrub is waiting"}, "drbdadm", "scrub", "r0")
	if r.A.Do("drbdadm", "scrub", "r0", "--stop"); r.A.Volume(0).Scrub.Running {
		t.Error("the scrub was not stopped")
	}
	r.B.Do("sed", "-i", "s/scrub ro/scrub r0/", strings.Fields(r.B.DaemonCommand())[2])
	r.B.Do("drbdadm", "up", "r0")
	r.Wait(syncLimit, "a scrub has finished", func() bool { return !r.A.Volume(0).Scrub.Finished.IsZero() })
}

func TestExplicitDetachDisablesRepairs(t *testing.T) {
	need(t)
	t.Parallel()
	r := fresh(t, rig.Options{Conf: conf("", "on-io-error detach;")})
	check := func(after string, explicit bool) {
		t.Helper()
		shown := strings.Contains(r.A.Do("drbdsetup", "show"), "on-io-error")
		if repairs := r.A.Volume(0).Options.RepairErrors; repairs == explicit || shown != explicit {
			t.Errorf("after %s: repairs %v, shown %v", after, repairs, shown)
		}
	}
	check("up", true)
	for _, option := range []string{"", "on-io-error detach;"} {
		r.Must(r.A.SetConf(conf("", option)))
		r.A.Do("drbdadm", "adjust", "r0")
		check("adjust", option != "")
		if plan := r.A.Do("drbdadm", "-d", "adjust", "r0"); plan != "" {
			t.Errorf("a second adjust plans %q", plan)
		}
		r.A.Do("drbdadm", "disk-options", "--c-min-rate=1M", "r0")
		r.A.Kill()
		r.A.Start()
		check("disk-options and a restart", option != "")
		r.A.Do("drbdadm", "adjust", "r0")
	}
}
