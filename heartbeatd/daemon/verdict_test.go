package daemon

import (
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/alert"
	"example.org/classicha.git/heartbeatd/internal/status/health"
)

func TestStatusOfAHungLoopIsNotOK(t *testing.T) {
	now := time.Now()
	v := cluster.View{Node: "a", Now: now, Stable: true, KeepaliveMS: 1000, Health: &cluster.Health{Severity: health.OK}}
	if got := outdated(v, now.Add(time.Second)).Health; got.Severity != health.OK {
		t.Errorf("a recent view is %+v", got)
	}
	if got := outdated(v, now.Add(time.Minute)).Health; got.Severity != health.Critical || got.Problems[0].Kind != "daemon_hung" {
		t.Errorf("an old view is %+v", got)
	}
}

func TestAlertProgramsThatCannotRun(t *testing.T) {
	o := alert.Options{Node: "a", Lines: []config.AlertLine{{Program: "/good"}, {Program: "/bad"}, {Address: "root@example.org"}}}
	got := alertTroubles(o, func(path string) bool { return path == "/good" }, func(int) string { return "" })
	if len(got) != 2 || got[0].Subject != "/bad" || got[1].Subject != "root@example.org" {
		t.Errorf("got %+v, want troubles for /bad and for the mail", got)
	}
}
