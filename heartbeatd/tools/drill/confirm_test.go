package drill

import (
	"testing"

	"example.org/classicha.git/heartbeatd/service/drillstate"
)

func TestOnlyAnUnexplainedFailureCounts(t *testing.T) {
	type results = []drillstate.Result
	pass := drillstate.Result{Outcome: drillstate.Passed}
	fail, late := drillstate.Result{Outcome: drillstate.Failed, Fault: drillstate.Service}, drillstate.Result{Outcome: drillstate.Failed, Fault: drillstate.Timeout}
	for name, c := range map[string]struct {
		runs  results
		after Conditions
		want  drillstate.Outcome
	}{
		"once":              {results{fail, pass}, Conditions{}, drillstate.Passed},
		"twice":             {results{fail, fail}, Conditions{Overloaded: true}, drillstate.Failed},
		"during an upgrade": {results{fail, fail}, Conditions{HostStamp: drillstate.HostStamp{Sum: 1}}, drillstate.Aborted},
		"late":              {results{late}, Conditions{}, drillstate.Failed},
		"late and busy":     {results{late}, Conditions{Overloaded: true}, drillstate.NotRun},
	} {
		var now Conditions
		got := Confirm(func() (r drillstate.Result) {
			r, c.runs, now = c.runs[0], c.runs[1:], c.after
			return r
		}, func() Conditions { return now })
		if got.Outcome != c.want || len(c.runs) > 0 {
			t.Errorf("%s: got %+v with %d runs left, want %s", name, got, len(c.runs), c.want)
		}
	}
}
