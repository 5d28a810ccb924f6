package actlog

import (
	"bytes"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"

	"example.org/classicha.git/drbdd/metadata"
)

var largeRing = metadata.Ring{Stripes: 1, Stripe4k: 128}

// bench is a log with its area on disk. It writes transactions when the test says so.
type bench struct {
	Log
	t         *testing.T
	area      []byte
	sectors   uint64
	scheduled bool
	blocks    int // written so far
}

func newBench(t *testing.T, ring metadata.Ring, slots int) *bench {
	t.Helper()
	b := &bench{t: t, sectors: 1 << 40, area: bytes.Repeat(metadata.InitTransaction().Append(nil), int(ring.Blocks()))}
	var err error
	b.Log, err = New(&metadata.Superblock{ALStripes: ring.Stripes, ALStripeSize4k: ring.Stripe4k}, slots, func() {
		if b.scheduled {
			t.Fatal("a second transaction is scheduled before the first has ended")
		}
		b.scheduled = true
	})
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// in is a write in the middle of an extent, and entering is one at its start.
func in(extent uint32) Range       { return Range{uint64(extent)*extentSectors + 800, 4096} }
func entering(extent uint32) Range { return Range{uint64(extent) * extentSectors, 4096} }

// hold returns a flag that is set when the write starts.
func (b *bench) hold(r Range) *bool {
	started := new(bool)
	b.Hold(r, func() { *started = true })
	return started
}

func (b *bench) plan() *Transaction {
	b.t.Helper()
	if !b.scheduled {
		b.t.Fatal("no transaction is scheduled")
	}
	return b.Plan(b.sectors)
}

func (b *bench) commit(t *Transaction) {
	if block, ok := t.Block(); ok {
		copy(b.area[block.Offset:], block.Data)
		b.blocks++
	}
	b.scheduled = false
	t.Commit()
}

func (b *bench) settle() {
	for b.scheduled {
		b.commit(b.plan())
	}
}

// write takes each write from its start to its end.
func (b *bench) write(ranges ...Range) {
	b.t.Helper()
	for _, r := range ranges {
		started := b.hold(r)
		if b.settle(); !*started {
			b.t.Fatalf("the write %+v does not start", r)
		}
		b.Drop(r, 0)
	}
}

// onDisk returns the extents that a restart would find.
func (b *bench) onDisk() []uint32 {
	return metadata.ReadAL(b.area, &metadata.Superblock{Magic: metadata.MagicUnclean}).Extents
}

func TestLongestIdleExtentIsEvicted(t *testing.T) {
	b := newBench(t, metadata.DefaultRing, 3)
	b.write(in(10), in(20), in(30), in(10))
	b.hold(in(20))
	b.write(in(40), in(50))
	if got, want := b.onDisk(), []uint32{20, 40, 50}; !slices.Equal(got, want) {
		t.Errorf("the log has %v, want %v", got, want)
	}
}

// The caller flushes only for the writes of the extents that leave the log.
func TestTransactionNamesTheWritesOfEvictedExtents(t *testing.T) {
	b := newBench(t, metadata.DefaultRing, 3)
	for i, written := range []uint64{7, 5, 9} {
		b.hold(in(uint32(i)))
		b.settle()
		b.Drop(in(uint32(i)), written)
	}
	b.hold(in(10))
	b.hold(in(11))
	if tr := b.plan(); !slices.Equal(tr.Evicted, []uint32{0, 1}) || tr.Written != 7 {
		t.Errorf("evicted %v with the writes up to %d, want [0 1] and 7", tr.Evicted, tr.Written)
	}
}

func TestWhichWritesPassATransaction(t *testing.T) {
	const end = 5 * extentSectors // of extent 4
	for name, c := range map[string]struct {
		write  Range
		passes bool
	}{
		"to a hot extent":             {in(3), true},
		"beside the write that waits": {Range{end - 16, 4096}, true},
		"over the write that waits":   {Range{end - 8, 4096}, false},
		"to the pending extent":       {in(5), false},
		"to the evicted extent":       {in(0), false},
	} {
		b := newBench(t, metadata.DefaultRing, 5)
		b.write(in(0), in(1), in(2), in(3), in(4))
		waiter := b.hold(Range{end - 8, 8192})
		tr := b.plan()
		started := b.hold(c.write)
		if *started != c.passes || *waiter {
			t.Errorf("a write %s: started %v, want %v; the write that waits has started: %v", name, *started, c.passes, *waiter)
		}
		b.commit(tr)
		if b.settle(); !*started || !*waiter {
			t.Errorf("a write %s: a write still waits after the transactions", name)
		}
	}
}

func TestWriteDoesNotWaitForTheTransactionOfAnother(t *testing.T) {
	b := newBench(t, metadata.DefaultRing, 67)
	b.hold(in(1))
	tr := b.plan()
	other, same := b.hold(in(9)), b.hold(entering(1))
	if b.commit(tr); !*same || *other {
		t.Errorf("started: the write to the new extent %v, the one to a cold extent %v; want true and false", *same, *other)
	}
}

// If writes to hot extents always passed, they could keep every slot held for ever.
func TestHotWritesDoNotStarveAColdOne(t *testing.T) {
	b := newBench(t, metadata.DefaultRing, 2)
	b.hold(in(0))
	b.hold(in(1))
	b.settle()
	cold, hot := b.hold(in(2)), b.hold(entering(0))
	if *hot || !b.Starving() || b.Held() != 2 {
		t.Fatalf("with %d extents held, the hot write has started: %v; starving: %v", b.Held(), *hot, b.Starving())
	}
	b.Drop(in(1), 0)
	if b.settle(); !*cold || !*hot {
		t.Errorf("started after an extent was dropped: the cold write %v, the hot one %v", *cold, *hot)
	}
}

func TestWriteWithMoreExtentsThanATransaction(t *testing.T) {
	b := newBench(t, metadata.DefaultRing, 150)
	b.write(Range{0, 150 << 22}, Range{100 * extentSectors, 150 << 22})
	if got := b.onDisk(); len(got) != 150 || got[0] != 100 || b.blocks != 3+2 {
		t.Errorf("%d transactions leave %v, want 5 and the extents 100 to 249", b.blocks, got)
	}
}

func TestExtentsAheadOfASequentialWriter(t *testing.T) {
	for name, c := range map[string]struct {
		slots, behind int
		write         Range
		extents, want uint32 // of the device; ahead of the write
	}{
		"long stream":              {1237, 20, entering(100), 1000, 31},
		"write across the border":  {1237, 20, Range{100*extentSectors - 8, 8192}, 1000, 31},
		"short stream":             {1237, 2, entering(100), 1000, 8},
		"one hot neighbour":        {1237, 1, entering(100), 1000, 0},
		"middle of the extent":     {1237, 20, in(100), 1000, 0},
		"small log":                {67, 20, entering(100), 1000, 8},
		"near the end of the disk": {1237, 20, entering(100), 104, 3},
	} {
		b := newBench(t, metadata.DefaultRing, c.slots)
		b.sectors = uint64(c.extents) * extentSectors
		for e := 100 - c.behind; e < 100; e++ {
			b.write(in(uint32(e)))
		}
		b.write(c.write)
		if got := slices.Max(b.onDisk()) - 100; got != c.want || b.Held() != 0 {
			t.Errorf("%s: %d extents ahead, want %d; %d are still held", name, got, c.want, b.Held())
		}
	}
}

// Random and sequential writes start and end at any time. Whether a transaction reaches the disk or not, a restart
// must find each extent that is being written, and each that has not been reported as evicted since.
func TestWrittenExtentsAreAlwaysOnDisk(t *testing.T) {
	rings := []metadata.Ring{metadata.DefaultRing, {Stripes: 3, Stripe4k: 3}}
	for seed := range uint64(12) {
		m := &model{bench: newBench(t, rings[seed%2], []int{4, 67, 1000}[seed%3]), rand: rand.New(rand.NewPCG(seed, 1)), written: map[uint32]bool{}}
		for range 3000 {
			if m.step(); seed >= 6 {
				m.Age()
			}
		}
		for i := 0; m.Waiting() || m.Held() > 0; i++ {
			if i == 1000 {
				t.Fatalf("seed %d: writes wait, or extents are held, for ever", seed)
			}
			m.advance()
			m.end()
		}
	}
}

func TestIdleExtentsRetire(t *testing.T) {
	b := newBench(t, metadata.DefaultRing, 300)
	for range 2 { // The second pass uses the freed slots.
		for e := range uint32(300) {
			b.write(in(e))
		}
		for round := range RetireRounds + 1 {
			if got := len(b.onDisk()); got != 300 {
				t.Fatalf("only %d extents are left after %d rounds", got, round)
			}
			b.Age()
			b.write(in(7))
		}
		if got := b.onDisk(); !slices.Equal(got, []uint32{7}) {
			t.Fatalf("got %v, want only the extent that is in use", got)
		}
	}
}

type model struct {
	*bench
	rand    *rand.Rand
	cursor  uint32
	asked   []*Range // not started yet, in order
	running []Range
	written map[uint32]bool // extents that must be in the log
	stored  []uint32        // those that are
	tr      *Transaction
}

func (m *model) step() {
	switch x := m.rand.IntN(10); {
	case x < 4 && len(m.asked)+len(m.running) < 100:
		m.begin()
	case x < 8:
		m.end()
	default:
		m.advance()
	}
}

func (m *model) begin() {
	r := in(m.rand.Uint32N(uint32(2 * m.table.size)))
	switch m.rand.IntN(4) {
	case 0:
		m.cursor++
		r = entering(m.cursor)
	case 1:
		r = Range{in(m.cursor).Sector, 1 << m.rand.IntN(11) << 13}
	}
	m.asked = append(m.asked, &r)
	m.Hold(r, func() {
		i := slices.Index(m.asked, &r)
		if slices.ContainsFunc(m.asked[:i], func(o *Range) bool { return o.overlaps(r) }) {
			m.t.Fatalf("%+v starts before an earlier write that it overlaps", r)
		}
		m.asked, m.running = slices.Delete(m.asked, i, i+1), append(m.running, r)
		for e := r.first(); e <= r.last(); e++ {
			m.written[e] = true
			m.mustBeStored(e)
		}
	})
}

func (m *model) mustBeStored(extent uint32) {
	if _, found := slices.BinarySearch(m.stored, extent); !found {
		m.t.Fatalf("extent %d may differ, and is not in the log on disk", extent)
	}
}

func (m *model) end() {
	if len(m.running) > 0 {
		i := m.rand.IntN(len(m.running))
		r := m.running[i]
		m.running = slices.Delete(m.running, i, i+1)
		m.Drop(r, 0)
	}
}

// advance plans a transaction, or writes the one that is planned.
func (m *model) advance() {
	if tr := m.tr; tr != nil {
		if block, ok := tr.Block(); ok {
			copy(m.area[block.Offset:], block.Data)
		}
		m.stored, m.tr, m.scheduled = m.onDisk(), nil, false
		for e := range m.written {
			m.mustBeStored(e)
		}
		tr.Commit()
	} else if m.scheduled {
		m.tr = m.plan()
		for _, e := range m.tr.Evicted {
			if slices.ContainsFunc(m.running, func(r Range) bool { return r.first() <= e && e <= r.last() }) {
				m.t.Fatalf("extent %d is evicted during a write", e)
			}
			delete(m.written, e)
		}
	}
}

// fill makes count extents hot, every second one from first on.
func (b *bench) fill(first uint32, count int) {
	for i := range uint32(count) {
		r := in(first + 2*i)
		b.Hold(r, func() { b.Drop(r, 0) })
		if i%metadata.ALUpdates == 0 {
			b.settle()
		}
	}
	b.settle()
}

func heapInUse() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

func TestLargestLog(t *testing.T) {
	const slots = metadata.ALMaxSlots
	before := heapInUse()
	b := newBench(t, largeRing, slots)
	if used := heapInUse() - before - int64(len(b.area)); used > 400<<10 {
		t.Errorf("the empty log takes %d bytes, want at most 400 KiB", used)
	}
	b.fill(0, 2*slots)
	if used := heapInUse() - before - int64(len(b.area)); used > 7<<20 {
		t.Errorf("the full log takes %d bytes, want at most 7 MiB", used)
	}
	want := b.onDisk()
	if len(want) != slots || want[0] != 2*slots {
		t.Fatalf("the log has %d extents from %d on, want the last %d", len(want), want[0], slots)
	}
	hot, run := in(want[slots/2]), func() {}
	if n := testing.AllocsPerRun(100, func() { b.Hold(hot, run); b.Drop(hot, 0) }); n != 0 {
		t.Errorf("a write to a hot extent makes %v allocations", n)
	}

	b.area = newBench(t, largeRing, 1).area
	blocks := b.Restart()
	for _, block := range blocks {
		copy(b.area[block.Offset:], block.Data)
	}
	if len(blocks) != 72 || !slices.Equal(b.onDisk(), want) {
		t.Errorf("%d transactions bring %d extents to a new ring, want 72 and %d", len(blocks), len(b.onDisk()), slots)
	}
	b.fill(1, 200*metadata.ALUpdates)
	if got := len(b.onDisk()); got != slots {
		t.Errorf("after the new ring has wrapped, it has %d extents", got)
	}
}
