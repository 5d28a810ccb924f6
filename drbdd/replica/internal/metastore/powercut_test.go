package metastore

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/mdio"
	"example.org/classicha.git/drbdd/metadata/mdio/mdiotest"
	"example.org/classicha.git/drbdd/replica/internal/sched"
)

const (
	deviceBlocks = 4 * metadata.BlockSize * 8 // The bitmap has four blocks.
	metaBytes    = metadata.MinDevice
	logSlots     = 7
	retireAfter  = 20 * time.Second
)

type image []byte

func (m image) ReadAt(p []byte, off int64) (int, error)  { return copy(p, m[off:]), nil }
func (m image) WriteAt(p []byte, off int64) (int, error) { return copy(m[off:], p), nil }

// node uses a Store as the replication core does, beside a peer that never loses a write. A block's content is a number.
type node struct {
	*Store
	fakeDevice
	dice                 *rand.Rand
	clock                sched.Scheduler
	disk                 image // This is the metadata that is stable.
	peer, cached, stable map[uint64]int
	flushing             []map[uint64]int // Each flush under way covers one of these.
	busy                 map[uint64]bool  // A write to these blocks has not ended.
	started              []uint64         // Of those, these have reached the disk.
	version              int
	invalidating         int  // So many calls of SetAll have not ended.
	primary              bool // The promotion is on disk.
	cuts                 int
}

func (n *node) FlushData(done func(ok bool)) {
	n.flushing = append(n.flushing, maps.Clone(n.cached))
	n.fakeDevice.FlushData(done)
}

func newNode(t *testing.T, seed uint64, noFlush bool) *node {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	n := &node{
		fakeDevice: fakeDevice{sectors: deviceBlocks * 8, noFlush: noFlush}, dice: rand.New(rand.NewPCG(seed, 1)), disk: make(image, metaBytes+16*4096),
		peer: map[uint64]int{}, cached: map[uint64]int{}, stable: map[uint64]int{}, busy: map[uint64]bool{},
	}
	layout, err := metadata.NewLayout(metadata.FlexExternal, metaBytes, metadata.DefaultRing)
	must(err)
	created, err := mdiotest.Create(n.disk, layout, metaBytes, metadata.CreateOptions{DeviceUUID: 7})
	must(err)
	super := created.Super
	super.LaSizeSect, super.Flags = n.sectors, metadata.Consistent
	must(created.WriteSuper(super))
	bitmap, err := created.ReadBitmap(n.sectors)
	must(err)
	n.Store = New(n, &n.clock, Config{Super: super, Layout: layout, Bitmap: bitmap, RetireAfter: retireAfter, Stats: &Stats{}})
	must(n.Open(logSlots, seed%8 != 0))
	return n
}

// block picks one of two blocks in each of 24 extents, which are spread over all blocks of the bitmap.
func (n *node) block() uint64 { return n.dice.Uint64N(24)*5*metadata.ExtentBits + n.dice.Uint64N(2) }

// act does one random thing.
func (n *node) act() {
	switch block, choice := n.block(), n.dice.IntN(100); {
	case choice < 45:
		n.finishIO()
	case choice < 65:
		n.beginWrite(block)
	case choice < 80:
		n.endWrite()
	case choice < 90:
		n.resync()
	case choice < 93:
		n.SyncBitmap(nil)
	case choice < 95:
		n.FlushEarly()
	case choice < 98:
		n.changeRole()
	case choice < 99:
		for range retireAfter / time.Second {
			n.clock.Advance(n.clock.Now().Add(time.Second))
		}
	case n.dice.IntN(2) == 0:
		n.invalidating++
		n.SetAll(func() { // Only now may the peer's data be given up.
			n.peer[block] = -1
			n.invalidating--
		})
	default:
		larger, _ := metadata.NewLayout(metadata.FlexExternal, metaBytes+n.dice.Int64N(16)*4096, metadata.DefaultRing)
		n.Move(larger, 0, nil)
	}
	n.clock.RunDeferred()
}

func (n *node) finishIO() {
	if len(n.inFlight) == 0 {
		return
	}
	io := n.inFlight[0]
	n.inFlight = n.inFlight[1:]
	for _, w := range io.writes {
		copy(n.disk[w.Off:], w.Data)
	}
	if io.writes == nil {
		n.stable, n.flushing = n.flushing[0], n.flushing[1:]
	}
	io.done()
}

