package metastore

import (
	"slices"
	"testing"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/internal/sched"
)

const (
	testLogAt    = 4096
	testBitmapAt = 1 << 20
)

// fakeDevice queues the I/O until the test ends it.
type fakeDevice struct {
	sectors  uint64
	noFlush  bool
	failed   bool
	inFlight []deviceIO
}

// deviceIO is a write of metadata, or a flush of the data if it has no writes.
type deviceIO struct {
	writes []Write
	done   func()
}

func (d *fakeDevice) WriteMeta(writes []Write, _ Sync, done func()) {
	d.inFlight = append(d.inFlight, deviceIO{writes, done})
}

func (d *fakeDevice) FlushData(done func(ok bool)) {
	d.inFlight = append(d.inFlight, deviceIO{done: func() { done(true) }})
}

func (d *fakeDevice) RememberSize(_, _ uint64, _ func()) { panic("the metadata is external") }
func (d *fakeDevice) FillRecords(*metadata.Superblock)   {}
func (d *fakeDevice) Health() string                     { return "" }
func (d *fakeDevice) Sectors() uint64                    { return d.sectors }
func (d *fakeDevice) Volatile() bool                     { return !d.noFlush }
func (d *fakeDevice) Failed() bool                       { return d.failed }

// finishAll ends the I/O in order, and names the area of each write of metadata.
func (d *fakeDevice) finishAll() (areas []string) {
	for len(d.inFlight) > 0 {
		io := d.inFlight[0]
		d.inFlight = d.inFlight[1:]
		for _, w := range io.writes {
			switch {
			case w.Off >= testBitmapAt:
				areas = append(areas, "bitmap")
			case w.Off >= testLogAt:
				areas = append(areas, "log")
			default:
				areas = append(areas, "super")
			}
		}
		io.done()
	}
	return areas
}

// newStore returns a store with a bitmap of three pieces.
func newStore(t *testing.T, flags metadata.Flags, logEnabled bool) (*Store, *fakeDevice) {
	t.Helper()
	bitmap, err := metadata.NewBitmap(3 * pieceBlocks * metadata.BlockSize * 8)
	if err != nil {
		t.Fatal(err)
	}
	d := &fakeDevice{sectors: bitmap.Bits() * 8}
	s := New(d, &sched.Scheduler{}, Config{
		Super:  metadata.Superblock{Flags: flags, ALStripes: 1, ALStripeSize4k: 8, LaSizeSect: d.sectors},
		Layout: metadata.Layout{AL: testLogAt, BM: testBitmapAt}, Bitmap: bitmap, Stats: &Stats{},
	})
	if err := s.Open(7, logEnabled); err != nil {
		t.Fatal(err)
	}
	return s, d
}

func expectWrites(t *testing.T, d *fakeDevice, want ...string) {
	t.Helper()
	if got := d.finishAll(); !slices.Equal(got, want) {
		t.Errorf("metadata writes %v, want %v", got, want)
	}
}

func TestWriteDoesNotWaitForTheWholeBitmap(t *testing.T) {
	for onDisk, want := range map[metadata.Flags][]string{
		metadata.PrimaryInd: {"bitmap", "log", "bitmap", "bitmap", "super"},
		0:                   {"bitmap", "bitmap", "bitmap", "super", "log"},
	} {
		s, d := newStore(t, onDisk, true)
		s.SetFlags(metadata.PrimaryInd)
		s.MarkFound(0, s.Bitmap().Bits())
		s.SyncBitmap(nil)
		s.SyncSuper(nil)
		started := false
		s.Hold(0, 4096, func() { started = true })
		expectWrites(t, d, want...)
		if !started {
			t.Error("the write of the application has not started")
		}
	}
}

// A full sync starts as soon as FULL_SYNC is on disk. The peer's writes would wait for the whole bitmap otherwise.
func TestFullSyncDoesNotWaitForTheBitmap(t *testing.T) {
	s, d := newStore(t, metadata.PrimaryInd, true)
	var flagged bool
	s.SetAll(func() {
		flagged = s.WrittenFlags().Has(metadata.FullSync)
		s.SyncSetBits(nil)
	})
	expectWrites(t, d, "super", "bitmap", "super", "bitmap", "bitmap", "super")
	if !flagged || s.WrittenFlags().Has(metadata.FullSync) {
		t.Errorf("FULL_SYNC on disk: %v at the start, flags %s at the end", flagged, s.WrittenFlags())
	}
}

// PRIMARY_IND is about to be removed, and comes back while the data is flushed for the bitmap. The bits count as written
// by then, so nothing else would ever write them.
func TestBitsAreWrittenThoughThePrimaryIsBack(t *testing.T) {
	s, d := newStore(t, metadata.PrimaryInd, true)
	s.MarkWrite(0, 1)
	s.SetFlags(0)
	s.SyncSuper(nil)
	if len(d.inFlight) != 1 || d.inFlight[0].writes != nil {
		t.Fatalf("the I/O is %v, want one flush", d.inFlight)
	}
	s.SetFlags(metadata.PrimaryInd)
	expectWrites(t, d, "bitmap", "super")
}

func TestWithoutALogAWriteWaitsForPrimaryInd(t *testing.T) {
	s, d := newStore(t, 0, false)
	s.SetFlags(metadata.PrimaryInd)
	started := 0
	s.Hold(0, 4096, func() { started++ })
	if started != 0 {
		t.Error("the write has started before PRIMARY_IND is on disk")
	}
	expectWrites(t, d, "super")
	s.Hold(1<<20, 4096, func() { started++ })
	if started != 2 || !s.WrittenFlags().Has(metadata.PrimaryInd|metadata.ALDisabled) {
		t.Errorf("%d writes have started with the flags %s; want 2, with PRIMARY_IND and AL_DISABLED", started, s.WrittenFlags())
	}
}

func TestLastSuperblockOfAFailedDiskKeepsTheLogInForce(t *testing.T) {
	s, d := newStore(t, metadata.PrimaryInd, true)
	s.SetFlags(0)
	d.failed = true
	s.WriteLastSuper()
	super, err := metadata.ParseSuperblock(d.inFlight[0].writes[0].Data)
	if err != nil || !super.Flags.Has(metadata.PrimaryInd) {
		t.Errorf("flags %s (%v), want PRIMARY_IND", super.Flags, err)
	}
}

// A write can set a bit behind the move's pass over the bitmap, and only the activity log covers it.
func TestMoveKeepsTheLogInForceAfterADemotion(t *testing.T) {
	s, d := newStore(t, metadata.PrimaryInd, true)
	to := s.Layout()
	to.Index, to.MdSizeSect = metadata.FlexExternal, 1<<20
	s.Move(to, 0, nil)
	s.SetFlags(0)
	d.finishAll()
	if got := s.WrittenFlags(); got != metadata.PrimaryInd || s.Layout() != to {
		t.Errorf("the flags after the move are %s, want only PRIMARY_IND", got)
	}
}
