package bringup

import (
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/internal/admin/storage"
)

// The metadata gets a larger activity log if the default one cannot cover the smaller of the two disks.
func TestMetadataIsSizedForTheDisk(t *testing.T) {
	const large = "--al-stripes=1 --al-stripe-size-kB=512 create-md"
	job := storage.Job{Disk: "/dev/sdb"}
	for _, c := range []struct {
		here, there int64
		want        string
	}{
		{1 << 30, 1 << 30, "create-md"},
		{6433 << 22, 6433 << 22, "create-md"},
		{6433<<22 + 512, 6433<<22 + 512, large},
		{100 << 30, 20 << 30, "create-md"},
		{100 << 30, 8 << 40, large},
	} {
		s := &storage.State{Job: &job, Facts: []storage.Facts{{Disk: storage.Disk{Size: c.here}}, {Disk: storage.Disk{Size: c.there}}}}
		got := local(t, job)(`drbdd() { :; }; drbdadm() { case $1 in sh-ll-dev) echo "$disk" ;; sh-dev) echo "$device" ;; *) echo "$@" ;; esac; }
` + createMetadataScript(s))
		if want := "-- --force " + c.want + " r0\n"; got != want {
			t.Errorf("disks of %d and %d bytes: drbdadm %q, want %q", c.here, c.there, got, want)
		}
		line := "drbdadm create-md r0"
		if c.want == large {
			line = "drbdadm -- " + large + " r0"
		}
		manual := ManualSteps(&job, true, s.MirrorSize())
		if !slices.ContainsFunc(manual, func(m Command) bool { return m.Everywhere && strings.Contains(m.Line, line) }) {
			t.Errorf("disks of %d and %d bytes: the manual steps lack %q: %v", c.here, c.there, line, manual)
		}
	}
}
