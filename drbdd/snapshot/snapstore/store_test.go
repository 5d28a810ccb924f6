package snapstore

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"
)

type fixture struct {
	testing.TB
	*Store
	file, disk *medium
	original   []byte
}

// newFixture has a disk of 64 chunks with the snapshot "a", and room for the given number of chunks.
func newFixture(t testing.TB, chunks int64) *fixture {
	geo := tinyGeometry(chunks+1, 8)
	f := &fixture{TB: t, file: newMedium(make([]byte, geo.size)), original: noise(rand.New(rand.NewPCG(1, 1)), 64*page)}
	f.disk = newMedium(f.original)
	var err error
	f.Store, err = format(f.file, geo, Options{})
	must(t, err)
	must(t, f.Attach(0, f.disk, 64*page))
	f.snapshot("a")
	return f
}

func (f *fixture) snapshot(name string) {
	_, err := f.Create(name, "", time.Unix(1, 0), Source{})
	must(f, err)
}

func (f *fixture) write(chunk, count int64) error {
	err := f.Preserve(0, chunk*page, count*page)
	if err == nil {
		_, err = f.disk.WriteAt(bytes.Repeat([]byte{1}, int(count*page)), chunk*page)
	}
	return err
}

func (f *fixture) wantNames(want ...string) {
	f.Helper()
	var got []string
	for _, s := range f.List() {
		got = append(got, s.Name)
	}
	if !slices.Equal(got, want) {
		f.Fatalf("the snapshots are %q, want %q", got, want)
	}
}

// readBack reads snapshot "a" of s. It may fail, but must never return wrong data.
func (f *fixture) readBack(s *Store) error {
	r, err := s.OpenReader("a", 0)
	if err != nil {
		return err
	}
	got := make([]byte, len(f.original))
	n, err := r.ReadAt(got, 0)
	if !bytes.Equal(got[:n], f.original[:n]) {
		f.Error("the snapshot returned wrong data")
	}
	return errors.Join(err, r.Close())
}

func (f *fixture) reopen(image []byte) error {
	s, err := Open(newMedium(image), Options{})
	if err != nil {
		return err
	}
	must(f, s.Attach(0, f.disk, 64*page))
	return f.readBack(s)
}

func wantError(t testing.TB, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Fatalf("got the error %v, want %v", err, want)
	}
}

func TestDamageIsDetected(t *testing.T) {
	f := newFixture(t, 2)
	must(t, f.write(0, 1))
	f.snapshot("b")
	must(t, f.write(1, 1))
	must(t, f.Close())
	for _, c := range []struct {
		off, n, step int64
		want         error
	}{
		{0, headerSize, 1, nil}, // The other copy serves.
		{page, headerSize, 1, nil},
		{tombstoneOff, 8, 1, ErrInvalid},
		{logOff, f.log.committed, 1, ErrCorrupt},
		{f.geo.slotOff(0), 2 * page, 101, ErrCorrupt},
	} {
		for off := c.off; off < c.off+c.n; off += c.step {
			image := bytes.Clone(f.file.durable)
			image[off] ^= 4
			if err := f.reopen(image); !errors.Is(err, c.want) {
				t.Fatalf("a flipped bit in byte %d gives %v, want %v", off, err, c.want)
			}
		}
	}
	wantError(t, f.reopen(f.file.durable[:logOff+10]), ErrCorrupt)
	wantError(t, f.reopen(f.file.durable[:f.geo.slotOff(1)]), ErrCorrupt)
}

func TestOtherFilesAreNotStores(t *testing.T) {
	f := newFixture(t, 2)
	wantError(t, f.reopen(nil), ErrBlank)
	wantError(t, f.reopen([]byte("some text\n")), ErrForeign)
	wantError(t, f.reopen(append(make([]byte, 64<<10), "_BHRfS_M"...)), ErrForeign)
	newer := f.file.durable
	newer[len(magic)+3]++
	be.PutUint32(newer[headerSize-4:], checksum(newer[:headerSize-4]))
	wantError(t, f.reopen(newer), ErrForeign)
}

