package blockdev

import (
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/tests/kit/testkit"
)

// present counts the pages of a pool that have memory.
func (p *Pool) present(t *testing.T) (pages int) {
	t.Helper()
	vec := make([]byte, len(p.state))
	if _, _, errno := unix.Syscall(unix.SYS_MINCORE, uintptr(unsafe.Pointer(&p.mem[0])), uintptr(len(p.mem)), uintptr(unsafe.Pointer(&vec[0]))); errno != 0 {
		t.Fatal(errno)
	}
	for _, v := range vec {
		pages += int(v & 1)
	}
	return pages
}

// A pool has little memory until more is needed, and gives it back when it is not.
func TestPoolGrowsAndShrinks(t *testing.T) {
	p, err := NewPool(16 << 20)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	few := reserve << maxOrder
	if n := p.present(t); n != few {
		t.Errorf("%d pages at first, want %d", n, few)
	}
	var all []*Buffer
	for range 16 {
		b, err := p.Get(t.Context(), MaxBuffer)
		if err != nil {
			t.Fatal(err)
		}
		b.B[0], b.B[MaxBuffer-1] = 1, 1
		all = append(all, b)
	}
	if n := p.present(t); n != 16<<maxOrder {
		t.Errorf("%d pages in use", n)
	}
	for _, b := range all[1:] {
		b.Release()
	}
	idle := func() {
		t.Helper()
		testkit.Eventually(t, "the extent is idle", func() bool {
			p.mu.Lock()
			defer p.mu.Unlock()
			return !p.extent.busy
		})
	}
	idle()
	p.shrink() // all of it was needed since the last look
	if n := p.present(t); n != 16<<maxOrder {
		t.Errorf("%d pages after the first look", n)
	}
	p.shrink()
	if n := p.present(t); n != few {
		t.Errorf("%d pages when one buffer is in use, want %d", n, few)
	}
	if all[0].B[0] != 1 {
		t.Error("the buffer in use has lost its content")
	}
	all[0].Release()
	if p.Free() != p.Size() {
		t.Errorf("%d bytes are missing", p.Size()-p.Free())
	}
	b, err := p.Get(t.Context(), MaxBuffer)
	if err != nil {
		t.Fatal(err)
	}
	b.Release()
}

func TestShrinkReleasesWhatAHugePageHasFilled(t *testing.T) {
	p, err := NewPool(16 << 20)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	used := p.TryGet(MaxBuffer)
	defer used.Release()
	used.B[0] = 7
	if err := populate(p.block(p.extent.cold[0])); err != nil {
		t.Fatal(err)
	}
	p.shrink()
	if n := p.present(t); n != reserve<<maxOrder || used.B[0] != 7 || len(p.extent.cold) != 16-reserve {
		t.Errorf("%d pages are present, %d blocks are cold, and the buffer in use has %d", n, len(p.extent.cold), used.B[0])
	}
}
