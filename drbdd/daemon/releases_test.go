package daemon

import (
	"bytes"
	"testing"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
	"example.org/classicha.git/tests/kit/testkit"
)

func TestTheDiskOfEachReleaseKeepsItsSnapshotAndChecksums(t *testing.T) {
	testkit.EachRelease(t, func(t *testing.T, version, dir string) {
		image(t, 4<<20) // It skips the test without direct I/O.
		s, disk := testServer(t), dir+"/drbd/disk"
		var err error
		s.set.StateDir = dir + "/drbd"
		if s.set.snapshots, err = s.set.snapshots.WithStore("r0 " + dir + "/drbd/r0.snap 16M"); err != nil {
			t.Fatal(err)
		}
		resourceWithMinor(t, s, "r0", 0)
		s.succeed(t, control.Request{Cmd: "attach", Args: []string{disk, disk, "internal"}})
		r, v := s.resource("r0"), s.minor(0)
		if state := r.describe().View.Volumes[0].Disk; state != wire.UpToDate {
			t.Errorf("the disk is %v", state)
		}
		r.loop.call(func(*replica.Resource) {
			if known := v.disk.sums.Known.Has(0); known != (version != "0.1.0") {
				t.Errorf("the checksum of the first chunk is known: %v", known)
			}
		})

		testkit.Eventually(t, "the store is open", func() bool { _, err := r.manager().Store(); return err == nil })
		store, _ := r.manager().Store()
		kept, err := store.OpenReader("kept", 0)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = kept.Close() }()
		got, want := make([]byte, 64<<10), bytes.Repeat([]byte("first\n"), 11000)[:64<<10]
		if _, err := kept.ReadAt(got, 1<<20); err != nil || !bytes.Equal(got, want) {
			t.Errorf("the snapshot has %.20q: %v", got, err)
		}
	})
}
