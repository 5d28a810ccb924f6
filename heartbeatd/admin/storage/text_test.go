package storage

import (
	"slices"
	"strings"
	"testing"
)

func TestDataIsCopiedWhileTheServiceRuns(t *testing.T) {
	s := &State{Job: &Job{Nodes: []Node{{Name: "a"}}, Disk: "/dev/sdb", Mount: "/srv", Services: []Service{{Word: "redis-server", OnMirror: true}}}, Facts: make([]Facts, 1)}
	s.Facts[0].Services = append(s.Facts[0].Services, ServiceFacts{Running: []string{"redis-server.service"}})
	list := s.Steps()
	i := slices.IndexFunc(list, func(step Step) bool { return step.Kind == Precopy })
	if i < 0 || !strings.Contains(list[i].Text, "(empty so far)") || list[i+1].Kind != Pause || list[i+2].Kind != Copy {
		t.Errorf("the steps are %+v", list)
	}
}

func TestInstancesShareOneHint(t *testing.T) {
	if hints := (&Job{Services: []Service{{Word: "redis-server@a"}, {Word: "redis-server@b"}}}).Hints(); len(hints) != 1 {
		t.Errorf("hints: %q", hints)
	}
}
