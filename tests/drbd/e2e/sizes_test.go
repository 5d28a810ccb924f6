package e2e

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
)

// grow makes the disks of machines larger.
func grow(r *rig.Rig, size int64, nodes ...*rig.Node) {
	r.Helper()
	for _, n := range nodes {
		r.Must(n.Disks["sda1"].(*rig.FileDisk).Grow(size))
	}
}

// TestAssumeClean: new storage that is declared to be equal is not synced, and nobody waits for that.
func TestAssumeClean(t *testing.T) {
	need(t)
	t.Parallel()
	r := synced(t, rig.Options{})
	grow(r, 96*mib, r.A, r.B)
	r.A.Do("drbdadm", "--", "--assume-clean", "resize", "r0")
	r.Wait(soon, "both know the new size", func() bool { return r.A.DeviceSize(0) > 95*mib && r.B.DeviceSize(0) == r.A.DeviceSize(0) })
	r.A.Do("drbdadm", "wait-sync", "r0")
	r.A.Expect(primary, soon)
	r.B.Expect(secondary, soon)
	for _, n := range []*rig.Node{r.A, r.B} {
		if n.LoggedInTheEnd("Began resync") > 0 {
			t.Errorf("%s began a resync", n.Name())
		}
	}
	r.Equal("sda1", r.A.DeviceSize(0))
}

// generation is the identifier of the data on a machine.
func generation(n *rig.Node) string {
	gi, _, _ := strings.Cut(n.Do("drbdadm", "get-gi", "r0"), ":")
	return gi
}

// TestGrowAgain: after a resize the disks grow once more, and nobody has typed resize when both
// machines start anew. Each finds its metadata, that which typed the resize and that which
// followed it; what the file system wrote at the old place does not matter.
func TestGrowAgain(t *testing.T) {
	need(t)
	t.Parallel()
	r := synced(t, rig.Options{})
	grow(r, 96*mib, r.A, r.B)
	r.A.Do("drbdadm", "resize", "r0")
	r.Wait(soon, "the device grows", func() bool { return r.A.DeviceSize(0) > 95*mib })
	r.A.Expect(primary, syncLimit)
	for _, n := range []*rig.Node{r.A, r.B} {
		if got := n.Do("cat", "/var/lib/drbd/drbd-minor-0.lkbd"); !strings.HasPrefix(got, fmt.Sprintf("%d\t/dev/sda1\n", 96*mib)) {
			t.Errorf("%s remembers %q", n.Name(), got)
		}
		old := make([]byte, 4096)
		if _, err := n.Disks["sda1"].ReadAt(old, 64*mib-4096); err != nil || !bytes.Equal(old, make([]byte, 4096)) {
			t.Errorf("%s: the old super block is still there: %v", n.Name(), err)
		}
	}
	size := r.A.DeviceSize(0)
	r.B.Do("drbdadm", "down", "r0")
	r.A.Expect(alone, soon)
	r.A.Do("dd", "if=/dev/urandom", "of=/dev/drbd0", "bs=1M", "seek=60", "count=8", "oflag=direct", "status=none")
	r.A.Do("drbdadm", "secondary", "r0")
	newest := generation(r.A)
	grow(r, 128*mib, r.A, r.B)
	r.A.Do("drbdadm", "down", "r0")
	r.A.Do("drbdadm", "up", "r0")
	if got := generation(r.A); got != newest {
		t.Errorf("serv-a has generation %s, before %s", got, newest)
	}
	r.B.Do("drbdadm", "up", "r0")
	r.A.Expect(secondaries, syncLimit)
	if got := generation(r.B); got != newest {
		t.Errorf("serv-b has generation %s, serv-a %s", got, newest)
	}
	if got := r.A.DeviceSize(0); got < size {
		t.Errorf("the device has %d bytes, before %d", got, size)
	}
	r.Wait(syncLimit, "nothing is out of sync", func() bool { return r.A.Volume(0).OOS == 0 && r.B.Volume(0).OOS == 0 })
	r.Equal("sda1", r.A.DeviceSize(0))
}

