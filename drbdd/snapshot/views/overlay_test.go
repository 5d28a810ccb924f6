package views

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"testing"

	"go.uber.org/goleak"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/export"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func randomBytes(seed byte, n int) []byte {
	b := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(b)
	return b
}

func testOverlay(t *testing.T, base []byte, failed func(error)) *overlay {
	t.Helper()
	dir := t.TempDir()
	s, err := newScratch(dir, minScratch)
	if err != nil {
		t.Fatal(err)
	}
	if names, _ := os.ReadDir(dir); len(names) > 0 {
		t.Errorf("a crash would leave %v behind", names)
	}
	o := newOverlay(bytes.NewReader(base), int64(len(base)), 512, s, failed)
	t.Cleanup(func() {
		o.close()
		_ = s.file.Close()
	})
	return o
}

func do(o *overlay, op blockdev.Op, off int, data []byte) error {
	done := make(chan error, 1)
	r := &blockdev.Request{Op: op, Off: int64(off), Len: int64(len(data)), Done: func(_ *blockdev.Request, err error) { done <- err }}
	if op.HasData() {
		r.Data = data
	}
	r.Start()
	o.Submit(r)
	return <-done
}

// Each writer has its own sectors, but shares chunks with its neighbours. The device ends inside a chunk.
func TestOverlayAgainstModel(t *testing.T) {
	const writers, sectors = 15, 45
	base := randomBytes(0, writers*sectors*512)
	model := bytes.Clone(base)
	o := testOverlay(t, base, func(err error) { t.Error(err) })
	var wg sync.WaitGroup
	for w := range writers {
		wg.Go(func() {
			rnd := rand.New(rand.NewPCG(uint64(w), 1))
			for i := range 100 {
				first := rnd.IntN(sectors)
				off, data := (w*sectors+first)*512, randomBytes(byte(i), (1+rnd.IntN(sectors-first))*512)
				op := []blockdev.Op{blockdev.Read, blockdev.Write, blockdev.WriteZeroes}[rnd.IntN(3)]
				err, want := do(o, op, off, data), model[off:][:len(data)]
				switch {
				case err != nil, op == blockdev.Read && !bytes.Equal(data, want):
					t.Errorf("writer %d, step %d: %s at %d has a wrong result (%v)", w, i, op, off, err)
					return
				case op == blockdev.Write:
					copy(want, data)
				case op == blockdev.WriteZeroes:
					clear(want)
				}
			}
		})
	}
	wg.Wait()
}

func TestFullScratchKeepsItsData(t *testing.T) {
	var reported error
	o := testOverlay(t, make([]byte, 2*minScratch), func(err error) { reported = err })
	data, got := randomBytes(1, minScratch), make([]byte, minScratch)
	if err := do(o, blockdev.Write, 0, data); err != nil {
		t.Fatal(err)
	}
	if err := do(o, blockdev.Write, minScratch, data[:512]); !errors.Is(err, blockdev.ErrIO) || !errors.Is(reported, errScratchFull) {
		t.Errorf("a write beyond the limit returned %v and reported %v", err, reported)
	}
	if err := errors.Join(do(o, blockdev.Write, 0, data[:512]), do(o, blockdev.Read, 0, got)); err != nil || !bytes.Equal(got, data) {
		t.Errorf("the chunks that were written before are not usable (%v)", err)
	}
}

func TestAllocationLooksBeyondTheSample(t *testing.T) {
	disk := make([]byte, 4*holeSize+512)
	disk[3*holeSize-1] = 1
	got, err := allocation(bytes.NewReader(disk)).Extents(512, 4*holeSize, false)
	want := []export.Extent{{Len: 2*holeSize - 512, Flags: 3}, {Len: holeSize}, {Len: holeSize + 512, Flags: 3}}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}

func FuzzParseScratch(f *testing.F) {
	for _, s := range []string{"1M", "256g", "257G", "0M", "-1G", "9223372036854775807G", "4096"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		if n, err := ParseScratch(s); err == nil && (n < minScratch || n > maxScratch) {
			t.Errorf("%q was read as %d", s, n)
		}
	})
}
