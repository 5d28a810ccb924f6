package fuse

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/blocktest"
	"example.org/classicha.git/tests/kit/testkit"
)

var cached = bytes.Repeat([]byte("in cache"), 512)

// writeCached leaves one dirty page in the page cache of a device.
func writeCached(t *testing.T, node string) {
	t.Helper()
	f, err := os.OpenFile(node, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	_, err = f.Write(cached)
	if err = errors.Join(err, f.Close()); err != nil {
		t.Fatal(err)
	}
}

// closeFree closes a device that the test does not use. The losetup of another test opens it for a moment.
func closeFree(ctx context.Context, d *Device) (err error) {
	for range 20 {
		var busy *blockdev.BusyError
		if err = d.Close(ctx); !errors.As(err, &busy) {
			break
		}
	}
	return err
}

func TestCloseWhateverTheBackendDoes(t *testing.T) {
	failing := func(m *blocktest.Mem) { m.FailWith(func(*blockdev.Request) error { return syscall.EIO }) }
	for _, c := range []struct {
		name    string
		backend func(*blocktest.Mem)
		flow    Flow
		dirty   bool
		refusal error
		lost    bool
	}{
		{"it works", func(*blocktest.Mem) {}, Flowing, true, nil, false},
		{"it fails", failing, Flowing, false, nil, false},
		{"it fails cached writes", failing, Flowing, true, nil, true},
		{"it hangs", (*blocktest.Mem).Hold, Flowing, false, nil, false},
		{"it hangs with cached writes", (*blocktest.Mem).Hold, Flowing, true, context.DeadlineExceeded, false},
		{"it is paused", (*blocktest.Mem).Hold, Paused, false, nil, false},
		{"it is paused with cached writes", (*blocktest.Mem).Hold, Paused, true, ErrPaused, false},
		{"it is frozen with cached writes", (*blocktest.Mem).Hold, Frozen, true, nil, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := blocktest.NewMem(4 << 20)
			defer m.Close()
			var logged atomic.Bool
			opt := options(t)
			opt.Flow = func() Flow { return c.flow }
			opt.Abandon = func() { failing(m); m.ReleaseHeld(nil) }
			opt.Log = func(format string, _ ...any) { logged.CompareAndSwap(false, format == lostWrites) }
			d := attach(t, m, opt)
			if c.dirty {
				writeCached(t, d.Device())
			}
			c.backend(m)
			limit := time.Minute
			if errors.Is(c.refusal, context.DeadlineExceeded) {
				limit = 300 * time.Millisecond
			}
			ctx, cancel := context.WithTimeout(t.Context(), limit)
			defer cancel()
			if err := closeFree(ctx, d); !errors.Is(err, c.refusal) {
				t.Fatalf("close: got %v, want %v", err, c.refusal)
			}
			if c.refusal != nil {
				m.ReleaseHeld(nil)
				blocktest.Open(t, d.Device()).Close() // the device is still there
				if err := closeFree(t.Context(), d); err != nil {
					t.Fatalf("close after the backend has resumed: %v", err)
				}
			}
			if logged.Load() != c.lost {
				t.Errorf("lost writes logged: %v, want %v", logged.Load(), c.lost)
			}
			if c.dirty && !c.lost && !bytes.HasPrefix(m.Bytes(), cached) {
				t.Error("the cached write did not reach the backend")
			}
		})
	}
}

// TestAttachNeedsNoBackend: the kernel flushes the file of a new loop device, which must not wait for suspended I/O.
func TestAttachNeedsNoBackend(t *testing.T) {
	m := blocktest.NewMem(4 << 20)
	defer m.Close()
	attach(t, m, options(t))
	for _, r := range m.Log() {
		if r.Op != blockdev.Read { // udev may read
			t.Errorf("the backend got %s", r.Describe())
		}
	}
}

// hanging completes nothing but reads, and reports each request that it keeps.
type hanging struct{ blockdev.Backend }

func (h hanging) Submit(r *blockdev.Request) {
	if r.Op == blockdev.Read {
		h.Backend.Submit(r)
		return
	}
	fmt.Println("hangs")
}

// TestKilledDuringClose: the server ends while its writeback hangs, and the successor writes the data.
func TestKilledDuringClose(t *testing.T) {
	needDevices(t)
	image, socket := newImage(t, 4<<20), filepath.Join(base, "keeper-closing")
	t.Setenv("FUSE_TEST_HANG", "1")
	d := startDaemon(t, "closing", image, socket)
	writeCached(t, filepath.Join(base, "closing.node"))
	_, _ = io.WriteString(d.in, "close\n")
	if line, err := d.out.ReadString('\n'); line != "hangs\n" {
		t.Fatalf("the server says %q, %v", line, err)
	}
	ended := make(chan struct{})
	go func() { d.kill(); close(ended) }()
	select {
	case <-ended:
	case <-time.After(time.Minute):
		t.Fatal("kill -9 does not end the server")
	}
	t.Setenv("FUSE_TEST_HANG", "")
	d = startDaemon(t, "closing", image, socket)
	if s := d.end("close"); s != "" {
		t.Errorf("close by the successor: %s", s)
	}
	if b, err := os.ReadFile(image); err != nil || !bytes.HasPrefix(b, cached) {
		t.Errorf("the cached write is not on the disk: %v", err)
	}
	waitKeeper(t, d.pid)
}

func TestUsers(t *testing.T) {
	m := blocktest.NewMem(4 << 20)
	defer m.Close()
	d := attach(t, m, options(t))
	blocktest.TestUsers(t, d, d.Loop())
}

// TestPartitionsOfARecycledDevice: partitions neither come with a recycled loop device nor stay on it.
func TestPartitionsOfARecycledDevice(t *testing.T) {
	recycleLoop(t)
	m := blocktest.NewMem(4 << 20)
	defer m.Close()
	first := attach(t, m, options(t))
	testkit.AddPartition(t, first.Loop(), 2, 4096, 2048)
	_ = first.s.close() // as after kill -9
	_ = first.lp.f.Close()
	first.lp = nil
	d := attach(t, m, options(t))
	if _, err := os.Stat("/sys/class/block/" + strings.TrimPrefix(d.Loop(), "/dev/") + "p2"); err == nil {
		t.Error("the partition of the earlier device leads into this one")
	}
	blocktest.TestUsers(t, d, d.Loop())
}
