package e2e

import (
	"strings"
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
)

// TestRevertedDisk sets the disk of a former Primary back to a copy from the time when it was running. It then looks like a
// crashed Primary, which is the sync source by its UUIDs.
func TestRevertedDisk(t *testing.T) {
	need(t)
	t.Parallel()
	r := synced(t, rig.Options{Disks: rig.FileDisks(16 * mib), Conf: conf("connect-int 1;", "")})
	write := func() {
		r.A.Do("dd", "if=/dev/urandom", "of=/dev/drbd0", "bs=1M", "count=2", "oflag=direct", "conv=fsync", "status=none")
	}
	write()
	disk := r.A.Disks["sda1"].(*rig.FileDisk)
	snapshot := make([]byte, disk.Size())
	_, err := disk.ReadAt(snapshot, 0)
	r.Must(err)
	write()
	newest := content(r, r.B)
	revert := func() {
		r.A.Do("drbdadm", "down", "r0")
		_, err := disk.WriteAt(snapshot, 0)
		r.Must(err)
	}

	r.Step("serv-a is reverted, and gets the newer data")
	revert()
	r.A.Do("drbdadm", "up", "r0")
	r.A.Expect(secondaries, syncLimit)
	if r.A.LoggedInTheEnd("Resync cause: the disk of this node was reverted to an earlier state") != 1 || content(r, r.A) != newest {
		t.Fatal("serv-a has not been resynchronized from serv-b")
	}

	r.Step("serv-a is reverted again, first without and then with its state directory, and writes before it connects")
	revert()
	r.B.Do("drbdadm", "disconnect", "r0")
	r.A.Do("drbdadm", "up", "r0")
	r.A.Fails(17, nil, "drbdadm", "primary", "r0") // The state directory still has the later counter.
	r.A.Do("sh", "-ec", "drbdadm down r0; sleep 1; rm /var/lib/drbd/drbd-minor-0.counter")
	revert()
	r.A.Do("drbdadm", "up", "r0")
	r.A.Do("drbdadm", "primary", "r0")
	write()
	r.A.Do("drbdadm", "secondary", "r0")
	r.B.Do("drbdadm", "connect", "r0")
	r.A.Expect("* Secondary/Unknown Outdated/*", soon)
	r.A.Do("drbdadm", "disconnect", "--force", "r0") // Only the first node to finish its handlers is StandAlone.
	r.A.Fails(3, []string{"SPLIT BRAIN: the disk of serv-a (this node) was reverted"}, "drbdadm", "split-brain", "r0")
	r.A.Fails(0, []string{"reverted:local"}, "drbdsetup", "events2", "--now", "--statistics", "r0")
	r.A.Fails(17, nil, "drbdadm", "primary", "r0")
	r.B.Run("drbdadm", "disconnect", "r0")
	r.B.Do("drbdadm", "connect", "r0")
	r.A.Do("drbdadm", "connect", "--discard-my-data", "r0")
	r.A.Expect(secondaries, syncLimit)
	if content(r, r.A) != newest || content(r, r.B) != newest {
		t.Error("the newer data has not survived")
	}
}

// TestDiskThatWasWrittenDirectly changes the first block of a detached disk, as a mount does.
func TestDiskThatWasWrittenDirectly(t *testing.T) {
	need(t)
	t.Parallel()
	r := synced(t, rig.Options{Disks: rig.FileDisks(16 * mib), Conf: conf("connect-int 1;", "")})
	write := func() {
		r.A.Do("dd", "if=/dev/urandom", "of=/dev/drbd0", "bs=1M", "count=2", "oflag=direct", "conv=fsync", "status=none")
	}
	stray := func() {
		r.A.Do("drbdadm", "down", "r0")
		for _, at := range []int64{0, 5 * mib} {
			_, err := r.A.Disks["sda1"].(*rig.FileDisk).WriteAt([]byte(strings.Repeat("stray...", 512)), at)
			r.Must(err)
		}
		r.A.Do("drbdadm", "up", "r0")
	}
	write()
	want := content(r, r.B)

	r.Step("the peer has all data, and restores the disk")
	stray()
	r.A.Expect(secondaries, syncLimit)
	if content(r, r.A) != want || content(r, r.B) != want {
		t.Fatal("serv-a has not been resynchronized from serv-b")
	}

	r.Step("the disk has writes that the peer lacks, so the operator decides")
	r.B.Do("drbdadm", "disconnect", "r0")
	r.A.Do("drbdadm", "primary", "r0")
	write()
	stray()
	r.A.Fails(17, nil, "drbdadm", "primary", "r0")
	r.B.Do("drbdadm", "connect", "r0")
	// The node that detects the split brain first drops the connection, possibly before its peer has logged it.
	r.Wait(soon, "a split brain is reported", func() bool { return r.A.Logged(unresolved)+r.B.Logged(unresolved) > 0 })
	if content(r, r.B) != want {
		t.Fatal("the disk of serv-b has changed")
	}
	r.A.Run("drbdadm", "disconnect", "--force", "r0")
	r.B.Run("drbdadm", "disconnect", "--force", "r0")
	for _, n := range []*rig.Node{r.A, r.B} {
		n.Fails(3, []string{"was written directly", "To lose no write, keep the disk of serv-a", "KiB changed on serv-b"}, "drbdadm", "split-brain", "r0")
	}
	want = content(r, r.A)
	r.A.Do("drbdadm", "connect", "r0")
	r.B.Do("drbdadm", "connect", "--discard-my-data", "r0")
	r.A.Expect(secondaries, syncLimit)
	if content(r, r.A) != want || content(r, r.B) != want {
		t.Error("the chosen data has not survived")
	}
}
