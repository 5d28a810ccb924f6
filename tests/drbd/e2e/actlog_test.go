package e2e

import (
	"strings"
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
)

// enlargeLog is the procedure of THE ACTIVITY LOG in drbdmeta(8).
func enlargeLog(r *rig.Rig, n *rig.Node) {
	r.Helper()
	r.Must(n.SetConf(conf("", "al-extents 65534;")))
	n.Do("drbdadm", "down", "r0")
	grow(r, 68*mib, n)
	n.Do("sh", "-ec", `drbdadm apply-al r0
drbdadm dump-md r0 >/run/r0.md
drbdmeta --force -s 1 -z 512 0 v08 /dev/sda1 internal restore-md /run/r0.md`)
}

// The activity log of a mirror in service is enlarged on one node after the other. The file system stays intact, and
// only what was written meanwhile is resynced.
func TestEnlargeActivityLog(t *testing.T) {
	need(t, "mkfs.ext4", "e2fsck")
	t.Parallel()
	r := synced(t, rig.Options{})
	r.A.Do("mkfs.ext4", "-q", "-E", "nodiscard", "/dev/drbd0")
	for _, turn := range [][2]*rig.Node{{r.B, r.A}, {r.A, r.B}} {
		standby, active := turn[0], turn[1]
		enlargeLog(r, standby)
		active.Do("tune2fs", "-L", active.Name(), "/dev/drbd0")
		standby.Do("drbdadm", "up", "r0")
		standby.Expect(secondary, syncLimit)
		active.Expect(primary, syncLimit)
		active.Do("drbdadm", "secondary", "r0")
		standby.Expect(secondaries, syncLimit)
		standby.Do("drbdadm", "primary", "r0")
	}
	r.A.Expect(primary, syncLimit)
	r.A.Do("e2fsck", "-fn", "/dev/drbd0")
	r.Equal("sda1", r.A.DeviceSize(0))
	for _, n := range []*rig.Node{r.A, r.B} {
		if kib := n.Volume(0).Counters.RecvKiB; kib > 8<<10 {
			t.Errorf("%s has received %d KiB, want only the changes and the added storage", n.Name(), kib)
		}
	}
	for _, n := range []*rig.Node{r.A, r.B} {
		n.Do("drbdadm", "down", "r0")
		n.Do("drbdadm", "apply-al", "r0")
		if dump := n.Do("drbdadm", "dump-md", "r0"); !strings.Contains(dump, "al-stripe-size-4k 128;") || !strings.Contains(dump, "al-extents 65534;") {
			t.Errorf("%s does not use the large log:\n%s", n.Name(), dump)
		}
	}
}

// The options with which hb_init creates the metadata of a large disk reach drbdmeta.
func TestCreateLargeActivityLog(t *testing.T) {
	need(t)
	t.Parallel()
	r := rig.New(t, rig.Options{Disks: rig.FileDisks(64 * mib), Conf: conf("", "al-extents 65534;")})
	r.A.Do("drbdadm", "--", "--force", "--al-stripes=1", "--al-stripe-size-kB=512", "create-md", "r0")
	if dump := r.A.Do("drbdadm", "dump-md", "r0"); !strings.Contains(dump, "al-stripe-size-4k 128;") {
		t.Errorf("the metadata has no room for a large log:\n%s", dump)
	}
}
