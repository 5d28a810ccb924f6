package health

import (
	"fmt"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/internal/wording"
)

func (j *judge) pingNodes() {
	for _, n := range j.v.Nodes {
		if n.Type == "ping" && n.Status == "dead" {
			j.add(byText, model.KindPingDead, n.Name, j.v.Node, fmt.Sprintf("ping node %s does not answer", n.Name))
		}
	}
}

func (j *judge) nodes() {
	for _, n := range j.v.Nodes {
		if n.Type == "ping" {
			continue
		}
		switch state := "node " + n.Name + " is " + nodeState(n); {
		case n.Status == "dead" || n.Left:
			j.add(byCount, model.KindNodeDead, n.Name, n.Name, state)
		case n.Status != "active":
			j.add(byCount, "node_starting", n.Name, n.Name, state)
		case j.late(n):
			j.add(ifOnlyCause, kindNodeLate, n.Name, n.Name,
				fmt.Sprintf("no heartbeat has come from %s for %s", n.Name, wording.Age(time.Duration(n.LastMS)*time.Millisecond)))
		case n.FilesPending:
			f := j.add(ifOnlyCause, "config_pending", n.Name, j.v.Node, "the files of "+j.v.Node+" and "+n.Name+" are still being compared")
			if j.history.age(condition{uncompared, n.Name}) > compareLimit {
				f.Severity = Warning
			}
		}
		if m := n.Maintenance; m != nil && !m.Left {
			text := n.Name + " is in maintenance for " + wording.Age(j.v.Now.Sub(m.Since))
			if m.Reason != "" {
				text += " (" + m.Reason + ")"
			}
			j.add(byText, model.KindMaintenance, n.Name, n.Name, text)
		}
	}
	for _, n := range j.v.Nodes {
		if dead := deadLinksTo(j.v, n); len(dead) > 0 {
			t := problem.Trouble{Kind: model.KindLinkDead, Subject: n.Name, Node: j.v.Node, Text: j.v.Node + " receives no heartbeats from " + n.Name}
			j.addTrouble(byCount, t.Quote(" on ", strings.Join(dead, ", ")))
		}
	}
}

// compareLimit is long, because a serial line transfers a list of files slowly.
const compareLimit = 5 * time.Minute

const kindNodeLate = "heartbeat_late"

// late reports whether the last status of a node is too old to count as evidence, although the node is not dead yet.
func (j *judge) late(n cluster.NodeView) bool {
	return j.v.DeadtimeMS > 0 && n.LastMS > max(j.v.DeadtimeMS/2, 2*j.v.KeepaliveMS)
}

// transition covers a node that is stopping, and a negotiation between the nodes that does not end.
func (j *judge) transition() {
	v := j.v
	if v.Shutdown {
		j.add(byText, "node_stopping", v.Node, v.Node, v.Node+" is stopping")
	}
	switch age := j.history.age(unsettled); {
	case age > transitionLimit:
		j.add(ifOnlyCause, "transition_stalled", v.Node, v.Node, fmt.Sprintf("the cluster has been in transition for %s", wording.Age(age)))
	case !v.Stable || v.Standby != "":
		j.add(byCount, "transition", v.Node, v.Node, "the nodes are negotiating which of them runs each group")
	}
}

func nodeState(n cluster.NodeView) string {
	if n.Maintenance != nil && n.Maintenance.Left {
		return "stopped in maintenance"
	}
	if n.Left && n.Status != "dead" { // It counts as dead only after deadtime.
		return "stopped"
	}
	return n.Status
}

func deadLinksTo(v cluster.View, n cluster.NodeView) (names []string) {
	unheard := v.Status == "init" || v.Status == "up" // This node has just started, and has had no time to hear anything.
	if unheard || n.Status == "dead" || n.Left || n.Type == "ping" || n.Name == v.Node {
		return nil
	}
	for _, l := range n.Links {
		if l.Status != "up" {
			names = append(names, l.Name)
		}
	}
	return names
}

func deadLinks(v cluster.View) (count int) {
	for _, n := range v.Nodes {
		count += len(deadLinksTo(v, n))
	}
	return count
}

func nodeCount(v cluster.View) string {
	members := 0
	var away []string
	for _, n := range v.Nodes {
		if n.Type == "ping" {
			continue
		}
		members++
		if n.Status != "active" || n.Left {
			away = append(away, n.Name+" is "+nodeState(n))
		}
	}
	text := fmt.Sprintf("%d of %s active", members-len(away), wording.Count(members, "node", "nodes"))
	if len(away) > 0 {
		text += " (" + strings.Join(away, ", ") + ")"
	}
	return text
}
