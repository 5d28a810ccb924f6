package ublk

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/blocktest"
	"example.org/classicha.git/drbdd/blockdev/uring"
)

var serial atomic.Int32

func options(t testing.TB) Options {
	ring, err := uring.Start(uring.Options{})
	if err != nil {
		t.Skip(err)
	}
	t.Cleanup(ring.Stop) // hangs while a tag is with the kernel
	name := fmt.Sprintf("drbd%d", serial.Add(1))
	return Options{Name: name, File: filepath.Join(base, name), Node: filepath.Join(base, name+".node"), Ring: ring, Log: t.Logf}
}

func attachReal(t testing.TB, b blockdev.Backend, opt Options) *Device {
	t.Helper()
	d, err := Attach(b, opt)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { abort(t, d) })
	return d
}

func abort(t testing.TB, d *Device) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	if err := d.Abort(ctx); err != nil {
		t.Errorf("abort: %v", err)
	}
}

func TestFrontEnd(t *testing.T) {
	needDevices(t)
	blocktest.TestFrontEnd(t, func(t *testing.T, b blockdev.Backend) blocktest.Opened {
		d := attachReal(t, b, options(t))
		return blocktest.Opened{FrontEnd: d, Open: func(t *testing.T) (blocktest.Device, func()) {
			a := blocktest.Open(t, d.Device())
			return a, a.Close
		}}
	})
}

func queueSetting(t *testing.T, d *Device, name string) string {
	t.Helper()
	b, err := os.ReadFile("/sys/block/" + filepath.Base(d.Kernel()) + "/queue/" + name)
	if err != nil {
		t.Error(err)
	}
	return strings.TrimSpace(string(b))
}

func TestSectorsAndReadOnly(t *testing.T) {
	needDevices(t)
	for _, size := range []int{512, 4096} {
		m := blocktest.NewMem(4 << 20)
		defer m.Close()
		m.SetInfo(func(i *blockdev.Info) { i.BlockSize, i.ReadOnly = size, size == 4096 })
		d := attachReal(t, m, options(t))
		for name, want := range map[string]string{"logical_block_size": fmt.Sprint(size), "physical_block_size": "4096", "write_cache": "write back", "fua": "1"} {
			if got := queueSetting(t, d, name); got != want {
				t.Errorf("%s of sectors of %d: %s, want %s", name, size, got, want)
			}
		}
		f, err := os.Open(d.Device())
		if err != nil {
			t.Fatal(err)
		}
		if n, err := unix.IoctlGetInt(int(f.Fd()), unix.BLKROGET); err != nil || (n == 1) != (size == 4096) {
			t.Errorf("read-only flag: %d, %v", n, err)
		}
		_ = f.Close()
	}
}

