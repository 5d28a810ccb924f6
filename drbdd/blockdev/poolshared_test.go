package blockdev

import (
	"testing"

	"golang.org/x/sys/unix"
)

func sharedPool(t *testing.T, blocks int) *Pool {
	t.Helper()
	p, err := NewSharedPool(blocks * MaxBuffer)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	return p
}

// A successor looks for the data of an unanswered write where it was first, even if the hanging disk has let go of it.
func TestStrandedWriteStaysInTheFile(t *testing.T) {
	for _, diskFirst := range []bool{true, false} {
		p := sharedPool(t, reserve)
		first := p.TryGet(MaxBuffer)
		r := &Request{Buf: first, Data: first.B}
		early := r.Strand()
		late := r.Buf.Release
		if !diskFirst {
			early, late = late, early
		}
		if early(); !first.owned {
			t.Errorf("disk first: %t: the memory is free while one of its users is left", diskFirst)
		}
		if late(); p.Free() != p.Size() {
			t.Errorf("disk first: %t: %d of %d bytes are free at the end", diskFirst, p.Free(), p.Size())
		}
	}
}

func TestSharedPoolStretchesAndShrinksItsFile(t *testing.T) {
	p := sharedPool(t, reserve)
	end := p.Stretch()
	var taken []*Buffer
	for b := p.TryGet(MaxBuffer); b != nil; b = p.TryGet(MaxBuffer) {
		taken = append(taken, b)
		b.B[0] = byte(len(taken))
		var got [1]byte
		if _, err := p.File().ReadAt(got[:], b.Offset()); err != nil || got[0] != b.B[0] {
			t.Errorf("the file has %d for buffer %d: %v", got[0], len(taken), err)
		}
	}
	if len(taken) != 2*reserve {
		t.Errorf("got %d buffers, want %d", len(taken), 2*reserve)
	}
	end()
	for _, b := range taken {
		b.Release()
	}
	p.shrink() // The first call only forgets the peak.
	p.shrink()
	var st unix.Stat_t
	if err := unix.Fstat(int(p.File().Fd()), &st); err != nil || st.Blocks*512 > reserve*MaxBuffer {
		t.Errorf("the idle pool occupies %d bytes: %v", st.Blocks*512, err)
	}
}
