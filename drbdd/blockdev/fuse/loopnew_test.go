package fuse

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/blocktest"
)

func queueFile(loop int, name string) string {
	return fmt.Sprintf("/sys/block/loop%d/queue/%s", loop, name)
}

func queueSetting(t *testing.T, loop int, name string) string {
	t.Helper()
	b, err := os.ReadFile(queueFile(loop, name))
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(b))
}

// spoiled are settings that outlive the detach of a loop device.
var spoiled = map[string]string{"write_cache": "write through", "discard_max_bytes": "4096", "max_sectors_kb": "4"}

func spoil(t *testing.T, loop int) {
	t.Helper()
	for name, value := range spoiled {
		if err := os.WriteFile(queueFile(loop, name), []byte(value), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func wantDefaults(t *testing.T, d *Device, m *blocktest.Mem) {
	t.Helper()
	for name, value := range spoiled {
		if queueSetting(t, d.st.Loop, name) == value {
			t.Errorf("%s of %s is still %q", name, d.Loop(), value)
		}
	}
	if depth, size := queueSetting(t, d.st.Loop, "nr_requests"), queueSetting(t, d.st.Loop, "max_sectors_kb"); depth != "32" || size != "128" {
		t.Errorf("a commit can wait behind %s requests of %s KiB", depth, size)
	}
	a := blocktest.Open(t, d.Device())
	defer a.Close()
	before := len(m.Log())
	if err := a.Sync(); err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(m.Log()[before:], func(r blocktest.Record) bool { return r.Op == blockdev.Flush }) {
		t.Error("fsync did not reach the backend")
	}
}

// TestQueueSettingsAreNotInherited changes the settings of one device, which then ends as with kill -9.
func TestQueueSettingsAreNotInherited(t *testing.T) {
	m := blocktest.NewMem(4 << 20)
	defer m.Close()
	first := attach(t, m, options(t))
	if first.st.Loop < firstOwnLoop {
		t.Fatalf("the device is %s, which was not created for it", first.Loop())
	}
	spoil(t, first.st.Loop)
	_ = first.s.close()
	_ = first.lp.f.Close()
	first.lp = nil
	wantDefaults(t, attach(t, m, options(t)), m)
}

// recycleLoop makes all devices of the test share one loop device, as on a host on which none can be created.
func recycleLoop(t *testing.T) {
	t.Helper()
	needDevices(t)
	const number = firstOwnLoop - 1 // losetup of other tests does not get this far
	ctl, err := os.OpenFile(loopControl, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = unix.IoctlSetInt(int(ctl.Fd()), unix.LOOP_CTL_REMOVE, number)
		_ = ctl.Close()
		createLoop = newLoop
	})
	_ = unix.IoctlSetInt(int(ctl.Fd()), unix.LOOP_CTL_ADD, number)
	createLoop = func(int) (*loop, error) { return openLoop(number) }
}

func TestRecycledLoopDeviceIsReset(t *testing.T) {
	recycleLoop(t)
	m := blocktest.NewMem(4 << 20)
	defer m.Close()
	first := attach(t, m, options(t))
	spoil(t, first.st.Loop)
	if err := first.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	wantDefaults(t, attach(t, m, options(t)), m)
}

func TestKernelSplitsDiscards(t *testing.T) {
	m := blocktest.NewMem(4 << 20)
	defer m.Close()
	m.SetInfo(func(i *blockdev.Info) { i.MaxRange = 2 << 20 })
	if got := queueSetting(t, attach(t, m, options(t)).st.Loop, "discard_max_bytes"); got != "2097152" {
		t.Errorf("discard_max_bytes is %s, want 2 MiB", got)
	}
}
