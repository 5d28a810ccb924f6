package hbmonview

import (
	"fmt"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/internal/screen"
	"example.org/classicha.git/internal/wording"
)

// Severity is how bad things are.
type Severity int

// Severities in rising order.
const (
	OK Severity = iota
	Busy
	Warning
	Critical
)

// String is the first word of the summary.
func (s Severity) String() string { return [...]string{"OK", "BUSY", "WARNING", "CRITICAL"}[s] }

func (s Severity) style() screen.Style {
	return [...]screen.Style{screen.Green, screen.Cyan, screen.Yellow, screen.Red}[s] | screen.Bold
}

// Summary says in one sentence how the cluster is, the worst first:
//
//	OK: 2 of 2 nodes active, 2 of 2 groups running
//	CRITICAL: group b failed on node1; 1 of 2 nodes active (node2 is dead), 1 of 2 groups running
func Summary(v cluster.View) (Severity, string) {
	sev := OK
	worse := func(s Severity) { sev = max(sev, s) }
	var worst, troubles []string

	nodes, active, links := 0, 0, 0
	var away []string
	for _, n := range v.Nodes {
		for _, l := range n.Links {
			if l.Status != "up" && n.Status != "dead" && n.Type != "ping" && n.Name != v.Node {
				links++
			}
		}
		if n.Type == "ping" {
			if n.Status == "dead" {
				troubles = append(troubles, fmt.Sprintf("ping node %s does not answer", n.Name))
				worse(Warning)
			}
			continue
		}
		nodes++
		if n.Status == "active" {
			active++
			continue
		}
		word := n.Status
		if n.Maintenance != nil && n.Maintenance.Left {
			word = "stopped in maintenance"
		}
		away = append(away, n.Name+" is "+word)
		if n.Status == "dead" {
			worse(Warning)
		} else {
			worse(Busy)
		}
	}

	running := 0
	for _, g := range v.Groups {
		switch {
		case g.State == "running":
			running++
		case g.State == "failed" || g.State == "stuck":
			worst = append(worst, strings.TrimSpace(fmt.Sprintf("group %s %s %s", g.Key, stateWord(g.State), on(g, v.Node))))
			worse(Critical)
		case g.State == "starting" || g.State == "stopping" || !v.Stable || v.Shutdown:
			worse(Busy)
		default:
			worst = append(worst, fmt.Sprintf("group %s runs nowhere", g.Key)+keptFrom(v))
			worse(Critical)
		}
	}
	for _, n := range v.Nodes {
		if m := n.Maintenance; m != nil && !m.Left {
			troubles = append(troubles, inMaintenance(n, v))
			worse(Warning)
		}
	}
	if links > 0 {
		troubles = append(troubles, fmt.Sprintf("%s dead", wording.Count(links, "link is", "links are")))
		worse(Warning)
	}
	if v.Shutdown {
		troubles = append(troubles, v.Node+" is stopping")
		worse(Busy)
	}
	if !v.Stable || v.Standby != "" {
		worse(Busy)
	}
	for _, t := range v.Troubles {
		if t.Critical {
			worst = append(worst, t.Text)
			worse(Critical)
		} else {
			troubles = append(troubles, t.Text)
			worse(Warning)
		}
	}
	if sev == OK && len(v.Warnings) > 0 { // OK means that nothing is to be done
		troubles = append(troubles, v.Warnings[0])
		worse(Warning)
	}
	if len(v.Warnings) > 0 {
		worse(Warning)
	}

	text := fmt.Sprintf("%d of %s active", active, wording.Count(nodes, "node", "nodes"))
	if len(away) > 0 {
		text += " (" + strings.Join(away, ", ") + ")"
	}
	if len(v.Groups) > 0 {
		text += fmt.Sprintf(", %d of %s running", running, wording.Count(len(v.Groups), "group", "groups"))
	}
	if troubles = append(worst, troubles...); len(troubles) > 0 {
		text = strings.Join(troubles, "; ") + "; " + text
	}
	return sev, text
}

// inMaintenance says since when, and why.
func inMaintenance(n cluster.NodeView, v cluster.View) string {
	text := n.Name + " is in maintenance for " + age(v.Now.Sub(n.Maintenance.Since))
	if n.Maintenance.Reason != "" {
		text += " (" + n.Maintenance.Reason + ")"
	}
	return text
}

// keptFrom says who could run a group, and must not.
func keptFrom(v cluster.View) string {
	for _, n := range v.Nodes {
		if n.Maintenance != nil && !n.Maintenance.Left {
			return fmt.Sprintf(" (\"hb_maint off\" on %s lets it start)", n.Name)
		}
	}
	return ""
}

// on says where a group failed.
func on(g cluster.GroupView, us string) string { return "on " + strings.Join(failedOn(g, us), " and ") }

// failedOn are the nodes that a group failed on, the one that answers for it first.
func failedOn(g cluster.GroupView, us string) []string {
	nodes := []string{g.Owner}
	if g.Owner == "" {
		nodes[0] = us
	}
	for _, n := range g.FailedOn {
		if n != nodes[0] {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

func stateWord(state string) string {
	if state == "stuck" {
		return "cannot be stopped"
	}
	return state
}
