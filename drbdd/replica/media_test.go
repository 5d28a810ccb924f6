package replica_test

import (
	"bytes"
	"reflect"
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

func wantEqual[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("%s: got %+v, want %+v", what, got, want)
	}
}

func wantHealthy(t *testing.T, nodes ...*content) {
	t.Helper()
	for _, c := range nodes {
		wantEqual(t, "disk state", c.volume().Disk, wire.UpToDate)
		wantEqual(t, "blocks out of sync", c.volume().OOS, 0)
		wantEqual(t, "first unreadable block", slices.Index(c.unreadable, true), -1)
		wantEqual(t, "blocks with the original data", bytes.Count(c.blocks, []byte{1}), contentBlocks)
	}
}

func TestBadSectorsAreRepairedByWhoeverMeetsThem(t *testing.T) {
	for name, meet := range map[string]func(*testing.T, *content, *content){
		"application": func(t *testing.T, a, _ *content) { wantEqual(t, "data", a.read(99, 3), []byte{1, 1, 1}) },
		"verify":      func(_ *testing.T, a, _ *content) { a.command(replica.Verify{Stop: 2048}) },
		"scrub":       func(t *testing.T, _, b *content) { wantEqual(t, "result", b.scrub(), replica.ScrubResult{Repaired: 2}) },
		"backup": func(_ *testing.T, a, b *content) {
			a.command(replica.RepairCmd{Size: 1 << 20})
			b.command(replica.RepairCmd{Size: 1 << 20})
		},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := contentPair(t, nil)
			a.unreadable[100], b.unreadable[101], a.blocks[100], b.blocks[101] = true, true, 9, 9
			meet(t, a, b)
			a.pair.awaitSync()
			wantHealthy(t, a, b)
			wantEqual(t, "counter", a.volume().Media.Rewritten+b.volume().Media.Rewritten, 2)
		})
	}
}

// The kernel merges adjacent reads, so a read also fails if its neighbour has a bad sector.
func TestVerifyComparesTheNeighboursOfABadBlock(t *testing.T) {
	for _, onSource := range []bool{true, false} {
		a, b := contentPair(t, func(s *timedSetup) { s.link.bytesPerSecond = 1e12 })
		c := map[bool]*content{true: a, false: b}[onSource]
		c.merges, c.unreadable[100] = true, true
		a.command(replica.Verify{Stop: 2048})
		a.pair.awaitSync()
		wantHealthy(t, a, b)
		wantEqual(t, "repairs", c.volume().Media.Rewritten, 1)
		wantEqual(t, "calls of the out-of-sync handler", a.handlers["out-of-sync"]+b.handlers["out-of-sync"], 0)
	}
}

func TestLastDiskServesTheNeighboursOfABadBlock(t *testing.T) {
	a, b := contentPair(t, nil)
	b.command(replica.DetachCmd{})
	a.pair.run(time.Second)
	a.merges, a.unreadable[100] = true, true
	ids := []uint64{a.submit(replica.Read, 99, 0), a.submit(replica.Read, 100, 0), a.submit(replica.Read, 101, 0)}
	a.pair.run(time.Second)
	wantEqual(t, "results", a.results, map[uint64]replica.Errno{ids[0]: replica.OK, ids[1]: replica.EIO, ids[2]: replica.OK})
	wantEqual(t, "unreadable blocks", a.volume().Media.Unreadable, []replica.Run{{First: 100, N: 1}})
}

// Each disk has another bad block in the range, both before and after the first repair.
func TestReadSurvivesABlockThatGoesBadAfterItsRepair(t *testing.T) {
	a, b := contentPair(t, nil)
	a.unreadable[100] = true
	b.beforeRead = func(d replica.Disk) { b.unreadable[101] = d.Size > 4096 }
	reads := 0
	a.beforeRead = func(d replica.Disk) {
		if d.Size > 4096 {
			reads++
			a.unreadable[100] = a.unreadable[100] || reads == 2
		}
	}
	wantEqual(t, "data", a.read(100, 2), []byte{1, 1})
}

