package daemon

import (
	"os"
	"testing"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/wire"
	"example.org/classicha.git/internal/testkit"
)

func TestFailureRecordOutdatesOnlyItsDiskAndGeneration(t *testing.T) {
	s, path := testServer(t), image(t, 4<<20)
	resourceWithMinor(t, s, "r0", 0)
	v, attach := s.minor(0), control.Request{Cmd: "attach", Args: []string{path, path, "internal"}}
	s.succeed(t, attach)
	for _, c := range []struct {
		device, offset uint64
		want           wire.DiskState
	}{{1, 0, wire.Outdated}, {1, 2, wire.UpToDate}, {2, 0, wire.UpToDate}} {
		testkit.Eventually(t, "the record is removed", func() bool {
			_, err := os.Stat(v.failureFile().Path)
			return err != nil
		})
		s.succeed(t, control.Request{Cmd: "primary", Options: map[string]string{"force": "yes"}})
		s.succeed(t, control.Request{Cmd: "secondary"})
		record := failureRecord{DeviceUUID: c.device, Outdated: []uint64{v.r.describe().View.Volumes[0].UUIDs.Current&^1 + c.offset}}
		s.succeed(t, control.Request{Cmd: "detach"})
		if err := record.save(v.failureFile()); err != nil {
			t.Fatal(err)
		}
		s.succeed(t, attach)
		if got := v.r.describe().View.Volumes[0].Disk; got != c.want {
			t.Errorf("%+v: the disk is %s", c, got)
		}
	}
}
