package modeldisk

import (
	"bytes"
	"crypto/rand"
	"slices"
	"testing"

	"golang.org/x/sys/unix"
)

func newStore(t *testing.T, o Options) *store {
	t.Helper()
	d, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	mem, err := unix.Mmap(int(d.Memory.Fd()), 0, int(o.memorySize()), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED|unix.MAP_NORESERVE)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = unix.Munmap(mem), d.Memory.Close() })
	return &store{o, mem}
}

func (s *store) read(off, n int64) []byte { return slices.Concat(s.pieces(off, n)) }

func noise(n int) []byte {
	p := make([]byte, n)
	_, _ = rand.Read(p)
	return p
}

func TestZeroClearsOnlyItsRange(t *testing.T) {
	for _, r := range [][2]int64{{block, block}, {512, 1024}, {block, 512}, {block, 0}} {
		s, want := newStore(t, Options{Size: 4 * block}), noise(4*block)
		s.write(0, want)
		s.zero(r[0], r[1])
		clear(want[r[0]:][:r[1]])
		if !bytes.Equal(s.read(0, 4*block), want) {
			t.Errorf("wrong content after zeroing %d bytes at %d", r[1], r[0])
		}
	}
}

func TestFoldedDiskKeepsItsTail(t *testing.T) {
	s, data := newStore(t, Options{Size: 1 << 30, Fold: true}), noise(2*block)
	off := s.Folded() - block
	s.write(off, data)
	if !bytes.Equal(s.read(off, 2*block), data) {
		t.Error("a write across the start of the tail is not read back")
	}
	other := noise(2 * block)
	s.write(off%foldSize, other)
	s.zero(0, block)
	if want := slices.Concat(other[:block], data[block:]); !bytes.Equal(s.read(off, 2*block), want) {
		t.Error("the last folded block must share its storage, and the first block of the tail must not")
	}
}

func TestDigest(t *testing.T) {
	a, b := noise(block), noise(block)
	type write struct {
		off  int64
		data []byte
	}
	digest := func(writes ...write) uint64 {
		s := newStore(t, Options{Size: 1 << 30, Fold: true})
		for _, w := range writes {
			s.write(w.off, w.data)
		}
		return native.Uint64(s.mem[s.Size:])
	}
	want := digest(write{0, a}, write{block, b})
	for name, c := range map[string]struct {
		writes []write
		equal  bool
	}{
		"another order":            {[]write{{block, b}, {0, a}}, true},
		"one request":              {[]write{{0, slices.Concat(a, b)}}, true},
		"a write to the tail":      {[]write{{0, a}, {block, b}, {1<<30 - block, a}}, true},
		"a lost write":             {[]write{{0, a}}, false},
		"exchanged blocks":         {[]write{{0, b}, {block, a}}, false},
		"a block of the same fold": {[]write{{foldSize, a}, {block, b}}, false},
	} {
		if equal := digest(c.writes...) == want; equal != c.equal {
			t.Errorf("%s: the digest is equal: %v, want %v", name, equal, c.equal)
		}
	}
}
