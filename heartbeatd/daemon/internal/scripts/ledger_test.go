package scripts

import (
	"slices"
	"testing"

	"example.org/classicha.git/heartbeatd/daemon/state"
	"example.org/classicha.git/heartbeatd/internal/plan"
)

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
