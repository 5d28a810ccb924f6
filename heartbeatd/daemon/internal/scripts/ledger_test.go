package scripts

import (
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/plan"
	"example.org/classicha.git/heartbeatd/node/state"
)

// The start script of a killed daemon can still be running. If the next daemon forgot the group, the peer would start it too.
func TestUnfinishedGroupIsKeptAlthoughNothingRunsYet(t *testing.T) {
	lines := []plan.Line{{Home: "a", Resources: []plan.Resource{{Word: "db", Script: "db", ID: "1"}}}}
	ledger := NewLedger(lines, model.Saved{}, nil)
	recovered := func() model.Saved {
		s, _ := Parse(ledger.Entries()).Recover(lines, func(state.HeldGroup) (some, all bool) { return false, false })
		return s
	}
	ledger.Begin(cluster.Run{Job: 1, Kind: model.Acquire, Groups: []int{0}})
	if s := recovered(); !slices.Contains(s.Groups, "db") || !slices.Contains(s.Interrupted, "db") {
		t.Errorf("during the start, the groups are %q and the interrupted ones %q; want db in both", s.Groups, s.Interrupted)
	}
	ledger.End(time.Time{}, cluster.JobDone{Job: 1}, "")
	if s := recovered(); len(s.Groups) > 0 {
		t.Errorf("%q is kept although no job was running and its status is stopped", s.Groups)
	}
}

// FuzzLedger checks that whatever a daemon recovers from an entry, it passes on to the next one.
func FuzzLedger(f *testing.F) {
	f.Add("unfinished db")
	f.Add("stop-failed db 1700000000 stop of db: exit code 1")
	f.Add(`line {"home":"a","runs":true,"resources":[{"word":"db","script":"db"}],"absent":[{"resource":7}]}`)
	f.Add(`leftovers [{"word":"web","script":"web"}]`)
	lines := []plan.Line{{Home: "a", Resources: []plan.Resource{{Word: "db", Script: "db", ID: "1"}}}}
	pass := func(entries []string) []string {
		s, leftovers := Parse(entries).Recover(lines, func(state.HeldGroup) (some, all bool) { return true, true })
		return NewLedger(lines, s, leftovers).Entries()
	}
	f.Fuzz(func(t *testing.T, entry string) {
		if first := pass(pass([]string{"db", entry})); !slices.Equal(first, pass(first)) {
			t.Errorf("%q becomes %q", first, pass(first))
		}
	})
}
