package metadata

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
)

// blocksOf maps each block of a set to whether it is protected.
func blocksOf(s *Differences) map[uint64]bool {
	m := map[uint64]bool{}
	for _, d := range s.Runs() {
		for b := d.First; b < d.End(); b++ {
			m[b] = d.Protected
		}
	}
	return m
}

func TestDifferencesAgreeWithAMap(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	var s Differences
	want := map[uint64]bool{}
	for range 5000 {
		first, n, op := r.Uint64N(100), r.Uint64N(8), r.IntN(4)
		had, protected := uint64(0), false
		for b := first; b < first+n; b++ {
			p, in := want[b]
			if protected = protected || p; in {
				had++
			}
			switch {
			case op < 2:
				want[b] = op == 0
			case op == 2:
				delete(want, b)
			case in:
				want[b] = false
			}
		}
		if s.Protects(first, n) != protected {
			t.Fatalf("Protects(%d, %d) is not %v in %v", first, n, protected, s.Runs())
		}
		switch op {
		case 2:
			if got := s.Remove(first, n); got != had {
				t.Fatalf("Remove(%d, %d) = %d, want %d", first, n, got, had)
			}
		case 3:
			s.Unprotect(first, n)
		default:
			s.Add(Difference{first, n, op == 0})
		}
		got := blocksOf(&s)
		for b := range uint64(110) {
			p, in := got[b]
			if wantP, wantIn := want[b]; p != wantP || in != wantIn {
				t.Fatalf("after operation %d on %d+%d block %d is wrong in %v", op, first, n, b, s.Runs())
			}
		}
	}
}

// A set that is too large for the memory limit or the record may grow, but never loses a block and never protects a new one.
func TestLargeDifferencesAreCovered(t *testing.T) {
	for _, c := range []struct{ runs, step uint64 }{{1900, 2}, {500, 1 << 27}, {3000, 2}, {2000, 1 << 27}, {3 * maxRuns, 3}} {
		var s Differences
		for i := range c.runs {
			s.Add(Difference{i * c.step, 1, true})
		}
		record, exact := s.Encode()
		read, err := ParseDifferences(record)
		if err != nil || len(record) > recordRoom || len(s.Runs()) > maxRuns || exact != (c.runs <= 1900) {
			t.Fatalf("%+v: %d runs, record of %d bytes, exact %v, %v", c, len(s.Runs()), len(record), exact, err)
		}
		for i := range c.runs {
			if len(read.Within(i*c.step, 1)) == 0 || read.Protects(i*c.step+1, c.step-1) || exact && !read.Protects(i*c.step, 1) {
				t.Fatalf("%+v: run %d is read as %v", c, i, read.Within(i*c.step, c.step))
			}
		}
	}
}

func TestDifferencesStayInThePadding(t *testing.T) {
	s := Superblock{Magic: MagicClean, LaSizeSect: 4711}
	plain := s.Append(nil)
	var d Differences
	d.Add(Difference{7, 2, true})
	d.Add(Difference{300, 1, false})
	s.Differences, _ = d.Encode()
	if s.Differences != "\x07\x05\xa3\x02\x02" {
		t.Errorf("the stored format changed: %q", s.Differences)
	}
	b := s.Append([]byte{1})[1:]
	if len(b) != SuperSize || !bytes.Equal(b[:recordOffset], plain[:recordOffset]) {
		t.Fatal("the record changes what DRBD reads")
	}
	if got, err := ParseSuperblock(b); err != nil || got != s {
		t.Errorf("read %+v, %v; want %+v", got, err, s)
	}
	b[recordOffset+recordHead]++
	if got, err := ParseSuperblock(b); err != nil || got.Differences != "" {
		t.Errorf("a torn record is read as %q, %v; want a valid super block without it", got.Differences, err)
	}
}

func FuzzParseDifferences(f *testing.F) {
	for _, seed := range []string{"", "\x07\x05\xa3\x02\x02", "\x07", "\x00\x00", "\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01\x02"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, record string) {
		s, err := ParseDifferences(record)
		again, exact := s.Encode()
		if err != nil || !exact {
			return
		}
		if read, err := ParseDifferences(again); err != nil || !slices.Equal(read.Runs(), s.Runs()) {
			t.Errorf("%v is read back as %v, %v", s.Runs(), read.Runs(), err)
		}
	})
}
