package stopnote

import (
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
)

type round struct{ verb, service, want bool }

func (r round) VerbRuns(string) bool { return r.verb }
func (r round) Runs(string) bool     { return r.service }

func TestARepetitionDoesNotResolveTheProblem(t *testing.T) {
	note := &Note{Name: "notes", Resources: []string{"notes"}, Host: "a", Node: "a"}
	var w Watch
	for i, r := range []round{{verb: true}, {}, {want: true}, {verb: true, want: true}, {verb: true, service: true}} {
		if list, _ := w.Next(note, &cluster.View{Node: "a"}, r); (list != nil) != r.want {
			t.Fatalf("round %d, %+v: the report is %v", i, r, list)
		}
	}
}
