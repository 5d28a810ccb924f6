package statusview

import (
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/status/health"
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
