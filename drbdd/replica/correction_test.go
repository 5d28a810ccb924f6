package replica_test

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// scrubbedPair returns a pair with checksums for all chunks. The first two extents are in the Primary's activity log.
func scrubbedPair(t *testing.T, change func(*timedSetup)) (primary, secondary *content) {
	t.Helper()
	a, b := contentPair(t, change)
	a.request(replica.Write, 0, 1)
	a.request(replica.Write, 1024, 1)
	wantEqual(t, "first result", a.scrub(), replica.ScrubResult{})
	a.pair.run(10 * time.Second)
	return a, b
}

// spoil changes the second block in each of the first chunks behind the back of the core.
func (c *content) spoil(chunks int) {
	for chunk := range chunks {
		c.blocks[chunk*chunksum.Blocks+1] = 9
	}
}

func (c *content) spoiled() int { return bytes.Count(c.blocks, []byte{9}) }

// crash replaces the core by a new one without checksums, which is not connected yet.
func (c *content) crash(minor replica.NewMinor) {
	c.pair.hangUps++
	c.peer.step(replica.Down{Cause: wire.BrokenPipe})
	c.boot(c.pair.newID(), minor, &chunksum.Set{})
}

func (c *content) connect() {
	c.command(replica.Connect{Options: c.pair.net})
	c.pair.awaitSync()
}

func (c *content) disconnect() {
	c.command(replica.Disconnect{})
	c.pair.run(time.Second)
	c.peer.command(replica.Connect{Options: c.pair.net})
	c.pair.run(time.Second)
}

func TestScrubNeedsTheChecksumOfTheDiskThatItChanges(t *testing.T) {
	for name, loseChecksum := range map[string]func(a *content){
		"written since": func(a *content) {
			known := slices.Clone(a.peer.known.Words)
			a.request(replica.Write, 1, 9)
			a.peer.content.blocks[1], a.peer.known.Words = 1, known // The standby goes back in time.
		},
		"unknown": func(a *content) {
			a.blocks[1], a.known.Words = 9, nil
		},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := scrubbedPair(t, nil)
			loseChecksum(a)
			wantEqual(t, "result", a.scrub(), replica.ScrubResult{Undecided: 1})
			wantEqual(t, "both copies", []byte{a.blocks[1], b.blocks[1]}, []byte{9, 1})
		})
	}
}

func TestScrubChangesNothingBeyondItsLimit(t *testing.T) {
	const many = chunksum.DefaultLimit + 1
	a, b := scrubbedPair(t, nil)
	a.spoil(many)
	wantEqual(t, "result", a.scrub(), replica.ScrubResult{Undecided: many})
	wantEqual(t, "chunks in the status", b.volume().Scrub.OverLimit, many)
	b.unreadable[5000] = true
	b.command(replica.RepairCmd{Sector: 5000 * 8, Size: 4096})
	a.pair.run(time.Second)
	wantEqual(t, "unchanged blocks", []any{a.spoiled(), b.unreadable[5000]}, []any{many, true})

	wantEqual(t, "result with a raised limit", b.scrubUpTo(many), replica.ScrubResult{Repaired: many + 1})
	wantHealthy(t, a, b)
	wantEqual(t, "saved blocks", len(a.saved), many)
	a.spoil(many)
	wantEqual(t, "the next result", a.scrub(), replica.ScrubResult{Undecided: many})
}

func TestBlockThatCannotBeSavedIsNotReplaced(t *testing.T) {
	for name, find := range map[string]func(a *content){
		"scrub": func(a *content) { a.scrub() },
		"resync": func(a *content) {
			a.crash(replica.NewMinor{Exposed: a.volume().Exposed})
			a.connect()
		},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := scrubbedPair(t, nil)
			a.spoil(1)
			a.saved = nil
			find(a)
			wantEqual(t, "spoiled blocks", []int{a.spoiled(), b.spoiled()}, []int{1, 0})
			wantEqual(t, "undecided blocks", []uint64{a.volume().Undecided, b.volume().Undecided}, []uint64{1, 1})
		})
	}
}

