package verbs

import (
	"fmt"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/setup"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/status/proof"
)

func TestMoveNeedsForceToLeaveDataBehind(t *testing.T) {
	for kind, refuses := range map[string]bool{proof.KindUnmirrored: true, proof.KindMaybeUnmirrored: false} {
		g := cluster.GroupView{Key: "wiki", Owner: "a", State: "running", Check: model.CheckFailed}
		v := cluster.View{Groups: []cluster.GroupView{g}, Nodes: []cluster.NodeView{{Name: "b", Status: "active"}},
			Troubles: []problem.Trouble{{Node: "a", Kind: kind, Subject: g.Key, Text: "/var/lib/wiki"}}}
		if err, forced := refuseTarget(v, g, "b", false), refuseTarget(v, g, "b", true); (err != nil) != refuses || forced != nil {
			t.Errorf("%s: got %v, and with --force %v", kind, err, forced)
		}
	}
}

func TestUnmirroredDirectoriesAreLeftOut(t *testing.T) {
	fill := func(disk, local string) (*setup.Answers, error) {
		a := &setup.Answers{Nodes: []setup.Node{{Name: "a"}}}
		a.Layout = func(string) services.Layout { return services.Layout{Data: []string{"/srv/wiki", "/srv/index"}} }
		return a, groupRequest{Services: []string{"wiki"}, Disk: disk, Local: []string{local}}.fill(a)
	}
	a, err := fill("/dev/sdc", "/srv/index/")
	if err != nil || a.Mount != "/srv/wiki" || !strings.Contains(fmt.Sprint(a.Files()), "\nproofs_exclude /srv/index") {
		t.Errorf("got %v and the files %v", err, a.Files())
	}
	for _, local := range []string{"/srv", "index", "/srv/a b"} {
		if _, err := fill("/dev/sdc:/srv/wiki", local); err == nil {
			t.Errorf("--unmirrored=%s is accepted", local)
		}
	}
}