func TestBadSectorOnSyncSourceCostsOneBlock(t *testing.T) {
	for _, policy := range []replica.OnIOError{replica.Detach, replica.PassOn} {
		a, b := contentPair(t, func(s *timedSetup) { s.options.RepairErrors, s.options.OnIOError = false, policy })
		clear(b.blocks)
		a.unreadable[100] = true
		b.command(replica.Invalidate{})
		a.pair.awaitSync()
		wantEqual(t, "lost blocks", b.volume().Media.Lost, []replica.Run{{First: 100, N: 1}})
		wantEqual(t, "data on the source", a.read(100, 1), nil)
		wantEqual(t, "result", a.scrub(), replica.ScrubResult{Unreadable: 1})
		a.command(replica.SecondaryCmd{})
		a.pair.run(time.Second)
		b.command(replica.PrimaryCmd{})
		a.pair.run(time.Second)
		wantEqual(t, "data on the target", b.read(100, 1), nil)
		wantEqual(t, "the next block", b.read(101, 1), []byte{1})
		b.request(replica.Write, 100, 1)
		wantHealthy(t, a, b)
		wantEqual(t, "bad blocks", [2]*replica.MediaView{a.volume().Media, b.volume().Media}, [2]*replica.MediaView{})
	}
}

// The target cannot tell the answers to two equal requests apart, and would wait forever for one of them.
func TestBadSectorsOnSyncSourceRepeatNoRequest(t *testing.T) {
	a, b := contentPair(t, nil)
	for block := 100; block < 2000; block += 200 {
		a.unreadable[block] = true
	}
	before := b.volume().Counters.WrittenKiB
	b.command(replica.Invalidate{})
	a.pair.awaitSync()
	wantEqual(t, "KiB written", b.volume().Counters.WrittenKiB-before, (contentBlocks-10)*4)
}

func TestFailingDiskIsDetached(t *testing.T) {
	for name, fault := range map[string]func(*content){
		"dead":                 func(c *content) { c.unreadable = slices.Repeat([]bool{true}, contentBlocks) },
		"no spare sector":      func(c *content) { c.readOnly = true },
		"explicit on-io-error": func(c *content) { c.command(replica.DiskOptionsCmd{Options: replica.DefaultDiskOptions()}) },
	} {
		a, _ := contentPair(t, nil)
		a.unreadable[100] = true
		fault(a)
		wantEqual(t, name, a.read(100, 1), []byte{1})
		wantEqual(t, name, a.volume().Disk, wire.Diskless)
	}
}

func TestWriteErrorOnLastDisk(t *testing.T) {
	a, b := contentPair(t, nil)
	b.command(replica.DetachCmd{})
	a.pair.run(time.Second)
	a.readOnly = true
	for range 9 {
		wantEqual(t, "other data", a.read(5, 1), []byte{1})
		wantEqual(t, "write", a.request(replica.Write, 100, 2), nil)
	}
	wantEqual(t, "disk state", a.volume().Disk, wire.Diskless)
}

// The target of the resync has the write, and would become UpToDate beside a source that lacks it.
func TestWriteErrorOnSyncSourceBesideASecondPrimary(t *testing.T) {
	a, b := contentPair(t, func(s *timedSetup) { s.net.TwoPrimaries, s.options.ResyncRate = true, 10<<10 })
	b.command(replica.Invalidate{})
	a.pair.run(time.Second)
	b.command(replica.PrimaryCmd{})
	a.pair.run(time.Second)
	a.readOnly = true
	wantEqual(t, "write", a.request(replica.Write, 0, 2), nil)
	wantEqual(t, "disk state", a.volume().Disk, wire.Diskless)
}

func TestRepairDoesNotUndoConcurrentWrite(t *testing.T) {
	for delay := time.Duration(0); delay < time.Millisecond; delay += 50 * time.Microsecond {
		a, b := contentPair(t, nil)
		a.unreadable[100] = true
		a.command(replica.RepairCmd{Sector: 800, Size: 4096})
		a.pair.run(delay)
		a.request(replica.Write, 100, 2)
		wantEqual(t, "both copies", []byte{a.blocks[100], b.blocks[100]}, []byte{2, 2})
	}
}

