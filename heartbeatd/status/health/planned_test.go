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
