package modeldisk

import (
	"bytes"
	"errors"
	"os"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// TestServedFile checks only a lower bound for the time, which holds under any load.
func TestServedFile(t *testing.T) {
	if unix.Access("/dev/fuse", unix.W_OK) != nil || os.Geteuid() != 0 {
		t.Skip("root and /dev/fuse are needed")
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	model := Model{Latency: 10 * time.Millisecond, Ops: 100, Bandwidth: 1e9, Flush: 30 * time.Millisecond}
	d, err := New(Options{Model: model, Size: 8 << 20})
	must(err)
	f, err := d.Open(t.TempDir())
	must(err)
	t.Cleanup(func() {
		if err := errors.Join(f.Close(), d.Wait(), d.Memory.Close()); err != nil {
			t.Errorf("the server did not end with its file: %v", err)
		}
	})

	data, start := noise(3*block), time.Now()
	_, err = f.WriteAt(data, block)
	must(errors.Join(err, f.Sync()))
	if took, least := time.Since(start), 50*time.Millisecond; took < least {
		t.Errorf("a write and a flush took %v, want at least %v", took, least)
	}
	must(unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, 2*block, block))
	clear(data[block : 2*block])
	for name, file := range map[string]*os.File{"served file": f, "memory": d.Memory} {
		got := make([]byte, len(data))
		if _, err := file.ReadAt(got, block); err != nil || !bytes.Equal(got, data) {
			t.Errorf("the %s does not hold what was written (%v)", name, err)
		}
	}
	if _, err := f.WriteAt(data, d.Size); !errors.Is(err, unix.EIO) {
		t.Errorf("a write after the end returned %v, want EIO", err)
	}
}
