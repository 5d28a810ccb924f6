package health

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

func TestThirdNodeSaysThatTheFailoverWaitsForFencing(t *testing.T) {
	v := healthy()
	v.Groups[0].State, v.Groups[0].Owner, v.Nodes[1].Status, v.Nodes[1].FencedBy = "stopped", "", "dead", "c"
	if got := Judge(v, History{}).Summary; !strings.HasPrefix(got, "group db runs nowhere; node b is being fenced (STONITH) by c: the failover waits") {
		t.Errorf("the summary is %q", got)
	}
}

func TestAGroupOnAnUnfencedPeerIsNotSaidToRunNowhere(t *testing.T) {
	v := healthy()
	v.Groups[0].State, v.Groups[0].Owner, v.Nodes[1].Status = "stopped", "", "dead"
	v.Groups[0].NotStarted = &cluster.NotStartedView{Reason: "fence_failed", Peer: "b"}
	if got := Judge(v, History{}).Summary; !strings.HasPrefix(got, "group db is not known to run anywhere (b may still run it)") {
		t.Errorf("the summary is %q", got)
	}
}

func TestAGroupMayBeBetweenOwnersForTwoHeartbeats(t *testing.T) {
	for reason, first := range map[string]string{"pending": Busy, "peer_holds": Busy, "stopped": Critical, "copy_not_current": Critical} {
		v := healthy()
		v.KeepaliveMS, v.Groups[0].State, v.Groups[0].NotStarted = 500, "stopped", &cluster.NotStartedView{Reason: reason}
		var h History
		for second, want := range []string{first, first, Critical, Critical} {
			h = h.Observe(time.Unix(int64(second), 0), v)
			verdict := Judge(v, h)
			if h = h.After(verdict); verdict.Severity != want {
				t.Errorf("%s after %d s: got %s, want %s", reason, second, verdict.Severity, want)
			}
		}
	}
}

func TestRestartIsShownWithItsDuration(t *testing.T) {
	const text = "db fails on b: no response"
	view := func(state string) cluster.View {
		v := healthy()
		v.Groups[0].Owner, v.Groups[0].Check = "b", model.CheckFailed
		v.Checks = []model.CheckView{{Resource: "db", Group: "db", Node: "b", State: state}, {Resource: "web", Group: "db", Node: "b", State: "good"}}
		v.Troubles = []problem.Trouble{{Node: "b", Kind: "service_failed", Subject: "db", Critical: true, Text: text}}
		v.Warnings = []string{"b: " + text}
		return v
	}
	var h History
	for _, step := range []struct {
		second      time.Duration
		state, note string
	}{
		{0, "restarting", " (a restart has been in progress for 0 s)"},
		{45, "restarting", " (a restart has been in progress for 45 s)"},
		{60, "failed", ""},
		{90, "restarting", " (a restart has been in progress for 0 s)"},
	} {
		v := view(step.state)
		h = h.Observe(start.Add(step.second*time.Second), v)
		got := Judge(v, h)
		if !strings.HasPrefix(got.Summary, text+step.note+"; 2 of 2") || len(got.Problems) != 1 || got.Problems[0].Detail != "b: "+text+step.note {
			t.Errorf("at second %d: %+v", step.second, got)
		}
	}
}
