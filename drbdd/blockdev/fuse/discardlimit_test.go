package fuse

import (
	"errors"
	"os"
	"os/exec"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/blocktest"
)

// A refusal must not reach the kernel while the limit changes. The test inherits a change that never began,
// so that a failure of this test cannot hang the host's kernel.
func TestNoRefusalDuringLimitChange(t *testing.T) {
	m := blocktest.NewMem(8 << 20)
	defer m.Close()
	m.FailWith(func(r *blockdev.Request) error {
		if r.Flags&blockdev.Fast != 0 {
			return blockdev.ErrUnsupported
		}
		return nil
	})
	d := attach(t, m, options(t))
	writeCached(t, d.Device())
	if err := errors.Join(d.WriteBack(t.Context()), makeFile(changeMarker(d.st.File))); err != nil {
		t.Fatal(err)
	}
	d.inheritLimitChange()
	punch := func(n int64) error { return punchFile(t, d, n) }
	if err := punch(4 << 20); !errors.Is(err, unix.EIO) || m.Bytes()[0] == 0 {
		t.Fatalf("a large hole: got %v, want EIO and the old data", err)
	}
	if err := punch(4096); err != nil || m.Bytes()[0] != 0 {
		t.Fatalf("a small hole: got %v, want zeroes", err)
	}
	if got := shrinkRange(t, d, m, 4<<20); got != "4194304" {
		t.Errorf("discard_max_bytes is %s after an inherited change, want 4 MiB", got)
	}
	if got := shrinkRange(t, d, m, 2<<20); got != "2097152" {
		t.Errorf("discard_max_bytes is %s, want 2 MiB", got)
	}
	if err := punch(4096); !errors.Is(err, unix.EOPNOTSUPP) {
		t.Errorf("a hole after the change: got %v, want a refusal", err)
	}
	if got := shrinkRange(t, d, m, 1<<20); got != "2097152" {
		t.Errorf("discard_max_bytes has changed to %s after a refusal", got)
	}
}

// punchFile returns the answer that the loop driver would get.
func punchFile(t *testing.T, d *Device, n int64) error {
	t.Helper()
	fd, err := unix.Open(d.st.File, unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Close(fd) }()
	return unix.Fallocate(fd, fallocKeepSize|fallocPunchHole, 0, n)
}

// shrinkRange sets the backend's MaxRange, and returns the resulting limit of the loop device.
func shrinkRange(t *testing.T, d *Device, m *blocktest.Mem, n int64) string {
	t.Helper()
	m.SetInfo(func(i *blockdev.Info) { i.MaxRange = n })
	if err := d.Resize(); err != nil {
		t.Fatal(err)
	}
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(time.Millisecond) {
		if _, err := os.Stat(changeMarker(d.st.File)); err != nil {
			return queueSetting(t, d.st.Loop, "discard_max_bytes")
		}
	}
	t.Fatal("the change of the limit does not end")
	return ""
}

func TestResizeDoesNotWaitForDiscard(t *testing.T) {
	m := blocktest.NewMem(8 << 20)
	defer m.Close()
	d := attach(t, m, options(t))
	m.Hold()
	punch := exec.Command("fallocate", "--punch-hole", "--length=2M", d.Device())
	if err := punch.Start(); err != nil {
		t.Fatal(err)
	}
	m.WaitHeld(1)
	rescue := time.AfterFunc(10*time.Second, func() { m.ReleaseHeld(nil) })
	m.SetInfo(func(i *blockdev.Info) { i.MaxRange = 2 << 20 })
	if err := d.Resize(); !rescue.Stop() || err != nil {
		t.Errorf("Resize has waited for the discard, or has failed: %v", err)
	}
	m.ReleaseHeld(nil)
	if err, got := punch.Wait(), shrinkRange(t, d, m, 2<<20); err != nil || got != "2097152" {
		t.Errorf("the discard ended with %v, and discard_max_bytes is %s; want success and 2 MiB", err, got)
	}
}
