package ublk

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/blocktest"
)

func TestUsers(t *testing.T) {
	needDevices(t)
	m := blocktest.NewMem(4 << 20)
	defer m.Close()
	d := attachReal(t, m, options(t))
	blocktest.TestUsers(t, d, d.Kernel())
}

// TestCloseNeedsNoBackend: a device goes while its backend completes nothing.
func TestCloseNeedsNoBackend(t *testing.T) {
	needDevices(t)
	m := blocktest.NewMem(4 << 20)
	defer m.Close()
	d := attachReal(t, m, options(t))
	m.Hold()
	defer m.ReleaseHeld(nil)
	if err := d.Close(t.Context()); err != nil {
		t.Errorf("close: %v", err)
	}
}

// TestUnseenOpener: a descriptor in a socket's queue is in no process, like that of a user inside the kernel.
func TestUnseenOpener(t *testing.T) {
	needDevices(t)
	m := blocktest.NewMem(4 << 20)
	defer m.Close()
	d := attachReal(t, m, options(t))
	flags := os.O_RDONLY
	if !SeesOpeners() {
		flags |= os.O_EXCL // an older driver reports no others
	}
	f, err := os.OpenFile(d.Device(), flags, 0)
	if err != nil {
		t.Fatal(err)
	}
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err == nil {
		err = unix.Sendmsg(pair[0], []byte{0}, unix.UnixRights(int(f.Fd())), nil, 0)
	}
	if err = errors.Join(err, f.Close()); err != nil {
		t.Fatal(err)
	}
	var busy *blockdev.BusyError
	if err := d.Close(t.Context()); !errors.As(err, &busy) {
		t.Errorf("close of an open device: got %v, want a BusyError", err)
	}
	_, _ = unix.Close(pair[0]), unix.Close(pair[1])
	if err := d.Close(t.Context()); err != nil {
		t.Errorf("close of a free device: %v", err)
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

// syncDevice makes a thread of the server wait for another device.
func syncDevice(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

func awaitOrphan(t *testing.T, device string) {
	t.Helper()
	for i := 0; !slices.Contains(Orphans(), filepath.Base(device)); i++ {
		if i == 600 {
			t.Fatalf("%s is not among the devices without a server: %q", device, Orphans())
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// TestGiveUpByKernelName: I/O that waits for a dead server fails, although its run-dir is unknown.
func TestGiveUpByKernelName(t *testing.T) {
	needDevices(t)
	d := startDaemon(t, "drbd900", newImage(t, 4<<20), "hanging")
	node := filepath.Join(base, "drbd900.node")
	if err := GiveUp(deviceNumber(d.device), base, base); err == nil || !strings.Contains(err.Error(), "served by another process") {
		t.Errorf("giving up a served device: %v", err)
	}
	a := blocktest.Open(t, node)
	defer a.Close()
	synced := make(chan error, 1)
	go func() { synced <- a.Sync() }()
	_, _ = d.out.ReadString('\n')
	d.kill()
	awaitOrphan(t, d.device)
	if err := GiveUp(deviceNumber(d.device), base, base); err != nil {
		t.Fatal(err)
	}
	if err := <-synced; err == nil {
		t.Error("the flush that waited has succeeded")
	}
	if _, err := os.Open(node); !errors.Is(err, unix.ENXIO) {
		t.Errorf("open of its node: %v, want no such device", err)
	}
}

// TestGiveUpZombie: the killed server cannot end, because one of its threads waits for a hanging disk.
func TestGiveUpZombie(t *testing.T) {
	needDevices(t)
	m := blocktest.NewMem(4 << 20)
	defer m.Close()
	disk := attachReal(t, m, options(t))
	d := startDaemon(t, "zombie", newImage(t, 4<<20), "fast")
	m.Hold()
	_, _ = io.WriteString(d.in, disk.Kernel()+"\n")
	m.WaitHeld(1)
	_ = d.cmd.Process.Kill()
	defer d.kill()
	defer m.ReleaseHeld(nil)
	awaitOrphan(t, d.device)
	opt := Options{File: filepath.Join(base, "zombie"), Node: filepath.Join(base, "zombie.node")}
	if err := Forget(opt); err != nil || Left(opt.File) {
		t.Errorf("the device is still there: %v", err)
	}
}

// TestForgetUnused: the driver has the last word on a device that a predecessor left.
func TestForgetUnused(t *testing.T) {
	for _, c := range []struct {
		features uint64
		asks     uint32
		did      []string
	}{
		{needed | featSafeStop, cmdTryStop, []string{"try to stop", "stop", "delete"}},
		{needed, cmdClaim, []string{"claim", "stop", "stop", "delete"}},
	} {
		opt, f := fakeOptions(t), newFake()
		f.flags = c.features
		f.devs[0] = &info{state: quiesced, mark: markOf(opt.File)}
		f.fails[c.asks] = []error{unix.EBUSY}
		var busy *blockdev.BusyError
		if err := forgetUnused(t.Context(), f, opt); !errors.As(err, &busy) || !left(f, opt.File) {
			t.Errorf("an open device: %v after %q", err, f.did)
		}
		f.did = nil
		if err := forgetUnused(t.Context(), f, opt); err != nil || !slices.Equal(f.did, c.did) {
			t.Errorf("an unused device: %v after %q, want %q", err, f.did, c.did)
		}
	}
}

func TestOldDriverIsNamed(t *testing.T) {
	for _, errno := range []error{unix.ENODEV, unix.EOPNOTSUPP, unix.EINVAL} {
		f := newFake()
		f.fails[cmdFeatures] = []error{errno}
		if _, err := features(f); !errors.Is(err, errOld) {
			t.Errorf("the driver answers %v: got %v", errno, err)
		}
	}
}
