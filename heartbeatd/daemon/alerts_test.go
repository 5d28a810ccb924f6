package daemon

import (
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/alert"
	"example.org/classicha.git/heartbeatd/node/state"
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
			w.d.alerts.Tell(cluster.Alert{Event: model.AlertNodeDead})
		}
		if ev, _ := w.event().(cluster.HostTroubles); len(ev.List) != 1 || ev.List[0].Text != "node1 cannot send alerts: /bin/false: exit status 1" {
			t.Fatalf("the report is %+v", ev)
		}
		previous = w.d.handover(state.Held{}, true)
	}
}

func TestAlertProgramsThatCannotRun(t *testing.T) {
	o := alert.Options{Node: "a", Lines: []config.AlertLine{{Program: "/good"}, {Program: "/bad"}, {Address: "root@example.org"}}}
	got := alertTroubles(o, func(path string) bool { return path == "/good" }, func(int) string { return "" })
	if len(got) != 2 || got[0].Subject != "/bad" || got[1].Subject != "root@example.org" {
		t.Errorf("got %+v, want troubles for /bad and for the mail", got)
	}
}
