package blocktest

import (
	"errors"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
)

// WriteFUA writes data that has to be stable on return. The kernel sends it with FUA, or followed by a flush.
func (d *BlockDevice) WriteFUA(p []byte, off int64) error {
	b := Aligned(len(p))
	copy(b, p)
	_, err := unix.Pwritev2(int(d.File.Fd()), [][]byte{b}, off, unix.RWF_DSYNC)
	return err
}

// testStable checks that a flush and a FUA write complete only after the backend. The backend fails exactly the
// request that makes the data stable, and a front end that answered earlier could not report that error.
func testStable(t *testing.T, m *Mem, d Device) {
	calls := map[string]func() error{"flush": func() error {
		mustWrite(t, d, pattern(11, 4096), 0)
		return d.Sync()
	}}
	if w, ok := d.(interface{ WriteFUA([]byte, int64) error }); ok {
		calls["FUA write"] = func() error { return w.WriteFUA(pattern(12, 4096), 0) }
	}
	for name, call := range calls {
		m.FailWith(func(r *blockdev.Request) error {
			if r.Op == blockdev.Flush || r.Flags&blockdev.FUA != 0 {
				return syscall.EIO
			}
			return nil
		})
		if err := call(); !errors.Is(err, syscall.EIO) {
			t.Errorf("a %s that the backend fails: got %v, want EIO", name, err)
		}
		m.FailWith(nil)
		if err := call(); err != nil {
			t.Errorf("the next %s: %v", name, err)
		}
	}
}
