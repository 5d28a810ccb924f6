package copies

import (
	"reflect"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/mirror"
)

func FuzzField(f *testing.F) {
	f.Add("65 3b9aca00 66 1 5d21dba00 1 l0r0 a1r1")
	f.Add("1 7fffffffffffffff 1 7fffffffffffffff 7fffffffffffffff 0 u")
	f.Fuzz(func(t *testing.T, text string) {
		now := time.Unix(1, 0)
		New(now, 1, time.Second, nil).Receive(now, text)
		if first, ok := parseField(text); ok {
			if second, _ := parseField(first.String()); !reflect.DeepEqual(first, second) {
				t.Errorf("%q is read as %v, and then as %v", text, first, second)
			}
		}
	})
}

func TestClaimIsAnsweredOnlyFromDisk(t *testing.T) {
	now := time.Unix(1, 0)
	active, standby := New(now, 1, 0, nil), New(now, 2, 0, nil)
	settled := func(peerDisk string) bool {
		active.Observe(now, mirror.List{{Group: "a", Name: "r0", Connection: "Connected", Disk: "UpToDate", PeerDisk: peerDisk}})
		now = now.Add(time.Second)
		standby.Receive(now, active.Send(now, true, true))
		active.Receive(now, standby.Send(now, true, true))
		return active.Settled()
	}
	write := func(want arbiter.Record, ok bool) {
		t.Helper()
		if records, due := standby.NextWrite(now); !due || records["r0"] != want {
			t.Fatalf("the standby writes %v (%v), want %s", records, due, want)
		}
		standby.Written(now, ok)
	}
	if settled("Diskless") {
		t.Error("the standby has answered before the write")
	}
	if write(arbiter.Stale, true); !settled("Diskless") {
		t.Error("the standby has not answered after the write")
	}
	settled("UpToDate")
	if write(arbiter.Current, false); settled("Diskless") {
		t.Error("the standby has answered although a failed write may have left the record current")
	}
}
