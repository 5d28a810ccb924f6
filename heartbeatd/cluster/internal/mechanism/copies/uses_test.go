package copies

import (
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/mirror"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

func disconnectedStandby(now time.Time, records model.CopyRecords) (*Uses, *Used) {
	u := NewUses(records)
	u.Observe(now, mirror.List{{Name: "r0", Group: "g", Connection: "WFConnection", Disk: "UpToDate", PeerDisk: "DUnknown"}})
	return u, u.Mirrors[0]
}

func TestStandbyOfHeartbeatJudgesItself(t *testing.T) {
	start := time.Unix(1000, 0)
	for name, c := range map[string]struct {
		lastHeard time.Duration
		stale     bool
	}{"the peer has died with its link": {time.Second, false}, "the peer has continued alone": {10 * time.Second, true}} {
		u, m := disconnectedStandby(start, nil)
		m.Judge(Surroundings{Now: start, Deadtime: 10 * time.Second, HeldByOriginal: start})
		outdate := m.Judge(Surroundings{Now: start.Add(time.Minute), Deadtime: 10 * time.Second, HeldByOriginal: start.Add(c.lastHeard)})
		records, _ := u.NextWrite(start)
		if _, restarted := disconnectedStandby(start, records); outdate != c.stale || m.Barred() != c.stale || restarted.Barred() != c.stale {
			t.Errorf("%s: outdated %v, barred %v, after a restart %v", name, outdate, m.Barred(), restarted.Barred())
		}
	}
}

func TestClientDuringTheStopDoesNotSaveTheLoser(t *testing.T) {
	now := time.Unix(1000, 0)
	u, m := disconnectedStandby(now, model.CopyRecords{"r0": arbiter.WroteAlone})
	u.Receive("1 20r0")
	m.GiveWay()
	m.ClientArrived(now)
	m.Grow(Surroundings{Now: now})
	if !m.Barred() {
		t.Errorf("the copy is not barred: %+v", m)
	}
}

func TestAStopInThePartitionKeepsTheClients(t *testing.T) {
	now := time.Unix(1000, 0)
	u, m := disconnectedStandby(now, model.CopyRecords{"r0": arbiter.WroteAlone})
	m.ClientArrived(now)
	m.Grow(Surroundings{Now: now, Keepalive: time.Second})
	if u.Receive("1 21r0"); m.Barred() {
		t.Errorf("a peer that got its clients after the partition has won: %+v", m)
	}
}

func FuzzUseField(f *testing.F) {
	f.Add("1 31r0 10r1")
	f.Add("2 31r0")
	f.Fuzz(func(t *testing.T, text string) {
		u := NewUses(nil)
		u.Receive(text)
		for _, m := range u.Mirrors {
			if m.Peer.Use > arbiter.Served || !u.PeerReports || len(u.Mirrors) > maxMirrors {
				t.Fatalf("%q gives %+v of %d mirrors", text, m, len(u.Mirrors))
			}
		}
	})
}
