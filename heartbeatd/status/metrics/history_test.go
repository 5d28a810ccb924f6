package metrics

import (
	"fmt"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// TestHistory: what serv-b sees of a group of serv-a that comes to it, and how long the group was away.
func TestHistory(t *testing.T) {
	type step struct {
		after  time.Duration
		change func(v *cluster.View)
	}
	group := func(owner, state string) func(*cluster.View) {
		return func(v *cluster.View) { v.Groups[0].Owner, v.Groups[0].State = owner, state }
	}
	check := func(result model.CheckResult) func(*cluster.View) {
		return func(v *cluster.View) { v.Groups[0].Check, v.Troubles = result, nil }
	}
	recovers := func(v *cluster.View) {
		v.Groups[0].Check, v.Troubles = model.CheckPending, []problem.Trouble{{Kind: model.KindRecovering, Subject: "web"}}
	}
	away, here := step{2 * time.Second, group("", "stopped")}, step{time.Second, group("serv-b", "running")}
	for name, c := range map[string]struct {
		steps  []step
		want   string
		outage time.Duration
	}{
		"a standby": {steps: []step{away, here}, want: "[{web standby 1}]", outage: time.Second},
		"a dead node, which was heard 10 s before": {steps: []step{
			{10 * time.Second, func(v *cluster.View) { v.Nodes[0].Status, v.Nodes[0].LastMS = "dead", 10000 }},
			here,
		}, want: "[{web dead 1}]", outage: 11 * time.Second},
		"a node that was stopped": {steps: []step{
			{time.Second, func(v *cluster.View) { v.Nodes[0].Left, v.Nodes[0].Status = true, "dead" }}, here}, want: "[{web standby 1}]", outage: time.Second},
		"a service that failed": {steps: []step{away, {0, func(v *cluster.View) {
			v.Checks = []model.CheckView{{Group: "web", Resource: "apache2", Node: "serv-a", State: "moved"}}
		}}, here}, want: "[{web monitor 1}]", outage: time.Second},
		"home again": {steps: []step{{0, func(v *cluster.View) { v.Groups[0].Home, v.AutoFailback = "serv-b", "on" }}, {0, group("serv-a", "running")},
			away, here}, want: "[{web failback 1}]", outage: time.Second},
		"twice":                  {steps: []step{away, here, {0, group("serv-a", "running")}, away, here}, want: "[{web standby 2}]", outage: time.Second},
		"a restart in its place": {steps: []step{here, away, here}, want: "[{web standby 1}]", outage: time.Second},
		"a recovery after the start": {steps: []step{away, {0, check(model.CheckPending)}, here, {time.Second, recovers}, {time.Minute, recovers},
			{time.Second, check(model.CheckPassed)}, {time.Hour, check(model.CheckPassed)}}, want: "[{web standby 1}]", outage: 62 * time.Second},
		"a recovery in place": {steps: []step{away, here, {time.Hour, recovers}, {time.Minute, recovers}}, want: "[{web standby 1}]", outage: time.Minute},
		"it stays away":       {steps: []step{away, away}, want: "[]"},
	} {
		v := cluster.View{Node: "serv-b", Now: now, AutoFailback: "off",
			Nodes:  []cluster.NodeView{{Name: "serv-a", Status: "active"}, {Name: "serv-b", Status: "active"}},
			Groups: []cluster.GroupView{{Key: "web", Home: "serv-a", Owner: "serv-a", State: "running"}}}
		var h History
		h.See(&v)
		for _, s := range c.steps {
			v.Now = v.Now.Add(s.after)
			s.change(&v)
			h.See(&v)
			h.See(&v) // nothing changes in between
		}
		if got := fmt.Sprint(v.Takeovers); got != c.want || v.Groups[0].OutageMS != c.outage.Milliseconds() {
			t.Errorf("%s: %s, away for %d ms; want %s, %v", name, got, v.Groups[0].OutageMS, c.want, c.outage)
		}
	}
}