// The source has lost its checksums in the crash, and its disk differs from the target's checksums.
func TestResyncAfterCrashOfTheSource(t *testing.T) {
	hashCores(t)
	const many = chunksum.DefaultLimit + 1
	type outcome struct {
		onSource, onTarget       int // spoiled blocks
		savedSource, savedTarget int
		undecided                uint64
	}
	killed := func(a *content) { a.crash(replica.NewMinor{Exposed: a.volume().Exposed}) }
	rebooted := func(a *content) { a.crash(replica.NewMinor{}) }
	promoted := func(a *content) {
		rebooted(a)
		a.command(replica.PrimaryCmd{})
		a.pair.run(time.Second)
	}
	for name, c := range map[string]struct {
		protocol byte
		chunks   int
		crash    func(a *content)
		want     outcome
	}{
		"killed":                {'C', 3, killed, outcome{savedSource: 3}},
		"killed, many":          {'C', many, killed, outcome{onSource: many, undecided: many}},
		"rebooted":              {'C', 3, rebooted, outcome{savedSource: 3}},
		"rebooted, many":        {'C', many, rebooted, outcome{onSource: many, onTarget: many, savedTarget: many}},
		"asynchronous":          {'A', 3, rebooted, outcome{onSource: 3, onTarget: 3, savedTarget: 3}},
		"crashed twice":         {'C', 3, func(a *content) { rebooted(a); rebooted(a) }, outcome{onSource: 3, onTarget: 3, savedTarget: 3}},
		"read after the crash":  {'C', 3, func(a *content) { promoted(a); a.read(1, 1) }, outcome{onSource: 1, onTarget: 1, savedSource: 2, savedTarget: 1}},
		"wrote after the crash": {'C', 3, func(a *content) { promoted(a); a.request(replica.Write, 1, 9) }, outcome{onSource: 1, onTarget: 1, savedSource: 2}},
		"wrote alone before the crash": {'C', 0, func(a *content) {
			a.disconnect()
			a.request(replica.Write, 1, 9)
			a.boot(7, replica.NewMinor{}, &chunksum.Set{})
		}, outcome{onSource: 1, onTarget: 1}},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := scrubbedPair(t, func(s *timedSetup) { s.net.Protocol = c.protocol })
			a.spoil(c.chunks)
			c.crash(a)
			a.connect()
			wantEqual(t, "outcome", outcome{a.spoiled(), b.spoiled(), len(a.saved), len(b.saved), b.volume().Undecided}, c.want)
			wantEqual(t, "undecided blocks of the source", a.volume().Undecided, c.want.undecided)
		})
	}
}

// The repair undoes a write that was never acknowledged. An application must not see that write just before it is gone.
func TestReadWaitsForTheRepairThatUndoesAWrite(t *testing.T) {
	a, b := scrubbedPair(t, nil)
	a.spoil(1)
	a.crash(replica.NewMinor{})
	a.command(replica.PrimaryCmd{})
	a.pair.run(time.Second)
	a.repairDelay = 100 * time.Millisecond
	a.command(replica.Connect{Options: a.pair.net})
	a.pair.runUntil("the repair writes", func(replica.VolumeView) bool { return a.repairsBegun > 0 })
	wantEqual(t, "data", a.read(0, 3), []byte{1, 1, 1})
	a.pair.awaitSync()
	wantHealthy(t, a, b)
}

// The difference may be a write that only one disk has, so the target must not become UpToDate with it.
func TestResyncWaitsUntilTheTargetCanSaveItsCopy(t *testing.T) {
	a, b := scrubbedPair(t, func(s *timedSetup) { s.net.Protocol = 'A' })
	a.spoil(3)
	b.saved = nil
	a.crash(replica.NewMinor{})
	a.command(replica.Connect{Options: a.pair.net})
	a.pair.run(time.Minute)
	wantEqual(t, "disk and replaced blocks", []any{b.volume().Disk, b.spoiled()}, []any{wire.Inconsistent, 0})
	b.saved = map[uint64]byte{}
	a.pair.run(time.Minute)
	wantEqual(t, "disk, replaced and saved blocks", []any{b.volume().Disk, b.spoiled(), len(b.saved)}, []any{wire.UpToDate, 3, 3})
}

