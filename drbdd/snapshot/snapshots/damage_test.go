package snapshots

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
	"example.org/classicha.git/drbdd/wire"
)

const block = snapstore.BlockSize

func (n *node) repair(vol int, off, size int64) {
	if n.onRepair != nil {
		n.onRepair(vol, off, size)
	}
}

// restore writes the first content of a block of volume 0 again.
func (n *node) restore(off int64, flags blockdev.Flags) {
	result := make(chan error, 1)
	q := &blockdev.Request{
		Op: blockdev.Write, Flags: flags, Off: off, Len: block, Data: bytes.Repeat([]byte{0xff}, block),
		Done: func(_ *blockdev.Request, err error) { result <- err },
	}
	q.Start()
	n.wrapped[0].Submit(q)
	n.must(<-result)
}

func (n *node) rot(off int64) {
	_, err := n.raw[0].WriteAt(bytes.Repeat([]byte{0x66}, block), off)
	n.must(err)
}

func (n *node) undecided(runs ...replica.Run) {
	n.ObserveBlocks(func(vol int) []replica.Run { return [][]replica.Run{runs, nil}[vol] })
}

func (n *node) refreshed() *snapstore.Store {
	n.t.Helper()
	n.must(n.Refresh(n.t.Context()))
	store, err := n.Store()
	n.must(err)
	return store
}

func (n *node) find(name string) snapstore.Snapshot {
	n.t.Helper()
	s, err := Find(n.refreshed(), name)
	n.must(err)
	return s
}

func (n *node) about(name string) control.Snapshot { return Describe(n.refreshed(), n.find(name))[0] }

// wantDamage checks that exactly these blocks of volume 0 are listed, and fail with the error.
func (n *node) wantDamage(name string, kind error, want ...int64) {
	n.t.Helper()
	r, err := n.refreshed().OpenReader(name, 0)
	n.must(err)
	var got []int64
	for off := int64(0); off < dataSize; off += block {
		if _, err := r.ReadAt(make([]byte, block), off); err != nil && errors.Is(err, kind) {
			got = append(got, off)
		} else {
			n.must(err)
		}
	}
	n.must(r.Close())
	s := n.about(name)
	_, refusal := Consent{Stale: true}.Check(s)
	if !slices.Equal(got, want) || s.Suspect+s.Unreadable != int64(len(want))*block || (refusal == nil) != (len(want) == 0) {
		n.t.Errorf("%+v fails at %v, want %v; refusal: %v", s, got, want, refusal)
	}
}

func TestCopyLosesOnlyTheUnreadableBlock(t *testing.T) {
	n := newNode(t)
	reports := make(chan [2]int64, 1)
	n.onRepair = func(_ int, off, size int64) { reports <- [2]int64{off, size} }
	n.take("has-a-copy")
	n.must(n.submit(0, chunk, 1)())
	n.take("older")
	n.take("newer")
	n.raw[0].Bad(chunk+block, 512, true, false, nil)
	n.must(n.submit(0, chunk, 2)())
	if got := <-reports; got != [2]int64{chunk + block, block} {
		t.Errorf("the core was told of %v", got)
	}
	if status, _ := n.Status(); status.State != control.StoreOK || !strings.Contains(status.Problem, "unreadable") {
		t.Errorf("the status is %+v", status)
	}
	n.raw[0].Mend()
	n.take("later")
	n.must(n.Delete("newer"))
	for seed := range uint64(2) { // the second start reads a checkpoint
		n.reboot(seed)
		n.wantDamage("older", snapstore.ErrUnreadable, chunk+block)
	}
	n.must(n.Delete("older"))
	n.wantDamage("has-a-copy", nil)
	n.wantDamage("later", nil)
}

func TestReaderWaitsForTheRepair(t *testing.T) {
	n := newNode(t)
	want := n.image()
	n.take("s")
	n.rot(chunk)
	n.raw[0].Bad(chunk, block, true, false, nil)
	n.onRepair = func(_ int, off, _ int64) {
		n.restore(off, blockdev.Repair)
		n.raw[0].Mend()
	}
	if n.read("s") != want {
		t.Error("the snapshot has changed")
	}
}

