package e2e

import (
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/tests/drbd/rig"
)

// storeOption is a snapshot-store line as an option of drbdd.
func storeOption(resource, path string) string {
	return "--snapshot-store='" + resource + " " + path + " 32M'"
}

func TestSnapshotsSurviveAMisspelledResource(t *testing.T) {
	p := newStorePair(t, rig.Options{})
	p.reexec(p.B, storeOption("r0", keptStore))
	p.inSync()
	sum := p.take(p.B, "kept")

	p.reexec(p.B, storeOption("ro", keptStore))
	p.reports(p.B, control.StoreOK, "drbdd.cf assigns the store "+keptStore+" to ro, but it belongs to r0")
	p.inSync()
	p.overwrite(p.A, 0, 2)

	p.Step("a switchover works, and a snapshot does not clear the problem")
	p.A.Do("drbdadm", "secondary", "r0")
	p.B.Expect(secondaries, soon)
	p.B.Do("drbdadm", "primary", "r0")
	p.overwrite(p.B, 2, 2)
	p.take(p.B, "later")
	p.reports(p.B, control.StoreOK, "belongs to r0")

	p.Step("only one of the two lines has the wrong name")
	p.reexec(p.B, storeOption("ro", keptStore), "--snapshot='r0 every=1h keep=2h'")
	p.reports(p.B, control.StoreOK, "belongs to r0")
	p.Wait(soon, "the schedule applies", func() bool { return p.B.Logged("snapshot scheduled-") > 0 })
	p.reexec(p.B, storeOption("r0", keptStore), "--snapshot='ro every=1h keep=2h'")
	p.reports(p.B, control.StoreOK, "snapshot ro has no store")
	p.reexec(p.A, storeOption("ro", keptStore), "--snapshot='r0 every=1h keep=2h'") // it has never had a store
	p.reports(p.A, control.StoreFailed, "snapshot r0 has no store")

	p.Step("the path is mistyped")
	p.reexec(p.B, storeOption("r0", keptStore+"p"))
	p.reports(p.B, control.StoreOK, "are in "+keptStore+", which stays in use")
	p.overwrite(p.B, 4, 1)

	p.Step("the line is corrected")
	p.reexec(p.B, storeOption("r0", keptStore))
	p.reports(p.B, control.StoreOK, "")
	p.holds(p.B, "kept", sum)
}

// TestSnapshotsSurviveTheNameOfAnotherResource has a resource r1 that comes up before r0.
func TestSnapshotsSurviveTheNameOfAnotherResource(t *testing.T) {
	const otherStore = keptStore + "1"
	p := newStorePair(t, rig.Options{Disks: withSpareDisk(8 * mib)})
	p.reexec(p.B, storeOption("r0", keptStore))
	p.inSync()
	sum := p.take(p.B, "kept")
	r0 := conf(storeNet, "")
	p.Must(p.B.SetConf(r0 + strings.NewReplacer("r0", "r1", "drbd0", "drbd1", "sda1", "sdb1", "7788", "7789").Replace(r0)))
	p.B.Do("drbdadm", "--", "--force", "create-md", "r1")
	for i, c := range []struct {
		name, statusOfR1 string
		options          []string
	}{
		{"r1 gets the store", "it holds the snapshots of resource r0", []string{storeOption("r1", keptStore)}},
		{"a later line replaces it", "snapshot-store:ok", []string{storeOption("r1", keptStore), storeOption("r1", otherStore)}},
		{"the names are swapped", "belongs to r1", []string{storeOption("r1", keptStore), storeOption("r0", otherStore)}},
	} {
		p.Step("%s", c.name)
		p.B.Do("drbdadm", "down", "all")
		p.reexec(p.B, c.options...)
		p.B.Do("sh", "-ec", "drbdadm up r1; drbdadm up r0")
		p.B.Fails(0, []string{c.statusOfR1}, "drbdadm", "status", "r1")
		p.reports(p.B, control.StoreOK, "belongs to r0")
		p.inSync()
		p.overwrite(p.A, i, 1)
		p.holds(p.B, "kept", sum)
	}
}
