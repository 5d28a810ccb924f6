package tools

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/node/ctl"
)

// daemonAtRisk serves the View of node b, whose peer a is dead. The channel gets each request to declare a node off.
func daemonAtRisk(t *testing.T, risk arbiter.Risk) (socket string, requests chan string) {
	t.Helper()
	v := cluster.View{Node: "b", CommUp: true, Groups: []cluster.GroupView{{Key: "db", Home: "a", State: "stopped"}},
		Nodes:    []cluster.NodeView{{Name: "a", Status: "dead"}, {Name: "b", Status: "active"}},
		Troubles: []problem.Trouble{{Kind: "waiting_for_peer"}}}
	if risk != arbiter.NoLoss {
		v.Groups[0].DataLoss = model.DataLoss{Answer: risk, Text: "writes since noon"}
	}
	socket, requests = filepath.Join(t.TempDir(), "s"), make(chan string, 1)
	srv, err := ctl.Listen(ctl.Options{Path: socket, View: func(context.Context) (cluster.View, error) { return v, nil },
		Handle: func(_ context.Context, _ ctl.Peer, verb string, args []string) (any, error) {
			if verb == "off" {
				requests <- strings.Join(args, " ")
			}
			return struct{}{}, nil
		}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = srv.Close() })
	return socket, requests
}

func TestTakeoverNeedsConsentToALoss(t *testing.T) {
	agrees, declines := func(string) bool { return true }, func(string) bool { return false }
	for name, c := range map[string]struct {
		risk    arbiter.Risk
		ask     func(string) bool
		force   bool
		request string // It is empty for a refusal.
	}{
		"no loss":           {arbiter.NoLoss, declines, false, "a"},
		"no loss, forced":   {arbiter.NoLoss, nil, true, "a"},
		"unknown, script":   {arbiter.UnknownLoss, nil, false, ""},
		"unknown, agreed":   {arbiter.UnknownLoss, agrees, false, "a"},
		"unknown, declined": {arbiter.UnknownLoss, declines, false, ""},
		"unknown, forced":   {arbiter.UnknownLoss, declines, true, "a force"},
		"yes, script":       {arbiter.CertainLoss, nil, false, ""},
		"yes, terminal":     {arbiter.CertainLoss, agrees, false, ""},
		"yes, forced":       {arbiter.CertainLoss, nil, true, "a force"},
	} {
		socket, requests := daemonAtRisk(t, c.risk)
		s := switchover{command: "hb_takeover", toThisNode: true, force: c.force, socket: socket, ask: c.ask}
		var out strings.Builder
		code := s.takeoverFromOff([]string{"a"}, &out)
		close(requests)
		if got := <-requests; got != c.request || (code == 0) != (got != "") || strings.Contains(out.String(), "since noon") == (c.risk == arbiter.NoLoss) {
			t.Errorf("%s: got request %q, exit code %d and %q; want request %q", name, got, code, &out, c.request)
		}
		if err := s.check("local", &out); (err == nil) != (c.request != "") {
			t.Errorf("%s: without --off, got %v", name, err)
		}
	}
}
