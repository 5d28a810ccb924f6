package devnode

import (
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// TestModeDoesNotDependOnUdev: the kernel's node is root:root 0600 until udev has handled it. Ours is root:disk 0660 from the start.
func TestModeDoesNotDependOnUdev(t *testing.T) {
	group, err := user.LookupGroup("disk")
	if err != nil || os.Geteuid() != 0 {
		t.Skip("needs root and the group disk")
	}
	dir := t.TempDir()
	node, kernels, dev := filepath.Join(dir, "drbd0"), filepath.Join(dir, "ublkb0"), unix.Mkdev(reservedMajor, 1)
	if err := unix.Mknod(kernels, unix.S_IFBLK|0o600, int(dev)); err != nil {
		t.Fatal(err)
	}
	expect := func(step string, err error) {
		t.Helper()
		var st unix.Stat_t
		if err == nil {
			err = unix.Stat(node, &st)
		}
		if got, want := fmt.Sprintf("%d:%d %o", st.Uid, st.Gid, st.Mode&0o777), "0:"+group.Gid+" 660"; err != nil || got != want {
			t.Errorf("after %s: %s, %v; want %s", step, got, err, want)
		}
	}
	expect("Reserve", Reserve(node, t.Logf))
	expect("Make", Make(node, dev, kernels, t.Logf))
	Leave(node, dev)
	expect("Leave", nil)
}