func TestAnyFailedWriteEndsTheSnapshots(t *testing.T) {
	for failing := 1; failing <= 4; failing++ { // These are the chunk, the frame, the flush and the header.
		f, calls := newFixture(t, 2), 0
		f.file.before = func(string) error {
			if calls++; calls == failing {
				return syscall.EIO
			}
			return nil
		}
		wantError(t, f.write(0, 1), syscall.EIO)
		if f.NeedsCopy(0, 0, page) {
			t.Error("a failed store still delays writes")
		}
		wantError(t, f.readBack(f.Store), ErrInvalid)
		wantError(t, f.reopen(f.file.durable), ErrInvalid)
	}
}

func TestUnnoticedShrinkInvalidates(t *testing.T) {
	f := newFixture(t, 2)
	wantError(t, f.Attach(0, f.disk, 64*page-sector), ErrInvalid)
}

func TestFullStore(t *testing.T) {
	f := newFixture(t, 4)
	must(t, f.write(0, 4))
	f.snapshot("b")
	r, err := f.OpenReader("a", 0)
	must(t, err)
	wantError(t, f.Delete("a"), ErrPinned)
	f.SetHold(true)
	wantError(t, f.write(0, 1), ErrFull)
	must(t, f.readBack(f.Store))
	f.SetHold(false)
	must(t, f.write(0, 1))
	f.wantNames("b")
	_, err = r.ReadAt(make([]byte, 1), 0)
	wantError(t, err, ErrDropped)
}

func TestExpendableSnapshotIsDroppedFirst(t *testing.T) {
	for _, hold := range []bool{false, true} {
		f := newFixture(t, 4)
		f.options.Expendable = func(name, _ string) bool { return name == "drill" }
		f.SetHold(hold)
		must(t, f.write(0, 3))
		f.snapshot("drill")
		must(t, f.write(0, 4))
		f.wantNames("a")
		must(t, f.readBack(f.Store))
	}
}

func TestRollbackTargetSurvivesInAFullStore(t *testing.T) {
	f := newFixture(t, 4)
	f.SetHold(true)
	end := int64(1)
	for end < 64 && f.write(end, 1) == nil {
		end++
	}
	f.SetHold(false)
	must(t, f.Protect("a", true))
	wantError(t, f.Delete("a"), ErrPinned)
	f.snapshot("safety")
	must(t, f.write(0, end))
	f.wantNames("a")
	must(t, f.readBack(f.Store))
}

func TestWriteOvertakesARead(t *testing.T) {
	f := newFixture(t, 4)
	f.disk.before = func(string) error {
		f.disk.before = nil
		return f.write(0, 1)
	}
	must(t, f.readBack(f.Store))
}

func TestConcurrentWritesShareAFlush(t *testing.T) {
	f, flushes := newFixture(t, 64), 0
	f.file.before = func(op string) error {
		if op == "sync" {
			flushes++
		}
		return nil
	}
	var wg sync.WaitGroup
	f.writer.Lock()
	for i := range int64(64) {
		wg.Go(func() {
			if err := errors.Join(f.write(i/2, 1), f.readBack(f.Store)); err != nil {
				t.Error(err)
			}
		})
	}
	for queued, end := 0, time.Now().Add(time.Minute); queued < 64 && time.Now().Before(end); runtime.Gosched() {
		f.queue.mu.Lock()
		queued = len(f.queue.waiting)
		f.queue.mu.Unlock()
	}
	f.writer.Unlock()
	wg.Wait()
	if flushes != 1 || f.Usage().Used != 32*page {
		t.Errorf("got %d flushes and %d bytes, want one flush for 32 chunks", flushes, f.Usage().Used)
	}
}

type zeroDisk struct{}

func (zeroDisk) ReadAt(p []byte, _ int64) (int, error) { clear(p); return len(p), nil }
func (zeroDisk) Sync() error                           { return nil }

