package e2e

import (
	"os"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/blockdev/disk/disktest"
	"example.org/classicha.git/tests/drbd/rig"
)

// A disk that could not write its super block is still known to be outdated after a power cut.
func TestFailedDiskIsOutdatedAfterAPowerCut(t *testing.T) {
	need(t)
	t.Parallel()
	for i, name := range []string{"Primary", "Secondary"} {
		t.Run(name, func(t *testing.T) {
			r := synced(t, rig.Options{Conf: conf("", ""), Disks: crashDisks(16 * mib)})
			n := []*rig.Node{r.A, r.B}[i]
			disk := n.Disks["sda1"].(*rig.CrashDisk)
			disk.SetFaults(disktest.Faults{Read: 1, Write: 1, Flush: 1})
			put(r.A, 0, "alone")
			r.A.Power()
			r.B.Power()
			disk.SetFaults(disktest.Faults{})
			n.Restore()
			n.Start()
			n.Do("drbdadm", "up", "r0")
			n.Expect("WFConnection Secondary/Unknown Outdated/DUnknown", soon)
			n.Do("drbdadm", "primary", "--force", "r0")
		})
	}
}

func TestHungDiskIsEvictedAndReadmitted(t *testing.T) {
	need(t)
	t.Parallel()
	r := synced(t, rig.Options{Conf: conf("", ""), Disks: crashDisks(16 * mib), Settings: []string{"evict-after 4"}})
	disk := r.A.Disks["sda1"].(*rig.CrashDisk)
	disk.Stall(true)
	r.A.Do("timeout", "60", "dd", "if=/dev/urandom", "of=/dev/drbd0", "bs=4k", "count=1", "oflag=direct", "conv=fsync", "status=none")
	r.Wait(soon, "the status names the disk", func() bool {
		return strings.Contains(r.A.Do("drbdadm", "status", "r0"), `evicted:"the disk sda1 hangs`)
	})
	disk.Stall(false)
	r.A.Expect(primary, syncLimit)
	r.Equal("sda1", r.A.DeviceSize(0))
}

// A new daemon cannot attach the disk, so it does not know the disk's generation.
func TestDiskFailsWhileNoDaemonRuns(t *testing.T) {
	need(t)
	t.Parallel()
	start := func(t *testing.T) (*rig.Rig, *rig.CrashDisk) {
		t.Helper()
		r := synced(t, rig.Options{Conf: conf("connect-int 1;", ""), Disks: crashDisks(16 * mib), Settings: []string{"evict-after 4"}})
		disk := r.B.Disks["sda1"].(*rig.CrashDisk)
		r.B.Kill()
		disk.SetFaults(disktest.Faults{Read: 1, Write: 1, Flush: 1})
		r.B.Start()
		r.A.Expect("Connected Primary/Secondary UpToDate/Diskless", soon)
		put(r.A, 0, "alone")
		return r, disk
	}
	t.Run("it is readmitted", func(t *testing.T) {
		r, disk := start(t)
		disk.SetFaults(disktest.Faults{})
		r.A.Expect(primary, syncLimit)
		r.Equal("sda1", r.A.DeviceSize(0))
	})
	t.Run("it is outdated after a power cut", func(t *testing.T) {
		r, disk := start(t)
		r.Wait(soon, "the failure is recorded", func() bool {
			_, err := os.Stat(r.B.Path("/var/lib/drbd/drbd-minor-0.failed"))
			return err == nil
		})
		r.A.Power()
		r.B.Power()
		disk.SetFaults(disktest.Faults{})
		r.B.Restore()
		r.B.Start()
		r.B.Do("drbdadm", "up", "r0")
		r.B.Expect("WFConnection Secondary/Unknown Outdated/DUnknown", soon)
	})
}