// mixedSectors makes disks with sectors of 512 bytes on serv-a and of 4096 on serv-b.
func mixedSectors(machine int, dir string) (map[string]rig.Disk, error) {
	d, err := rig.NewFileDisk(dir+"/sda1", 64*mib)
	if err == nil && machine == 1 {
		d.Sector = 4096
	}
	return map[string]rig.Disk{"sda1": d}, err
}

// TestSectors: the disks have sectors of different sizes. The device gets the larger ones, and whoever
// makes it Primary is told why.
func TestSectors(t *testing.T) {
	need(t)
	t.Parallel()
	r := fresh(t, rig.Options{Disks: mixedSectors})
	r.A.Do("drbdsetup", "new-current-uuid", "0", "--clear-bitmap")
	r.A.Expect(secondaries, soon)
	if out := r.A.Do("drbdadm", "primary", "r0"); !strings.Contains(out, "4096-byte sectors to match the peer's disk") {
		t.Errorf("drbdadm primary says %q", out)
	}
	if got := strings.TrimSpace(r.A.Do("blockdev", "--getss", "/dev/drbd0")); got != "4096" {
		t.Errorf("the device has sectors of %s bytes", got)
	}
	if r.A.LoggedInTheEnd("logical block sizes do not match (me:512, peer:4096)") == 0 || r.B.LoggedInTheEnd("logical block sizes do not match (me:4096, peer:512)") == 0 {
		t.Error("the log does not tell that the sectors differ")
	}
	r.A.Do("dd", "if=/dev/urandom", "of=/dev/drbd0", "bs=4k", "count=100", "oflag=direct", "status=none")
	r.A.Expect(primary, soon)
	r.A.Kill()
	r.A.Start()
	r.A.Expect(primary, syncLimit)
	if n := r.A.LoggedInTheEnd("but the device is open with"); n != 0 {
		t.Errorf("the next drbdd takes the sectors of the device for smaller than they are")
	}
	r.Equal("sda1", r.A.DeviceSize(0))
}

// TestSectorsOfAnOpenDevice: the device is in use with sectors of 512 bytes when a peer with larger
// ones comes. Small writes reach both disks.
func TestSectorsOfAnOpenDevice(t *testing.T) {
	need(t)
	t.Parallel()
	r := fresh(t, rig.Options{Disks: mixedSectors})
	r.A.Do("drbdsetup", "new-current-uuid", "0", "--clear-bitmap")
	r.A.Expect(secondaries, soon)
	r.B.Do("drbdadm", "down", "r0")
	r.A.Do("drbdadm", "down", "r0")
	r.A.Do("drbdadm", "up", "r0")
	r.A.Do("drbdadm", "primary", "r0")
	if got := strings.TrimSpace(r.A.Do("blockdev", "--getss", "/dev/drbd0")); got != "512" {
		t.Fatalf("alone the device has sectors of %s bytes", got)
	}
	r.B.Do("drbdadm", "up", "r0")
	r.A.Expect(primary, syncLimit)
	for _, seek := range []string{"1", "8", "13", "1001"} {
		r.A.Do("dd", "if=/dev/urandom", "of=/dev/drbd0", "bs=1k", "count=5", "seek="+seek, "oflag=direct", "status=none")
	}
	r.A.Expect(primary, soon)
	if r.A.LoggedInTheEnd("the peer's disk has 4096-byte sectors, but the device is open with 512") != 1 {
		t.Error("the log does not tell that small requests are completed")
	}
	r.Equal("sda1", r.A.DeviceSize(0))
}

// TestGrowOffline: disks that are in sync, but not where nothing was yet, grow while nobody uses them. What
// the device gains is synced when the machines meet.
func TestGrowOffline(t *testing.T) {
	need(t)
	t.Parallel()
	r := synced(t, rig.Options{})
	r.A.Do("drbdadm", "secondary", "r0")
	for _, n := range []*rig.Node{r.A, r.B} {
		n.Do("drbdadm", "down", "r0")
	}
	grow(r, 96*mib, r.A, r.B)
	junk := bytes.Repeat([]byte("junk"), mib/4)
	if _, err := r.B.Disks["sda1"].WriteAt(junk, 80*mib); err != nil {
		t.Fatal(err)
	}
	for _, n := range []*rig.Node{r.A, r.B} {
		n.Do("drbdadm", "up", "r0")
	}
	r.A.Expect(secondaries, syncLimit)
	r.Wait(soon, "the device grows", func() bool { return r.A.DeviceSize(0) > 95*mib })
	r.Wait(syncLimit, "nothing is out of sync", func() bool { return r.A.State(0) == secondaries && r.A.Volume(0).OOS == 0 && r.B.Volume(0).OOS == 0 })
	r.Equal("sda1", r.A.DeviceSize(0))
}