func TestUnreadableFirstBlockAllowsSnapshots(t *testing.T) {
	n := newNode(t)
	reported := make(chan int64, 1)
	n.onRepair = func(_ int, off, _ int64) { reported <- off }
	n.raw[0].Bad(0, block, true, false, nil)
	n.take("s")
	if off := <-reported; off != 0 {
		t.Errorf("the core was told of byte %d", off)
	}
}

func TestRepairHealsSnapshotsAndImages(t *testing.T) {
	n := newNode(t)
	n.take("copied-the-rot")
	n.rot(chunk)
	n.must(n.submit(0, chunk+block, 1)())
	n.take("base")
	n.take("next")
	n.restore(chunk, blockdev.Repair)
	if n.read("base") != n.image() || n.find("next").Bytes != 0 {
		t.Error("the bad data was saved")
	}
	n.wantDamage("copied-the-rot", snapstore.ErrSuspect, chunk)
	if got, err := n.refreshed().Changed("base", "next", 0, 0, dataSize); !slices.Equal(got, []snapstore.Extent{{Off: chunk, Len: chunk}}) {
		t.Errorf("the increment has %v (%v), want the repaired chunk", got, err)
	}
}

func TestVerifyReachesTheSnapshots(t *testing.T) {
	for decision, want := range map[string][]int64{"local copy": nil, "copy of the peer": {chunk}} {
		t.Run(decision, func(t *testing.T) {
			n := newNode(t)
			n.take("good")
			n.must(n.submit(0, chunk+block, 1)())
			n.take("copied")
			n.rot(chunk)
			n.must(n.submit(0, chunk+block, 2)())
			n.take("on-disk")
			n.undecided(replica.Run{First: chunk / block, N: 1})
			n.wantDamage("copied", snapstore.ErrSuspect, chunk)
			n.wantDamage("on-disk", snapstore.ErrSuspect, chunk)
			if want != nil {
				n.restore(chunk, blockdev.Resync)
			}
			n.undecided()
			n.take("later")
			n.reboot(1)
			n.wantDamage("copied", snapstore.ErrSuspect, want...)
			n.wantDamage("on-disk", snapstore.ErrSuspect, want...)
			n.wantDamage("good", nil)
			n.wantDamage("later", nil)
		})
	}
}

func TestLostBlockIsOldOnlyForLaterSnapshots(t *testing.T) {
	n := newNode(t)
	n.undecided()
	n.take("before")
	for _, w := range []replica.View{viewOf(wire.SyncTarget, wire.Inconsistent), viewOf(wire.Connected, wire.UpToDate)} {
		lost := []replica.Run{{First: 1, N: 1}}
		w.Volumes[0].Media = &replica.MediaView{Unreadable: lost, Lost: lost}
		n.Observe(w)
		n.undecided()
	}
	n.take("after")
	n.wantDamage("after", snapstore.ErrUnreadable, block)
	n.Observe(viewOf(wire.Connected, wire.UpToDate))
	n.must(n.submit(0, block, 1)())
	n.undecided()
	n.wantDamage("after", snapstore.ErrUnreadable, block)
	n.wantDamage("before", nil)
}

func TestInvalidateDistrustsSnapshotsIfTheDisksDiffer(t *testing.T) {
	for _, conn := range []wire.ConnState{wire.StartingSyncT, wire.StandAlone} {
		for _, rotten := range []bool{false, true} {
			n := newNode(t)
			n.take("s")
			if rotten {
				n.rot(block)
			}
			n.Observe(viewOf(conn, wire.Inconsistent))
			if !n.about("s").Distrusted {
				t.Errorf("%s: the snapshot is trusted before the resync", conn)
			}
			n.must(n.submit(0, 0, 1)()) // a write of an application proves nothing
			n.restore(block, blockdev.Resync)
			n.Observe(viewOf(wire.Connected, wire.UpToDate))
			if _, err := (Consent{}).Check(n.about("s")); (err != nil) != rotten {
				t.Errorf("%s, rotten: %v, refusal: %v", conn, rotten, err)
			}
		}
	}
}
