package replica

import (
	"testing"

	"example.org/classicha.git/drbdd/metadata"
)

// A disk fails after the demotion, before its marks are written. Its last super block leaves the activity log in force.
func TestFailedDiskKeepsItsActivityLog(t *testing.T) {
	r := New(Config{Name: "r0"}, 1)
	b := testDisk(newVolume(r, 0, 0), metadata.Superblock{Flags: metadata.PrimaryInd | metadata.Consistent}, nil)
	b.meta.SetFlags(0)
	b.v.dsk = b
	b.v.discardDisk(b)
	r.Step(r.sched.Now(), Tick{})
	if len(r.metas) != 1 || !b.meta.Flags().Has(metadata.PrimaryInd) {
		t.Errorf("%d super blocks are written, flags %s; want one with PRIMARY_IND", len(r.metas), b.meta.Flags())
	}
}
