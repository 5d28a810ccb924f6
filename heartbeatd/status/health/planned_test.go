package health

import (
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

func TestStepsOfAVerbSendNoAlert(t *testing.T) {
	w := watcher{t: t, now: start, alerter: Alerter{VerbNoted: true}}
	adding := with(problem.Trouble{Node: "a", Kind: "reload_needed", Text: "r"}, problem.Trouble{Node: "a", Kind: "drbd_adjust_needed", Text: "d"})
	adding.Groups = append(adding.Groups, cluster.GroupView{Key: "new", State: "stopped"})
	w.expect("a group is added", adding)
	adding.Groups[0].State, adding.Groups[0].Owner = "stopped", ""
	w.expect("another group stops", adding, "problem/"+kindGroupStopped+"/CRITICAL")
	if got := w.hold(100, adding); len(got) != 3 {
		t.Errorf("a verb that hangs has sent %q", got)
	}
}

func TestARestartOfDrbddByAVerbSendsNoAlert(t *testing.T) {
	w := watcher{t: t, now: start, alerter: Alerter{VerbNoted: true}}
	restarting := with(problem.Trouble{Node: "a", Kind: "mirror_io_suspended", Subject: "r0", Text: "s", Critical: true},
		problem.Trouble{Node: "b", Kind: "mirror_replication_lost", Subject: "r1", Text: "l"})
	w.expect("drbdd restarts", restarting)
	if got := w.hold(20, restarting); len(got) == 0 {
		t.Error("a mirror that does not return has sent no alert")
	}
}
