package fencer

import (
	"cmp"
	"fmt"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/internal/wording"
)

// Gap is a node that this node cannot fence.
type Gap struct {
	Node string
	Why  string // the cause and its remedy
}

// Gaps returns the other nodes for which this node has no usable device.
func (f *Fencer) Gaps() (gaps []Gap) {
	devices := f.known()
	for _, node := range f.members.Nodes {
		if node != f.members.Self && !f.members.CanFence(node, devices) {
			gaps = append(gaps, Gap{node, f.whyNot(node, devices)})
		}
	}
	return gaps
}

func (f *Fencer) whyNot(node string, devices []fence.Device) string {
	for _, d := range devices {
		if why := f.members.Ambiguity(d, node); why != "" {
			return d.Type + " is ambiguous: " + why
		}
	}
	for _, d := range devices {
		switch _, doubt := f.members.Targets(d); {
		case doubt == fence.Ask:
			return d.Type + " has not listed its plugs; run hb check --fence"
		case doubt == fence.Unusable:
			return d.Type + " is not usable as configured; run hb check"
		case d.Listed:
			return fmt.Sprintf("%s lists no plug named %s; write pcmk_host_map", d.Type, node)
		case d.Passive():
			return d.Type + " only confirms a crash; add a device that cuts the power"
		}
	}
	return "no device names it; add a stonith_host line to ha.cf"
}

// maxTrouble is the length of a trouble's text that reaches the peers.
const maxTrouble = 200

// Troubles returns the reasons why fencing, and therefore a failover to this node, might not work now.
func (f *Fencer) Troubles() (list []problem.Trouble) {
	if !f.configured {
		return nil
	}
	add := func(kind, subject, format string, args ...any) {
		list = append(list, problem.Trouble{Kind: kind, Subject: subject, Text: wording.Abridge(fmt.Sprintf(format, args...), maxTrouble)})
	}
	self := f.members.Self
	addDevice := func(kind, subject, state, output, remedy string) {
		t := problem.Trouble{Kind: kind, Subject: subject, Text: "STONITH device " + subject + " " + state}
		remedy += " on " + self
		room := max(maxTrouble-len(t.Text+": ; "+remedy), maxTrouble/5)
		list = append(list, t.Quote(": ", wording.Abridge(output, room)).Advise(problem.AfterSemicolon, remedy))
	}
	for _, g := range f.Gaps() {
		add("fence_no_device", g.Node, "%s cannot fence %s: %s", self, g.Node, g.Why)
	}
	for _, node := range f.members.Nodes {
		if f.isLeftSuspended(node) {
			add(NodeLeftOff, node, "%s", suspendedText(node))
		} else if _, p := f.leftOff(node); p.overdue() {
			add(PowerOnFailed, node, "%s was fenced, and its power-on is retried for only 5 minutes; power it on by hand (%s)", node, cmp.Or(p.Why, "heartbeat was stopped"))
		}
	}
	count := map[string]int{}
	for _, d := range f.View() {
		subject := d.Name()
		if count[d.Name()]++; count[d.Name()] > 1 {
			subject = fmt.Sprintf("%s (%d)", subject, count[d.Name()])
		}
		switch {
		case d.State == cluster.FenceProven, fence.Device{Type: d.Type}.Person(): // Nothing can prove an operator.
		case d.Discredited:
			remedy := "check its address and plug, then run hb check --fence"
			if !d.Off {
				remedy = "repair it, then run hb cleanup"
			}
			addDevice("fence_device_failed", subject, "FAILED and is not used", d.Reason, remedy)
			list[len(list)-1].Critical = true
		case d.State == cluster.FenceFailed:
			addDevice("fence_device_failed", subject, "FAILED", d.Reason, "run hb check --fence")
		case d.Reason != "":
			addDevice("fence_device_unproven", subject, "unproven", d.Reason, "run hb check --fence")
		default:
			addDevice("fence_device_unproven", subject, "is unproven", d.Reason, "run hb check --fence")
		}
	}
	return list
}