func TestZeroChunksOfAHugeDisk(t *testing.T) {
	const size, n = 1 << 50, 64 << 20
	s, err := Format(newMedium(make([]byte, MinSize)), MinSize, Options{})
	must(t, err)
	must(t, s.Attach(7, zeroDisk{}, size))
	_, err = s.Create("a", "", time.Now(), Source{})
	must(t, err)
	must(t, s.Preserve(7, 70000, 1))
	must(t, s.Preserve(7, size-n, n))
	want := []Extent{{defaultChunk, defaultChunk}, {size - n, n}}
	changed, err := s.Changed("a", "", 7, 0, math.MaxInt64)
	must(t, err)
	r, err := s.OpenReader("a", 7)
	must(t, err)
	zeroes, err := r.Zeroes(size-n-5, 15)
	must(t, err)
	if !slices.Equal(changed, want) || !slices.Equal(zeroes, []Extent{{size - n, 10}}) || s.Usage().Used != 0 {
		t.Errorf("changed %v, zero %v, %d bytes used; want %v, 10 bytes and no space", changed, zeroes, s.Usage().Used, want)
	}
	if s.NeedsCopy(7, size-n, n) || !s.NeedsCopy(7, size-n-1, n) {
		t.Error("NeedsCopy is wrong at the edge of the preserved range")
	}
	if testing.AllocsPerRun(10, func() { s.NeedsCopy(7, 0, page) }) != 0 {
		t.Error("NeedsCopy allocates")
	}
}

// fullIndex returns the largest index of a layout: no two chunks share a group.
func fullIndex(t testing.TB, geo geometry) *index {
	x := newIndex(geo)
	must(t, x.apply([]record{createRecord{id: 1, name: "a", volumes: []Volume{{0, maxVolumeSize}}}, make(sealRecord, MaxSeal)}))
	for i := range geo.slots {
		must(t, x.apply([]record{dataRecord{keyOf(0, i*groupSize), slotRef{slot: uint32(i)}}}))
	}
	for i := range geo.zeroGroups {
		must(t, x.apply([]record{zeroRecord{keyOf(0, (geo.slots+i)*groupSize), 1}}))
	}
	return x
}

func TestLargestIndexFitsTheLog(t *testing.T) {
	geo, err := plan(1<<30, 0)
	must(t, err)
	j, err := createJournal(newMedium(make([]byte, geo.slotOff(0))), geo)
	must(t, err)
	must(t, j.checkpoint(fullIndex(t, geo)))
	_, x, err := recoverJournal(j.file)
	must(t, err)
	if x.slots.count != geo.slots || x.zeroGroups != geo.zeroGroups {
		t.Errorf("recovered %d chunks and %d zero groups of %+v", x.slots.count, x.zeroGroups, geo)
	}
}

func TestNames(t *testing.T) {
	f := newFixture(t, 1)
	for _, name := range []string{"", "a", "now", "-x", ".", "a/b", "a b", "a\n", "é", fmt.Sprintf("%065d", 0)} {
		if _, err := f.Create(name, "", time.Now(), Source{}); err == nil {
			t.Errorf("the name %q was accepted", name)
		}
	}
	f.snapshot("2026-01-01T10:00+01_x.2")
}

func BenchmarkNeedsCopyInTheLargestIndex(b *testing.B) {
	for _, size := range []int64{20 << 30, MaxSize} {
		b.Run(fmt.Sprint(size>>30, "GiB"), func(b *testing.B) {
			geo, err := plan(size, 0)
			must(b, err)
			s := &Store{index: fullIndex(b, geo)}
			var mem runtime.MemStats
			runtime.GC()
			runtime.ReadMemStats(&mem)
			for b.Loop() {
				s.NeedsCopy(0, rand.Int64N(geo.slots)*groupSize*geo.chunk, page)
			}
			b.ReportMetric(float64(mem.HeapAlloc>>20), "MiB")
		})
	}
}