// Both nodes have lost power. Only the checksums from before that show that the target's copy is not damaged.
func TestResyncAfterCrashOfBothNodesSavesTheGoodCopy(t *testing.T) {
	hashCores(t)
	for _, sourceWasPrimary := range []bool{true, false} {
		source, target := scrubbedPair(t, nil)
		source.request(replica.Write, 5*chunksum.Blocks, 2)
		source.pair.hangUps++
		source.boot(7, replica.NewMinor{}, &chunksum.Set{})
		target.boot(8, replica.NewMinor{}, &chunksum.Set{})
		if !sourceWasPrimary {
			source, target = target, source
			source.command(replica.PrimaryCmd{})
			source.pair.run(time.Second)
		}
		source.spoil(3)
		target.command(replica.Connect{Options: target.pair.net})
		source.connect()
		wantEqual(t, "replaced and saved blocks", []int{target.spoiled(), len(target.saved), len(source.saved)}, []int{3, 3, 0})
		wantEqual(t, "chunks in the warning", target.volume().Scrub.Last.Changed, 3)
	}
}

func TestResyncKeepsTheChecksumsOfUnchangedChunks(t *testing.T) {
	a, b := scrubbedPair(t, nil)
	a.crash(replica.NewMinor{})
	a.connect()
	b.spoil(2)
	wantEqual(t, "result", a.scrub(), replica.ScrubResult{Repaired: 2})
	wantHealthy(t, a, b)
}

// The target has crashed as Primary, so only the source has checksums.
func TestResyncChangesNothingBeyondItsLimit(t *testing.T) {
	const many = chunksum.DefaultLimit + 1
	a, b := scrubbedPair(t, nil)
	b.spoil(many)
	a.crash(replica.NewMinor{})
	b.command(replica.PrimaryCmd{})
	a.pair.run(time.Second)
	b.request(replica.Write, 5000, 1)
	a.connect()
	wantEqual(t, "spoiled blocks", []int{a.spoiled(), b.spoiled()}, []int{0, many})
	wantEqual(t, "result with a raised limit", a.scrubUpTo(many), replica.ScrubResult{Repaired: many})
	wantHealthy(t, a, b)
}

// The operator has changed the backing disk of a, and gives up the copy of b while the nodes are not connected.
func TestCopyThatWasGivenUpRepairsNothing(t *testing.T) {
	hashCores(t)
	for name, giveUp := range map[string]func(a, b *content){
		"invalidate":        func(_, b *content) { b.command(replica.Invalidate{}) },
		"invalidate-remote": func(a, _ *content) { a.command(replica.InvalidateRemote{}) },
		"invalidate after a crash": func(a, b *content) {
			a.boot(7, replica.NewMinor{}, &chunksum.Set{})
			b.command(replica.Invalidate{})
		},
		"discard-my-data": func(a, b *content) {
			b.command(replica.PrimaryCmd{})
			a.pair.run(time.Second)
			a.request(replica.Write, 5000, 1)
			b.request(replica.Write, 0, 1)
			b.boot(7, replica.NewMinor{}, &chunksum.Set{}) // The resync then covers its activity log.
			options := a.pair.net
			options.DiscardMyData = true
			b.command(replica.Connect{Options: options})
		},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := scrubbedPair(t, nil)
			a.disconnect()
			b.command(replica.Disconnect{})
			a.pair.run(time.Second)
			a.spoil(3)
			giveUp(a, b)
			a.pair.run(time.Second)
			b.command(replica.Connect{Options: a.pair.net})
			a.connect()
			wantEqual(t, "result", a.scrub(), replica.ScrubResult{})
			wantEqual(t, "changed blocks", []int{a.spoiled(), b.spoiled()}, []int{3, 3})
		})
	}
}

// A connected peer whose disk has had an error gets no more writes, so its checksums say nothing about the source.
func TestResyncAfterCrashKeepsWritesThatTheFailedPeerHasMissed(t *testing.T) {
	a, b := scrubbedPair(t, func(s *timedSetup) { s.options.OnIOError = replica.PassOn })
	a.readOnly = true
	a.request(replica.Write, 3*chunksum.Blocks, 9)
	a.readOnly = false
	a.command(replica.SecondaryCmd{})
	a.pair.run(time.Second)
	b.command(replica.PrimaryCmd{})
	a.pair.run(time.Second)
	wantEqual(t, "the peer's disk", b.volume().Pdsk, wire.Inconsistent)
	b.request(replica.Write, 1, 9)
	b.crash(replica.NewMinor{})
	b.connect()
	wantEqual(t, "the written block", [2]byte{a.blocks[1], b.blocks[1]}, [2]byte{9, 9})
}
