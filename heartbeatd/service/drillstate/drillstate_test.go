package drillstate

import (
	"os"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
)

func TestNightlySchedule(t *testing.T) {
	v := &cluster.View{Node: "b", Stable: true, Nodes: []cluster.NodeView{{Name: "a", Status: "active"}},
		Groups: []cluster.GroupView{{Key: "db", Owner: "a", State: "running"}}}
	tracker := &Tracker{Drill: config.Drill{DrillLine: config.DrillLine{At: &config.TimeOfDay{Hour: 3, Minute: 30}, Timeout: time.Minute}}}
	var last Result
	at := func(day, hour, minute int, wantDue bool, wantTrouble string) time.Time {
		t.Helper()
		now := time.Date(2026, 1, day, hour, minute, 0, 0, time.FixedZone("local", 7200))
		tracker.Observe(now, v, Inputs{}, last, nil)
		var texts []string
		for _, trouble := range tracker.Troubles(now, "b") {
			texts = append(texts, trouble.Text)
		}
		due, got := MostDue(now, []*Tracker{tracker}) != nil, strings.Join(texts, "; ")
		if due != wantDue || !strings.Contains(got, wantTrouble) || wantTrouble == "" && got != "" {
			t.Fatalf("due is %v with %q, want %v with %q", due, got, wantDue, wantTrouble)
		}
		return now
	}
	at(1, 12, 0, false, "")
	at(2, 3, 29, false, "")
	tracker.Attempted(Result{Outcome: NotRun, Reason: "no store", Ended: at(2, 3, 30, true, "")})
	at(2, 3, 39, false, "could not run: no store")
	last = Result{Outcome: Passed, Ended: at(2, 3, 40, true, "no store")}
	at(2, 23, 0, false, "")

	v.Maintenance = true
	at(3, 3, 30, false, "")
	at(3, 5, 0, false, "maintenance mode")
	v.Maintenance = false
	at(3, 5, 1, false, "was due")
	last = Result{Outcome: Failed, Reason: "no file", Ended: at(3, 5, 2, true, "was due")}
	at(3, 9, 0, false, "ago: no file")

	v.Groups[0].Owner = "b"
	at(9, 9, 0, false, "")
	v.Groups[0].Owner = "a"
	last = Result{Outcome: Passed, Ended: last.Ended.AddDate(10, 0, 0)} // The clock was wrong.
	at(9, 10, 0, false, "")
	at(10, 3, 30, true, "")
	v.Nodes[0].Status = "dead"
	at(10, 3, 31, false, "")
}

func TestDamagedResultIsReportedAndReplaced(t *testing.T) {
	file := FileOf(t.TempDir(), config.Group{Home: "a", Key: "Filesystem::/dev/drbd0::/data"})
	want := Result{Outcome: Failed, Reason: "no file", Ended: time.Unix(1e9, 0).UTC(), TookMS: 5}
	for range 2 {
		if err := file.Save(want); err != nil {
			t.Fatal(err)
		}
		if got, err := file.Load(); got != want || err != nil {
			t.Fatalf("got %+v, %v; want %+v", got, err, want)
		}
		if err := os.Truncate(string(file), 20); err != nil {
			t.Fatal(err)
		}
		if got, err := file.Load(); err == nil {
			t.Fatalf("a truncated file is read as %+v", got)
		}
	}
}

func FuzzResult(f *testing.F) {
	f.Add([]byte(`{"result":"passed","ended":"2026-01-02T03:30:00Z","took_ms":5}`))
	f.Add([]byte(`{"result":"aborted"}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		if r, ok := parse(data); ok && (r.Ended.IsZero() || r.Outcome == Aborted) {
			t.Errorf("%q is read as %+v", data, r)
		}
	})
}
