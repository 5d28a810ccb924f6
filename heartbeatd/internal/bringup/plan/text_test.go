package plan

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

func TestRedisHintConvertsTheRunningServerFirst(t *testing.T) {
	hints := (&Job{Services: []Service{{Word: "redis-server@a"}, {Word: "redis-server@b"}}}).Hints()
	if len(hints) != 1 {
		t.Fatalf("hints: %q", hints)
	}
	rest := hints[0]
	for _, want := range []string{"Do NOT", "config set appendonly yes", "aof_rewrite_in_progress:0", "into redis.conf", "protected mode"} {
		var ok bool
		if _, rest, ok = strings.Cut(rest, want); !ok {
			t.Fatalf("%q is missing or out of order:\n%s", want, hints[0])
		}
	}
}
