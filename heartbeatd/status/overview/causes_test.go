package overview

import (
	"fmt"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/overview/samples"
)

func TestPresentFaultComesBeforeARisk(t *testing.T) {
	list := []Problem{
		{Kind: "proof_pending", Severity: health.Busy},
		{Kind: "port_blocked_on_standby", Severity: health.Warning},
		{Kind: "service_degraded", Severity: health.Warning},
	}
	if sortProblems(list); list[0].Kind != "service_degraded" || list[2].Kind != "proof_pending" {
		t.Errorf("the order is %v", list)
	}
}

func TestMirrorWithoutAGroupGetsNoVerbThatNeedsOne(t *testing.T) {
	for _, name := range []string{"split-brain", "failed-disk"} {
		v := samples.All[name]()
		v.Mirrors[0].Group, v.Mirrors[1].Group = "", ""
		if next := fmt.Sprint(Of(v).Problems[0].Next); strings.Contains(next, "hb disk") || !strings.Contains(next, "compat/recovery.md") {
			t.Errorf("%s: %s", name, next)
		}
	}
}

func TestUnpluggedNodeDoesNotBlameItsPeer(t *testing.T) {
	for fenced, want := range map[bool]string{false: "serv-b is cut off", true: "serv-a is dead"} {
		v := samples.Blocked()
		v.Nodes[0].Fenced = fenced
		v.Troubles = append(v.Troubles, problem.Trouble{Node: v.Node, Kind: "standby_no_carrier", Subject: "eth0", Text: "no carrier"})
		s := Of(v)
		if p := s.Problems[0]; !strings.Contains(p.Text, want) || !fenced && (strings.Contains(fmt.Sprint(p.Next), "--off") || s.Groups[0].State != stateUnknown) {
			t.Errorf("fenced=%v: %+v and %+v", fenced, p, s.Groups[0])
		}
		if next := fmt.Sprint(s.Problems[0].Next); !fenced && !strings.Contains(next, "A node cannot be fenced") {
			t.Errorf("no advice for a peer that is dead too: %s", next)
		}
	}
}

func TestRiskNamesTheStandbyWithTheOnlyDisk(t *testing.T) {
	v := samples.All["failed-disk"]()
	if got := fmt.Sprint(Of(v).Risks()); !strings.Contains(got, "failure of serv-b, which has the only good disk of r0") {
		t.Error(got)
	}
}

func TestANodeWhosePacketsArriveIsNotCalledDead(t *testing.T) {
	v := samples.Blocked()
	v.DeadtimeMS, v.Nodes[0].Links[0].Status = 3000, "up"
	p := Of(v).Problems[0]
	if next := fmt.Sprint(p.Next); !strings.Contains(p.Text, "serv-a is running") || strings.Contains(next, "--off") || !strings.Contains(next, "firewall") {
		t.Errorf("the cause is %q, and the advice is %s", p.Text, next)
	}
}

func TestOnlyASoleLossyNodeIsLeft(t *testing.T) {
	for lossy, want := range map[string]string{"serv-a": "hb move", "serv-b": "Repair the network connection of serv-b", "serv-a serv-b": "Both nodes"} {
		v := samples.All["healthy"]()
		v.Groups[1].Owner = "serv-a"
		v.Warn("link_lossy", "serv-b eth0", "the link loses packets")
		for node := range strings.FieldsSeq(lossy) {
			v.Troubles = append(v.Troubles, problem.Trouble{Node: node, Kind: "node_lossy", Subject: node, Text: node + " loses packets"})
		}
		if list := Of(v).Problems; len(list) != 1 || !strings.Contains(fmt.Sprint(list[0].Next[0]), want) {
			t.Errorf("%s: got %+v, want one problem whose first step has %q", lossy, list, want)
		}
	}
}

func TestNoSwitchoverIsAdvisedToACopyThatIsBehind(t *testing.T) {
	v := samples.All["healthy"]()
	v.Groups = v.Groups[:1]
	v.Mirrors = []model.MirrorView{{Group: v.Groups[0].Key, Name: "r0", Connection: "WFConnection", Disk: "UpToDate", PeerDisk: "Outdated"}}
	v.Warn("node_lossy", v.Groups[0].Owner, "it loses packets")
	if next := fmt.Sprint(Of(v).Problems[0].Next); strings.Contains(next, "hb move") || !strings.Contains(next, "runbook") {
		t.Errorf("the advice is %s, want the runbook instead of a switchover", next)
	}
}
