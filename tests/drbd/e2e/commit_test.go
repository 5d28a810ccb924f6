package e2e

import (
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
)

// An application that flushes after each write gets FUA for its writes, and its flushes no longer reach the disks.
// Nothing may be left in the cache of either disk when it ends.
func TestCommitsAreStableOnBothDisks(t *testing.T) {
	need(t, "fio")
	t.Parallel()
	r := synced(t, rig.Options{Disks: crashDisks(48 * mib)})
	r.A.Do("fio", "--name=commits", "--filename=/dev/drbd0", "--direct=1", "--rw=randwrite", "--bs=4k", "--size=1m",
		"--fdatasync=1", "--end_fsync=1", "--verify=crc32c", "--verify_state_save=0")
	for _, n := range []*rig.Node{r.A, r.B} {
		if blocks := n.Disks["sda1"].(*rig.CrashDisk).Unstable(); blocks > 0 {
			t.Errorf("%s has %d blocks only in its disk's cache", n.Name(), blocks)
		}
	}
	r.Equal("sda1", r.A.DeviceSize(0))
}