// A kernel Primary may answer a read before its own disk has a write that it has sent earlier, however long ago.
func TestNoRepairOfWhatAKernelPrimaryHasWritten(t *testing.T) {
	a, b := contentPair(t, func(s *timedSetup) { s.unordered = true })
	a.request(replica.Write, 100, 2)
	a.blocks[100] = 1 // The write is still on its way to the Primary's disk.
	a.pair.run(time.Minute)
	b.unreadable[100], b.unreadable[500] = true, true
	b.command(replica.RepairCmd{Size: 4 << 20})
	a.pair.run(5 * time.Second)
	wantEqual(t, "unreadable blocks", b.volume().Media.Unreadable, []replica.Run{{First: 100, N: 1}})
	a.blocks[100] = 2
	a.command(replica.SecondaryCmd{})
	a.pair.run(5 * time.Second)
	wantEqual(t, "the block after the demotion", []any{b.unreadable[100], b.blocks[100]}, []any{false, byte(2)})
}

func TestScrubRepairsBothDisksInOneChunk(t *testing.T) {
	a, b := contentPair(t, nil)
	wantEqual(t, "first result", a.scrub(), replica.ScrubResult{})
	for i := range 100 {
		c, block := []*content{a, b}[i%2], (contentBlocks-30+i)%contentBlocks
		c.blocks[block], c.unreadable[block] = 9, i%5 == 0
	}
	wantEqual(t, "second result", a.scrub(), replica.ScrubResult{Repaired: 100})
	wantHealthy(t, a, b)
}

func TestScrubDoesNotGuess(t *testing.T) {
	a, b := contentPair(t, nil)
	a.scrub()
	a.request(replica.Write, 100, 2)
	b.blocks[100] = 1 // The disk has lost the write, and matches the old checksum.
	a.blocks[200], b.blocks[200] = 7, 8
	a.blocks[300], b.blocks[300] = 7, 7
	wantEqual(t, "result", b.scrub(), replica.ScrubResult{Undecided: 2, Changed: 1})
	wantEqual(t, "data", []byte{a.blocks[100], a.blocks[200], b.blocks[200]}, []byte{2, 7, 8})
	wantEqual(t, "undecided blocks", []uint64{a.volume().Undecided, b.volume().Undecided}, []uint64{2, 2})
}

func TestScheduledScrubYieldsAndResumes(t *testing.T) {
	a, b := contentPair(t, func(s *timedSetup) { s.scrubEvery = 20 * time.Second })
	p := a.pair
	p.runUntil("the scrub has started", func(v replica.VolumeView) bool { return v.Scrub.Running })
	writer := p.startWriter(1, 0)
	p.run(1500 * time.Millisecond) // An idle pair needs less than half of this.
	writer.stopped = true
	p.run(time.Millisecond)
	before := a.volume().Scrub
	wantEqual(t, "running", before.Running && before.Done > 0, true)
	p.hangUps++
	a.step(replica.Down{Cause: wire.BrokenPipe})
	b.step(replica.Down{Cause: wire.BrokenPipe})
	p.awaitSync()
	p.run(time.Second)
	after := b.volume().Scrub
	wantEqual(t, "the same scrub has finished", after.Since.Equal(before.Since) && !after.Finished.IsZero(), true)
	wantEqual(t, "result", after.Last, replica.ScrubResult{})
}

func FuzzMediaPacket(f *testing.F) {
	for kind := range byte(11) {
		f.Add(append([]byte{kind}, bytes.Repeat([]byte{kind % 2 * 255}, 1100)...))
		f.Add([]byte{kind})
	}
	f.Fuzz(func(t *testing.T, payload []byte) {
		a, b := contentPair(t, nil)
		a.command(replica.ScrubCmd{})
		a.pair.run(1500 * time.Microsecond)
		for _, c := range []*content{a, b} {
			c.step(replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdMedia, Payload: payload})
		}
		a.pair.run(50 * time.Millisecond)
		wantEqual(t, "data", a.read(0, 1), []byte{1})
	})
}

