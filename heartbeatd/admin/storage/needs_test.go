package storage

import (
	"testing"

	"example.org/classicha.git/heartbeatd/catalog/services"
)

func TestMissingScriptOfAnInterpreterIsRefused(t *testing.T) {
	for name, want := range map[string]int{"/opt/app/main.py": 1, "/opt/app/output.db": 0} {
		p := preflight{State: &State{Job: &Job{Nodes: []Node{{Name: "a"}}}, Facts: []Facts{{Lacks: []services.Need{{Unit: "app", Kind: services.NeedsArgument, Name: name}}}}}}
		if p.needs(0); len(p.list) != want {
			t.Errorf("%s: %v", name, p.list)
		}
	}
}
