package daemon

import (
	"os"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/monitor"
)

func TestOnlyARoutineProbeUsesARecentResult(t *testing.T) {
	w, at := newWorker(t, monitor.Check{}), cluster.ResourceAt{}
	finds := func(routine bool) bool {
		w.do(cluster.Probe{Resources: []cluster.ResourceAt{at}, Routine: routine})
		result, _ := w.event().(cluster.Probed)
		return len(result.Running) > 0
	}
	finds(true)
	stopped := w.d.stopped[at]
	if err := os.WriteFile(w.dir+"/up-a", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if finds(true) && unitChanges() == stopped.units {
		t.Error("the script ran again within its interval")
	}
	if !finds(false) || !finds(true) {
		t.Error("the stray is not found, or not kept")
	}
	for name, result := range map[string]stoppedResult{"the interval": {time.Now(), stopped.units}, "the start of a unit": {stopped.until, unitStamp{1}}} {
		if w.d.stopped[at] = result; !finds(true) {
			t.Errorf("the stray is not found after %s", name)
		}
	}
}