func TestScrubKeepsOneOfTwoWornDisks(t *testing.T) {
	for block := 1; block < 8; block++ {
		a, b := contentPair(t, nil)
		a.unreadable[block], b.unreadable[69], a.readOnly, b.readOnly = true, true, true, true
		a.command(replica.ScrubCmd{})
		a.pair.run(30 * time.Second)
		disks := slices.Sorted(slices.Values([]wire.DiskState{a.volume().Disk, b.volume().Disk}))
		wantEqual(t, "disks", disks, []wire.DiskState{wire.Diskless, wire.UpToDate})
		wantEqual(t, "other data", a.read(500, 1), []byte{1})
	}
}

func TestScrubRepairsDespiteExplicitPolicy(t *testing.T) {
	a, b := contentPair(t, func(s *timedSetup) { s.options.RepairErrors = false })
	a.unreadable[1], b.unreadable[200] = true, true
	wantEqual(t, "result", a.scrub(), replica.ScrubResult{Repaired: 2})
	wantHealthy(t, a, b)
}

func TestResyncDoesNotCopyDamageOverAGoodCopy(t *testing.T) {
	a, b := contentPair(t, nil)
	a.scrub()
	a.blocks[10], a.blocks[11], a.unreadable[100] = 9, 9, true
	a.blocks[200], b.blocks[200] = 9, 8 // Neither copy of this block matches.
	b.blocks[300] = 8                   // Only the target got this write before it crashed.
	// These are the bits that the activity log of a crashed Primary would give.
	b.step(replica.Packet{Sock: wire.DataSocket, Cmd: wire.CmdOutOfSync, Body: wire.BlockDesc{Size: 4 << 20}})
	a.pair.hangUps++
	a.step(replica.Down{Cause: wire.BrokenPipe})
	b.step(replica.Down{Cause: wire.BrokenPipe})
	a.pair.awaitSync()
	wantEqual(t, "result", a.scrub(), replica.ScrubResult{Changed: 1})
	wantEqual(t, "repairs", []uint64{a.volume().Media.Corrected, a.volume().Media.Rewritten}, []uint64{2, 1})
	wantEqual(t, "saved blocks", a.saved, map[uint64]byte{10: 9, 11: 9})
	a.request(replica.Write, 200, 1)
	wantHealthy(t, a, b)
}

func TestOperatorOverridesChecksums(t *testing.T) {
	for _, choice := range []replica.Verb{replica.InvalidateRemote{}, replica.ResyncMarked{KeepLocal: true}} {
		a, b := contentPair(t, nil)
		a.scrub()
		a.blocks[10] = 9
		a.command(replica.Verify{Stop: 2048})
		a.pair.awaitSync()
		a.command(choice)
		a.pair.awaitSync()
		wantEqual(t, "result", a.scrub(), replica.ScrubResult{})
		wantEqual(t, "both copies", []byte{a.blocks[10], b.blocks[10]}, []byte{9, 9})
	}
}

func TestWornDiskStaysIfThePeerIsLostDuringItsDetach(t *testing.T) {
	for delay := time.Duration(0); delay < 2*time.Millisecond; delay += 100 * time.Microsecond {
		a, b := contentPair(t, nil)
		b.unreadable[100], b.readOnly = true, true
		b.command(replica.RepairCmd{Sector: 800, Size: 4096})
		a.pair.run(delay)
		before := b.volume().Disk
		a.pair.hangUps++
		b.command(replica.Disconnect{Force: true})
		a.pair.run(time.Second)
		if after := b.volume().Disk; before == wire.UpToDate && after < wire.Outdated {
			t.Fatalf("the connection was lost after %v, and the last disk is %s", delay, after)
		}
	}
}

func TestResyncCopiesAWriteThatFailedOnTheSource(t *testing.T) {
	a, b := contentPair(t, func(s *timedSetup) { s.options.ResyncRate = 10 << 10 })
	b.command(replica.Invalidate{})
	a.pair.run(time.Second)
	a.readOnly = true
	wantEqual(t, "write", a.request(replica.Write, 0, 2), nil)
	a.pair.runUntil("the target is UpToDate", func(v replica.VolumeView) bool { return v.Disk == wire.UpToDate })
	wantEqual(t, "both copies", []byte{a.blocks[0], b.blocks[0]}, []byte{1, 1})
}
