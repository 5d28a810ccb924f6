package overview

import (
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

func TestActiveHere(t *testing.T) {
	for i, c := range []struct {
		change func(*cluster.View)
		want   Activity
	}{
		{func(*cluster.View) {}, Active},
		{func(v *cluster.View) { v.Quorum = &cluster.QuorumView{Policy: "freeze"} }, Active},
		{func(v *cluster.View) { v.Quorum = &cluster.QuorumView{Policy: "stop"} }, Inactive},
		{func(v *cluster.View) { v.Quorum, v.DeadtimeMS = &cluster.QuorumView{Policy: "stop"}, 3000 }, Active},
		{func(v *cluster.View) { v.Quorum, v.Nodes[0].Status = &cluster.QuorumView{Policy: "stop"}, "init" }, Active},
		{func(v *cluster.View) { v.Shutdown = true }, Inactive},
		{func(v *cluster.View) { v.Shutdown, v.Maintenance = true, true }, Active},
		{func(v *cluster.View) { v.Groups[0].Owner = "b" }, Inactive},
		{func(v *cluster.View) { v.Groups[0].AlsoOn = []string{"b"} }, Inactive},
		{func(v *cluster.View) { v.Groups[0].Absent = []string{"db"} }, Inactive},
		{func(v *cluster.View) { v.Groups[0].State = "stopping" }, Inactive},
		{func(v *cluster.View) { v.Troubles = []problem.Trouble{{Kind: "groups_paused", Subject: "a"}} }, Inactive},
		{func(v *cluster.View) { v.Troubles = []problem.Trouble{{Kind: "daemon_hung", Subject: "a"}} }, Undecided},
		{func(v *cluster.View) { v.Groups[0].Name = "shop" }, NoSuchGroup},
	} {
		v := cluster.View{Node: "a", Groups: []cluster.GroupView{{Name: "wiki", Key: "db", Resources: []string{"db"}, Owner: "a", State: "running"}}}
		v.Nodes = []cluster.NodeView{{Name: "b", Status: "dead"}}
		if c.change(&v); ActiveHere(v, "wiki") != c.want {
			t.Errorf("case %d: got %q, want %q", i, ActiveHere(v, "wiki"), c.want)
		}
	}
}
