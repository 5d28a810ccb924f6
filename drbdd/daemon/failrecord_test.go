package daemon

import (
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
	"example.org/classicha.git/internal/durable"
	"example.org/classicha.git/tests/kit/testkit"
)

func TestFailureRecordOutdatesOnlyItsDiskAndGeneration(t *testing.T) {
	s, path := testServer(t), image(t, 4<<20)
	resourceWithMinor(t, s, "r0", 0)
	v, attach := s.minor(0), control.Request{Cmd: "attach", Args: []string{path, path, "internal"}}
	s.succeed(t, attach)
	for _, c := range []struct {
		device, offset uint64
		want           wire.DiskState
	}{{1, 0, wire.Outdated}, {1, 2, wire.UpToDate}, {0, 0, wire.Outdated}, {0, 2, wire.UpToDate}, {2, 0, wire.UpToDate}} {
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

func TestRecordOfAnUnknownDiskKeepsEarlierGenerations(t *testing.T) {
	file := durable.File{Path: filepath.Join(t.TempDir(), "new", "failed"), Mode: 0o644}
	for _, ids := range [][]uint64{{10, 20}, {30, 20}} {
		if err := (failureRecord{DeviceUUID: 1, Outdated: ids}).addTo(file); err != nil {
			t.Fatal(err)
		}
	}
	want := failureRecord{Outdated: []uint64{10, 20, 30}}
	if got, err := loadFailureRecord(file); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v and %v, want %+v", got, err, want)
	}
}

func FuzzParseFailureRecord(f *testing.F) {
	for _, seed := range []string{`{"device_uuid":1,"outdated":[4660,18446744073709551614]}`, `{"outdated":[-1]}`, `{"outd`, "{}", "null", ""} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		record, err := parseFailureRecord(data)
		if err != nil {
			return
		}
		text, err := json.Marshal(record)
		if err != nil || len(record.Outdated) == 0 {
			t.Fatalf("accepted %+v, which drbdd would not write: %v", record, err)
		}
		if again, err := parseFailureRecord(text); !reflect.DeepEqual(again, record) {
			t.Errorf("%+v is read back as %+v: %v", record, again, err)
		}
	})
}

func TestOldFailureRecordDoesNotOutdateADiskThatWasComparedSince(t *testing.T) {
	s := testServer(t)
	resourceWithMinor(t, s, "r0", 0)
	v := s.minor(0)
	if err := (failureRecord{Outdated: []uint64{10}, Counter: 5}).save(v.failureFile()); err != nil {
		t.Fatal(err)
	}
	for counter, want := range map[uint64]bool{0: true, 5: true, 6: false} {
		var at replica.Attach
		at.Super.UUIDs.Current, at.Super.Confirmations.Own.Counter = 10, counter
		if err := v.readFailure(&at); err != nil || at.Outdated != want {
			t.Errorf("a disk with the counter %d is outdated: got %v and %v, want %v", counter, at.Outdated, err, want)
		}
	}
}
