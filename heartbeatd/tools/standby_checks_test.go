package tools

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

func settledPair() *cluster.View {
	return &cluster.View{Node: "a", CommUp: true, Stable: true, ResState: "stable",
		Nodes: []cluster.NodeView{{Name: "a", Status: "active", Stable: true}, {Name: "b", Status: "active", Stable: true}}}
}

func TestSwitchoverThatWouldBeDroppedIsRefused(t *testing.T) {
	for name, c := range map[string]struct {
		change            func(v *cluster.View)
		standby, takeover string
	}{
		"settled":    {func(*cluster.View) {}, "", ""},
		"switchover": {func(v *cluster.View) { v.Standby = "done all" }, "already under way", "already under way"},
		"peer busy":  {func(v *cluster.View) { v.Nodes[1].Stable = false }, "under way on b", ""},
		"starting":   {func(v *cluster.View) { v.Groups = []cluster.GroupView{{Owner: "a", State: "starting"}} }, "under way on a", "under way on a"},
		"peer dead":  {func(v *cluster.View) { v.Nodes[1].Status = "dead" }, "no other node", "no other node"},
		"legacy":     {func(v *cluster.View) { v.ResState = "legacy" }, "legacy", "legacy"},
		"peer awaited": {func(v *cluster.View) {
			v.Nodes[1].Status, v.Troubles = "dead", []problem.Trouble{{Kind: "waiting_for_peer"}}
		}, "no other node", ""},
		"peer stopped in maintenance": {func(v *cluster.View) {
			v.Nodes[1].Status, v.Nodes[1].Maintenance = "dead", &model.Maintenance{Left: true}
		}, "no other node", ""},
	} {
		v := settledPair()
		c.change(v)
		for takeover, want := range map[bool]string{false: c.standby, true: c.takeover} {
			if got := refusedByState(v, takeover); (got == "") != (want == "") || !strings.Contains(got, want) {
				t.Errorf("%s, hb_takeover %v: got %q, want %q", name, takeover, got, want)
			}
		}
	}
}

func TestSwitchoverWarnsAboutReceiver(t *testing.T) {
	v := settledPair()
	v.Troubles = []problem.Trouble{{Node: "b", Kind: "state_unwritable", Text: "b cannot write"}, {Node: "b", Kind: "watchdog_unguarded", Text: "no watchdog"}}
	if got := receiverProblems(v, false); !slices.Equal(got, []string{"b cannot write"}) || refusedByState(v, false) != "" {
		t.Errorf("hb standby: warnings %q, refusal %q", got, refusedByState(v, false))
	}
	if got := receiverProblems(v, true); len(got) > 0 {
		t.Errorf("hb_takeover warns about the node that gives the groups up: %q", got)
	}
}

func TestSwitchoverToAnUnfitNodeNeedsForce(t *testing.T) {
	v := cluster.View{Node: "a", CommUp: true, Stable: true, Failover: cluster.FailoverPerGroup,
		Nodes: []cluster.NodeView{{Name: "a", Status: "active"}, {Name: "b", Status: "active", Stable: true}},
		Groups: []cluster.GroupView{
			{Key: "db", Home: "a", Owner: "a", State: "running", Unfit: []cluster.UnfitView{{Node: "b", Reason: "no carrier"}}},
			{Key: "web", Home: "a", Owner: "a", State: "running"},
			{Key: "slow", Home: "b", Owner: "a", State: "starting"},
		}}
	for line, want := range map[string]string{"db": "no carrier", "local": "no carrier", "--force db": "", "web": "", "slow": "under way"} {
		request, args := newSwitchover("hb_standby", strings.Fields(line))
		if got := request.refusal(v, args[0]); (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("hb_standby %s: got %q, want %q", line, got, want)
		}
	}
}

func TestPlanNamesTheGroupsThatMove(t *testing.T) {
	for _, c := range []struct{ command, args, failover, want string }{
		{"hb_standby", "", cluster.FailoverPerGroup, "Switch db, web over from a to its peer."},
		{"hb_standby", "web", cluster.FailoverPerGroup, "Switch web over from a"},
		{"hb_standby", "web", cluster.FailoverPerNode, "Switch db, web over from a"},
		{"hb_standby", "foreign", cluster.FailoverPerNode, "No group would move"},
		{"hb_standby", "wbe", cluster.FailoverPerNode, "unknown group"},
		{"hb_takeover", "", cluster.FailoverPerGroup, "use --force"},
		{"hb_takeover", "--force", cluster.FailoverPerGroup, "Switch mail over to a."},
		{"hb_takeover", "--off b", cluster.FailoverPerGroup, "both nodes run the services"},
	} {
		v := settledPair()
		v.Failover, v.Groups = c.failover, []cluster.GroupView{{Key: "db", Home: "a", Owner: "a"}, {Key: "web", Home: "a", Owner: "a"},
			{Key: "mail", Home: "b", Owner: "b", Unfit: []cluster.UnfitView{{Node: "a"}}}}
		request, args := newSwitchover(c.command, strings.Fields(c.args))
		if plan, err := request.plan(*v, args, io.Discard); !strings.Contains(fmt.Sprint(plan, err), c.want) {
			t.Errorf("%+v: %q, %v", c, plan, err)
		}
	}
}