// TestShrink: the device is made smaller, then the disks, which cuts their metadata off; the next resize
// writes it anew. Later the disks get their old size again.
func TestShrink(t *testing.T) {
	need(t)
	t.Parallel()
	r := synced(t, rig.Options{})
	r.A.Do("dd", "if=/dev/urandom", "of=/dev/drbd0", "bs=1M", "count=30", "oflag=direct", "status=none")
	shrink := []string{"drbdadm", "--", "--size=32M", "resize", "r0"}
	r.A.Do(shrink...)
	r.Wait(soon, "both devices are smaller", func() bool { return r.A.DeviceSize(0) == 32*mib && r.B.DeviceSize(0) == 32*mib })
	grow(r, 48*mib, r.A, r.B)
	r.A.Do(shrink...)
	r.Wait(soon, "both remember the new place", func() bool {
		want := fmt.Sprintf("%d\t/dev/sda1\n", 48*mib)
		return strings.HasPrefix(r.A.Do("cat", "/var/lib/drbd/drbd-minor-0.lkbd"), want) && strings.HasPrefix(r.B.Do("cat", "/var/lib/drbd/drbd-minor-0.lkbd"), want)
	})
	r.A.Expect(primary, soon)
	r.A.Do("drbdadm", "secondary", "r0")
	for _, n := range []*rig.Node{r.A, r.B} {
		n.Do("drbdadm", "down", "r0")
	}
	grow(r, 64*mib, r.A, r.B)
	for _, n := range []*rig.Node{r.A, r.B} {
		n.Do("drbdadm", "up", "r0")
	}
	r.Wait(syncLimit, "nothing is out of sync", func() bool {
		return r.A.State(0) == secondaries && r.B.State(0) == secondaries && r.A.Volume(0).OOS+r.B.Volume(0).OOS == 0
	})
	r.Equal("sda1", r.A.DeviceSize(0))
}

// TestMetadataDeviceGrows: the device is as large as its metadata can describe; once the metadata has more room, so
// has the device.
func TestMetadataDeviceGrows(t *testing.T) {
	need(t)
	t.Parallel()
	r := synced(t, rig.Options{
		Conf: strings.Replace(conf("", ""), "meta-disk internal", "flexible-meta-disk /dev/sdb1", 1),
		Disks: func(_ int, dir string) (map[string]rig.Disk, error) {
			data, err := rig.NewFileDisk(dir+"/sda1", 64*mib)
			if err != nil {
				return nil, err
			}
			meta, err := rig.NewFileDisk(dir+"/sdb1", mib)
			return map[string]rig.Disk{"sda1": data, "sdb1": meta}, err
		},
	})
	resize := func(want int64) {
		t.Helper()
		r.A.Do("drbdadm", "--", "--assume-clean", "resize", "r0")
		r.Wait(soon, "both devices have the new size", func() bool { return r.A.DeviceSize(0) == want && r.B.DeviceSize(0) == want })
	}
	const disk = 48 << 30 // takes no room
	grow(r, disk, r.A, r.B)
	// A bit for 4 KiB; the super block and the activity log take 36 KiB of the 1024.
	resize((1024 - 36) << 10 * 8 * 4096)
	for _, n := range []*rig.Node{r.A, r.B} {
		r.Must(n.Disks["sdb1"].(*rig.FileDisk).Grow(2 * mib))
	}
	resize(disk)
	r.A.Do("drbdadm", "secondary", "r0")
	for _, n := range []*rig.Node{r.A, r.B} {
		n.Do("drbdadm", "down", "r0")
		n.Do("drbdadm", "up", "r0")
	}
	r.A.Expect(secondaries, syncLimit)
	if a, b := r.A.DeviceSize(0), r.B.DeviceSize(0); a != disk || b != disk {
		t.Errorf("after a start the devices have %d and %d bytes, want %d", a, b, int64(disk))
	}
}
