package storage

import (
	"strings"
	"testing"
)

func TestDirectoryOfARunningServiceIsNotCalledEmpty(t *testing.T) {
	s := &State{Job: &Job{Services: []Service{{Word: "redis-server", OnMirror: true}}}, Facts: make([]Facts, 1)}
	s.Facts[0].Services = append(s.Facts[0].Services, ServiceFacts{Running: []string{"redis-server.service"}})
	if got := s.sizeToCopy(); !strings.Contains(got, "writes when it stops") {
		t.Errorf("the size is %q", got)
	}
}

func TestInstancesShareOneHint(t *testing.T) {
	if hints := (&Job{Services: []Service{{Word: "redis-server@a"}, {Word: "redis-server@b"}}}).Hints(); len(hints) != 1 {
		t.Errorf("hints: %q", hints)
	}
}