// TestFUA: a write that has to be stable at once reaches the backend as one, without a flush of everything.
func TestFUA(t *testing.T) {
	needDevices(t)
	m := blocktest.NewMem(4 << 20)
	defer m.Close()
	d := attachReal(t, m, options(t))
	f, err := os.OpenFile(d.Device(), os.O_RDWR|unix.O_DIRECT|unix.O_DSYNC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	b, err := unix.Mmap(-1, 0, 4096, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Munmap(b) }()
	if _, err := f.WriteAt(b, 8192); err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(m.Log(), func(r blocktest.Record) bool {
		return r.Op == blockdev.Write && r.Off == 8192 && r.Flags&blockdev.FUA != 0
	}) {
		t.Errorf("no write with FUA: %+v", m.Log())
	}
}

// TestNoPartitions: what looks like a partition table is data, as on a DRBD device.
func TestNoPartitions(t *testing.T) {
	needDevices(t)
	m := blocktest.NewMem(8 << 20)
	defer m.Close()
	c, err := blocktest.NewClient(m, 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close(t.Context()) }()
	table := make([]byte, 512)
	copy(table[446:], []byte{0, 0, 0, 0, 0x83, 0, 0, 0, 0, 8, 0, 0, 0, 16, 0, 0}) // one, from sector 2048
	table[510], table[511] = 0x55, 0xaa
	if _, err := c.WriteAt(table, 0); err != nil {
		t.Fatal(err)
	}
	d := attachReal(t, m, options(t))
	f, err := os.Open(d.Device())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	_ = unix.IoctlSetInt(int(f.Fd()), unix.BLKRRPART, 0) // udev asks for it
	if parts, _ := filepath.Glob("/sys/block/" + filepath.Base(d.Kernel()) + "/" + filepath.Base(d.Kernel()) + "p*"); len(parts) != 0 {
		t.Errorf("partitions: %v", parts)
	}
}

// TestRemovedBySomebody: the device goes while it is served. Whoever has it open gets errors, we are told, and
// the next one works.
func TestRemovedBySomebody(t *testing.T) {
	needDevices(t)
	m := blocktest.NewMem(4 << 20)
	defer m.Close()
	opt := options(t)
	lost := make(chan struct{})
	opt.Lost = func() { close(lost) }
	d := attachReal(t, m, opt)
	a := blocktest.Open(t, d.Device())
	defer a.Close()
	if err := errors.Join(stop(kernel{}, d.dev), remove(kernel{}, d.dev)); err != nil {
		t.Fatal(err)
	}
	select {
	case <-lost:
	case <-time.After(20 * time.Second):
		t.Fatal("nobody was told")
	}
	if _, err := a.ReadAt(make([]byte, 4096), 0); err == nil {
		t.Error("a read of the removed device succeeded")
	}
	abort(t, d)
	next := attachReal(t, m, opt)
	b := blocktest.Open(t, next.Device())
	if _, err := b.ReadAt(make([]byte, 4096), 0); err != nil {
		t.Errorf("read of the next device: %v", err)
	}
	b.Close()
}

// TestMounted: the mount is named, and the device stays as it is.
func TestMounted(t *testing.T) {
	needDevices(t)
	if _, err := exec.LookPath("mkfs.ext4"); err != nil {
		t.Skip("mkfs.ext4 is not installed")
	}
	m := blocktest.NewMem(16 << 20)
	defer m.Close()
	d := attachReal(t, m, options(t))
	if out, err := exec.Command("mkfs.ext4", "-q", "-F", d.Device()).CombinedOutput(); err != nil {
		t.Fatalf("mkfs.ext4: %v %s", err, out)
	}
	dir := t.TempDir()
	if err := unix.Mount(d.Device(), dir, "ext4", 0, ""); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Unmount(dir, unix.MNT_DETACH) }()
	var busy *blockdev.BusyError
	if err := d.Close(t.Context()); !errors.As(err, &busy) || len(busy.Holders) != 1 || busy.Holders[0].What != "mounted on "+dir {
		t.Errorf("close of a mounted device: %v", err)
	}
	// The kernel alone knows it, too.
	if err := d.stopUnused(t.Context()); !errors.Is(err, unix.EBUSY) {
		t.Errorf("claim of a mounted device: %v", err)
	}
	if err := os.WriteFile(filepath.Join(dir, "file"), []byte("content"), 0o600); err != nil {
		t.Error(err)
	}
	if err := unix.Unmount(dir, 0); err != nil {
		t.Fatal(err)
	}
	if err := d.Close(t.Context()); err != nil {
		t.Errorf("close of a free device: %v", err)
	}
	if _, err := os.OpenFile(d.Device(), os.O_WRONLY|os.O_CREATE, 0o600); !errors.Is(err, unix.ENXIO) {
		t.Errorf("open after close: %v, want no such device", err)
	}
}

// TestDepth fills the queue with large requests.
func TestDepth(t *testing.T) {
	needDevices(t)
	const size, readers = maxIO, depth
	m := blocktest.NewMem(readers * size)
	defer m.Close()
	d := attachReal(t, m, options(t))
	m.Hold()
	var wg sync.WaitGroup
	for i := range readers {
		wg.Go(func() {
			a := blocktest.Open(t, d.Device())
			defer a.Close()
			if _, err := a.ReadAt(make([]byte, size), int64(i)*size); err != nil {
				t.Errorf("read %d: %v", i, err)
			}
		})
	}
	m.WaitHeld(readers)
	m.ReleaseHeld(func(rs []*blockdev.Request) { slices.Reverse(rs) })
	wg.Wait()
}
