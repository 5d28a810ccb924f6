package daemon

import (
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
)

func TestFailedAlertIsAProblemAndSurvivesAReload(t *testing.T) {
	w := newWorker(t)
	w.write("haext.cf", "alert /bin/false\n", 0o644)
	var previous *handover
	for range 2 {
		w.finish()
		w.d = w.prepare(options{})
		w.d.opt.handover = previous
		if w.d.startAlerts(nil); previous == nil {
			w.d.alerts.Tell(cluster.Alert{Event: cluster.AlertNodeDead})
		}
		if ev, _ := w.event().(cluster.HostTroubles); len(ev.List) != 1 || ev.List[0].Text != "node1 cannot send alerts: /bin/false: exit status 1" {
			t.Fatalf("the report is %+v", ev)
		}
		previous = w.d.handover(w.d.heldBy(cluster.Saved{}), true)
	}
}
