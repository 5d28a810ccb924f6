package health

import (
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// BUSY has the exit code of OK, so it must not cover an outage that a client has long noticed.
func TestBusyHidesNoOutage(t *testing.T) {
	view := func(state string, check model.CheckResult) cluster.View {
		v := healthy()
		v.Groups[0].State, v.Groups[0].Check, v.Groups[0].CheckMS, v.Stable = state, check, 3000, state != "stopped"
		return v
	}
	var (
		running, retrying, pending  = view("running", model.CheckPassed), view("running", model.CheckRetrying), view("running", model.CheckPending)
		stopping, stopped, starting = view("stopping", ""), view("stopped", ""), view("starting", "")
		booting, peerDead           = view("stopped", ""), view("stopped", "")
	)
	booting.Status, peerDead.Nodes[1].Status = "up", "dead"
	const o, b, w = OK, Busy, Warning
	for _, c := range []struct {
		name    string
		views   []cluster.View // one second apart
		want    []string
		alertAt []int
	}{
		{"switchover", []cluster.View{running, stopping, stopped, starting, pending, running}, []string{o, b, b, b, b, o}, nil},
		{"slow switchover", []cluster.View{running, stopping, stopping, stopping, stopping, stopping, stopped, starting, running}, []string{o, b, b, b, b, w, w, w, o}, []int{5}},
		{"switchover of a failing service", []cluster.View{running, retrying, stopping, starting, pending, running}, []string{o, w, w, w, w, o}, nil},
		{"the dead node returns", []cluster.View{running, peerDead, stopped, starting, running}, []string{o, w, w, w, o}, nil},
		{"this node has booted", []cluster.View{booting, stopped, stopped, stopped, starting, starting, pending, running}, []string{w, w, w, w, w, w, w, o}, nil},
		{"switchover after a recovery", []cluster.View{retrying, running, stopping}, []string{w, o, b}, nil},
	} {
		var (
			history History
			alerter Alerter
			got     []string
			alertAt []int
		)
		for second, v := range c.views {
			now := start.Add(time.Duration(second) * time.Second)
			history = history.Observe(now, v)
			verdict := Judge(v, history)
			v.Health, history, got = &verdict, history.After(verdict), append(got, verdict.Severity)
			for range alerter.Step(now, v) {
				alertAt = append(alertAt, second)
			}
		}
		if !slices.Equal(got, c.want) || !slices.Equal(alertAt, c.alertAt) {
			t.Errorf("%s: got %v with alerts at %v, want %v with alerts at %v", c.name, got, alertAt, c.want, c.alertAt)
		}
	}
}