func (n *node) beginWrite(block uint64) {
	if !n.primary || n.busy[block] {
		return
	}
	n.busy[block] = true
	n.Hold(block*8, 4096, func() {
		n.version++
		n.cached[block], n.started = n.version, append(n.started, block)
	})
}

// endWrite ends a write, which the peer either has or has missed.
func (n *node) endWrite() {
	if len(n.started) == 0 {
		return
	}
	block := n.started[0]
	n.started = n.started[1:]
	n.NoteCachedWrite()
	if n.dice.IntN(2) == 0 {
		n.peer[block] = n.cached[block]
	} else {
		n.MarkWrite(block, 1)
	}
	n.Release(block*8, 4096)
	delete(n.busy, block)
}

// resync copies the next run of out-of-sync blocks from the peer.
func (n *node) resync() {
	first := n.Bitmap().NextSet(n.block())
	end := n.Bitmap().NextClear(first)
	if len(n.busy) > 0 || n.invalidating > 0 {
		return
	}
	for _, blocks := range []map[uint64]int{n.peer, n.cached} {
		for block := range blocks {
			if first <= block && block < end {
				n.cached[block] = n.peer[block]
			}
		}
	}
	n.NoteCachedWrite()
	n.Clear(first, end-first)
}

func (n *node) changeRole() {
	switch {
	case n.primary && len(n.busy) == 0:
		n.primary = false
		n.SetFlags(metadata.Consistent)
		n.SyncSuperSoon()
	case !n.Flags().Has(metadata.PrimaryInd):
		n.SetFlags(metadata.Consistent | metadata.PrimaryInd)
		n.SyncSuper(func() { n.primary = true })
	}
}

// cutPower restarts from copies of the disk, to which the write under way has contributed none, some or all of its sectors.
func (n *node) cutPower() error {
	var writes []Write
	for _, io := range n.inFlight {
		writes = append(writes, io.writes...)
	}
	for _, share := range []float64{0, 0.5, 1}[:1+2*min(len(writes), 1)] {
		n.cuts++
		disk := slices.Clone(n.disk)
		for _, w := range writes {
			for at := 0; at < len(w.Data); at += metadata.SectorSize {
				if n.dice.Float64() < share {
					copy(disk[w.Off+int64(at):], w.Data[at:at+metadata.SectorSize])
				}
			}
		}
		if err := n.restart(disk); err != nil {
			return fmt.Errorf("with %.0f%% of the last write: %w", 100*share, err)
		}
	}
	return nil
}

// restart checks that a resync would copy each block that can differ, whether or not the cache has reached the disk.
func (n *node) restart(disk image) error {
	store, _, err := mdio.Open(disk, metadata.FlexExternal, int64(len(disk)))
	if err != nil {
		return err
	}
	if _, err := store.ApplyAL(); err != nil {
		return err
	}
	if store.Super.Find(false, false).SetAllBits {
		return nil
	}
	bitmap, err := store.ReadBitmap(n.sectors)
	if err != nil {
		return err
	}
	for _, blocks := range []map[uint64]int{n.peer, n.cached} {
		for block := range blocks {
			if want := n.peer[block]; (n.cached[block] != want || n.stable[block] != want) && !bitmap.Test(block) {
				return fmt.Errorf("block %d is not resynced, but the peer has %d, the cache %d and the disk %d", block, want, n.cached[block], n.stable[block])
			}
		}
	}
	return nil
}

func (n *node) live() error {
	for step := range 600 {
		n.act()
		if err := n.cutPower(); err != nil {
			return fmt.Errorf("power cut after step %d, %w", step, err)
		}
	}
	return nil
}

// TestPowerCut cuts the power after each step of a random workload, and so before, during and after each write.
func TestPowerCut(t *testing.T) {
	var total Stats
	cuts := 0
	for seed := range uint64(40) {
		n := newNode(t, seed, false)
		if err := n.live(); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		total.LogWrites, total.BitmapWrites, cuts = total.LogWrites+n.stats.LogWrites, total.BitmapWrites+n.stats.BitmapWrites, cuts+n.cuts
	}
	t.Logf("%d power cuts, %+v", cuts, total)
	if total.LogWrites < 500 || total.BitmapWrites < 500 {
		t.Errorf("the workload has written only %+v", total)
	}
}

// TestPowerCutNeedsTheFlushes shows that TestPowerCut can fail: the disk denies that it has a cache.
func TestPowerCutNeedsTheFlushes(t *testing.T) {
	if newNode(t, 1, true).live() == nil {
		t.Error("no block was lost without flushes")
	}
}
