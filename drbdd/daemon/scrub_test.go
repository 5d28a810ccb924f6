package daemon

import (
	"testing"
	"time"

	"example.org/classicha.git/drbdd/replica"
)

func TestScrubOverdue(t *testing.T) {
	const month = 30 * 24 * time.Hour
	now := time.Unix(2e9, 0).UTC()
	ago := func(days int) time.Time { return now.AddDate(0, 0, -days) }
	for s, want := range map[replica.ScrubView]bool{
		{Since: ago(99), Finished: ago(99)}:                                           false,
		{Every: month, Since: ago(32), Finished: ago(31)}:                             false,
		{Every: month, Since: ago(38)}:                                                true,
		{Every: month, Since: ago(8), Finished: ago(38)}:                              true,
		{Every: month, Since: ago(8), Finished: ago(38), Running: true}:               false,
		{Every: month, Since: ago(8), Finished: ago(38), Running: true, Blocked: "x"}: true,
		{Every: month, Since: ago(31), Running: true}:                                 true,
	} {
		if scrubOverdue(s, now) != want {
			t.Errorf("%+v: want %v", s, want)
		}
	}
}

// A write that reached the disk after the known chunks were saved would later look like bit rot.
func TestNoWriteFollowsTheSavedChecksums(t *testing.T) {
	s, disk := testServer(t), image(t, 4<<20)
	resourceWithMinor(t, s, "r0", 0)
	v := s.minor(0)
	s.restoreDisk(v, savedVolume{Lower: disk, Meta: disk, Index: "internal"})
	v.r.loop.call(func(*replica.Resource) { v.disk.sums.Known.Add(0) })
	s.saveChecksums()
	v.r.loop.call(func(*replica.Resource) {
		if v.r.act(replica.Disk{Op: replica.Zero, Size: 4096}); v.disk.calls != nil {
			t.Error("the write was started")
		}
		v.disk.sums.final = false // The cleanup detaches the disk.
	})
}
