package cluster_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// The other tests of the status are in testdata/cases/status.txt.

const healthyPair = "cluster node1 node2; boot 30s; forget"

// troublesOnPeer gives node1 troubles of its host, and returns those that node2 shows.
func troublesOnPeer(t *testing.T, list ...problem.Trouble) []problem.Trouble {
	t.Helper()
	h := newHarness(t).run(healthyPair)
	h.machine("node1").step(cluster.HostTroubles{Source: "test", List: list})
	return h.run("wait 5s").machine("node2").daemon().View().Troubles
}

func TestCriticalProblemSurvivesTheLimitOfAMessage(t *testing.T) {
	var list []problem.Trouble
	for i := range 20 {
		list = append(list, problem.Trouble{Kind: "x", Subject: fmt.Sprint("a:b|", i), Text: "text", Critical: i == 19})
	}
	got := troublesOnPeer(t, list...)
	var kinds []string
	for _, trouble := range got {
		kinds = append(kinds, trouble.Kind+map[bool]string{true: "!"}[trouble.Critical])
	}
	if strings.Join(kinds, " ") != "x! x x x x x x more_problems" || got[0].Subject != "a:b 19" || !strings.Contains(got[7].Text, "13 more") {
		t.Errorf("the peer reports %+v", got)
	}
}

// A text that is too long for a message loses its middle, not the remedy at its end.
func TestLongTroubleKeepsItsRemedy(t *testing.T) {
	reason := strings.Repeat("Syntax error ", 30)
	got := troublesOnPeer(t, problem.Trouble{Text: "group a has left node1: " + reason + "(hb cleanup forgets that)"}, problem.Trouble{Text: reason})
	if len(got) != 2 || !strings.HasPrefix(got[0].Text, "group a has left node1: Syntax") || !strings.HasSuffix(got[0].Text, "... (hb cleanup forgets that)") {
		t.Fatalf("%+v", got)
	}
	if !strings.HasSuffix(got[1].Text, "...") {
		t.Errorf("%+v", got)
	}
}

func TestHostTroublesReplaceOnlyTheirSource(t *testing.T) {
	node1 := newHarness(t).run(healthyPair).machine("node1")
	set := func(source string, list ...problem.Trouble) (kinds []string) {
		node1.step(cluster.HostTroubles{Source: source, List: list})
		for _, trouble := range node1.daemon().View().Troubles {
			kinds = append(kinds, trouble.Kind)
		}
		return kinds
	}
	set("watchdog", problem.Trouble{Kind: "watchdog_too_slow"})
	if got, want := set("state", problem.Trouble{Kind: "state_unwritable"}), []string{"state_unwritable", "watchdog_too_slow"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if got, want := set("state"), []string{"watchdog_too_slow"}; !slices.Equal(got, want) {
		t.Errorf("after the state source was cleared: got %v, want %v", got, want)
	}
}

func TestHeartbeatsOfAQuietClusterAreNotLate(t *testing.T) {
	late := newHarness(t).run(healthyPair).machine("node1").daemon().View().Nodes[1].Links[0].Late
	if late.Counts[0]+late.Counts[1] < 10 || late.Counts[len(model.LateSteps)] > 0 {
		t.Errorf("%+v", late)
	}
}

// Nodes with the same files never complain, whatever the order of the nodes is and whichever key each one signs with.
func TestEqualFiles(t *testing.T) {
	h := newHarness(t).run("cluster node1 node2; node2 set nodes=node2,node1")
	for i, m := range h.machines {
		key := m.files.Keys.ByNum[1]
		m.files.Keys = &message.Keys{Current: i + 1, ByNum: map[int]message.Key{1: key, 2: key}}
	}
	h.run("boot 30s; runs a=node1 b=node2; shows no trouble; shows no warning")
}

// Another cluster on the same network is no trouble, and many such senders do not make the counters grow without bound.
func TestManyForeignSenders(t *testing.T) {
	h := newHarness(t).run("cluster node1 node2:heartbeat; node2 secret another; boot 30s")
	for i := range 200 {
		h.run("node2 address 10.0.1.%d; node2 sends status src=alien%d", i, i)
	}
	h.run(`wait 1m
		shows 1..60 counter
		shows counter "bad signature: others" value>99
		shows no warning "alien"
		shows no warning "different secret"`)
}

// The log of a refused frame must not contain the signature that it should have had. Whoever reads the log could sign with it.
func TestLogHidesTheExpectedSignature(t *testing.T) {
	h := newHarness(t).run("cluster node1 node2:heartbeat; settled")
	node1, msg := h.machine("node1"), h.machine("node2").compose("shutdone", "st", "dead")
	signature := regexp.MustCompile(`[0-9a-f]{40}`).FindString(string(msg.AppendNetstring(nil, node1.cfg.Keys, true)))
	node1.step(cluster.Packet{Link: "eth0", Frame: msg.AppendNetstring(nil, authkeys("guess"), true)})
	h.run("logged no %q; expect log; never job", signature)
}

// FuzzReadKinds sends a status with arbitrary troubles. Their kinds and subjects end up in metrics and alerts.
func FuzzReadKinds(f *testing.F) {
	f.Add("~a|!b", "x:1|mirror_resync:r0/1")
	f.Add("~a", "\x1b[2J:\n")
	validKind := regexp.MustCompile(`^[a-z0-9_]*$`)
	f.Fuzz(func(t *testing.T, ails, kinds string) {
		h := newHarness(t).run("cluster node1 node2:heartbeatd; settled")
		h.inject(h.machine("node2").compose("status", "hbd_runs", "-r", "hbd_ails", ails, "hbd_kinds", kinds, "hbd_parts", kinds))
		for _, trouble := range h.machine("node1").daemon().View().Troubles {
			if !validKind.MatchString(trouble.Kind) || strings.ContainsAny(trouble.Subject, "|\n") {
				t.Errorf("got %+v", trouble)
			}
		}
	})
}

func TestPartsOfATroubleReachThePeer(t *testing.T) {
	h := newHarness(t).run(healthyPair)
	sent := problem.Trouble{Node: "node1", Kind: "drill_failed", Text: "it fails"}.Quote(": ", "no; (see here)").Advise(problem.InBrackets, "fix it")
	h.machine("node1").step(cluster.HostTroubles{Source: "drill", List: []problem.Trouble{{Text: "plain"}, sent}})
	h.run("wait 3s")
	if got := h.machine("node2").daemon().View().Troubles; !slices.Contains(got, sent) {
		t.Errorf("got %+v, want %+v", got, sent)
	}
}
