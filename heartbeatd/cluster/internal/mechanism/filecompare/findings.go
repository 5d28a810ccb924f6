package filecompare

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// This file turns the manifests of two nodes into warnings.

const (
	// Settle is how long a finding must last before it is reported. The nodes scan every 3 s, so a file that is
	// changed on all nodes at once seems to differ for a moment.
	Settle = 7 * time.Second

	// MaxNamed is the number of files that one sentence names.
	MaxNamed = 5
)

// finding is a path that differs from a peer's, or that one of the two nodes cannot read.
type finding struct {
	path       string // printable
	detail     string // what differs, or why it cannot be read
	unknownOn  string // the node that cannot read it; empty for a difference
	onlyTarget bool   // it is an equal link that leads to something else
	since      time.Time
	reported   bool
}

// compare renews the findings after one of the two manifests has changed.
func (c *Comparer) compare(node int) {
	p, name := &c.peers[node], c.Nodes[node]
	ours, theirs := c.ours.comparableWith(p.known.id).manifest, p.known.manifest
	if ours == nil {
		return
	}
	var list []finding
	if ours.Lines != theirs.Lines && ours.Lines != "" && theirs.Lines != "" {
		list = append(list, finding{path: "haext.cf", detail: "the lines same or per_node; reload heartbeat after the copy"})
	}
	for _, e := range ours.Unknowns(theirs) {
		list = append(list, finding{path: manifest.Printable(e.Path), detail: e.Sum, unknownOn: c.Node()})
	}
	for _, e := range theirs.Unknowns(ours) {
		list = append(list, finding{path: manifest.Printable(e.Path), detail: model.OneField(e.Sum), unknownOn: name})
	}
	for _, d := range manifest.Topmost(manifest.Compare(ours, theirs)) {
		list = append(list, finding{path: manifest.Printable(d.Path), detail: d.Aspect(c.Node(), name), onlyTarget: d.OnlyTarget()})
	}
	earlier := map[[2]string]finding{}
	for _, x := range p.findings {
		earlier[[2]string{x.path, x.unknownOn}] = x
	}
	for i := range list {
		x := &list[i]
		x.since = c.cluster.Now()
		if old, ok := earlier[[2]string{x.path, x.unknownOn}]; ok {
			x.since, x.reported = old.since, old.reported
		}
	}
	if len(list) == 0 && slices.ContainsFunc(p.findings, func(x finding) bool { return x.reported }) {
		c.out.Logf(model.Info, "the compared files are the same on %s and %s again", c.Node(), name)
	}
	p.findings, p.compared = list, p.compared || len(list) == 0
}

// report logs the findings that have settled. It needs no timer of its own: every heartbeat leads here.
func (c *Comparer) report(node int) {
	var changed []string
	for i := range c.peers[node].findings {
		if x := &c.peers[node].findings[i]; !x.reported && c.cluster.Alive(node) && model.Due(c.cluster.Now(), x.since.Add(Settle)) {
			x.reported, c.peers[node].compared = true, true
			if !slices.Contains(changed, x.unknownOn) {
				changed = append(changed, x.unknownOn)
			}
		}
	}
	for _, unknownOn := range changed {
		c.out.Logf(model.Warn, "%s", c.trouble(node, unknownOn).Text)
	}
}

func (p *peer) reported(unknownOn string) (list []finding) {
	for _, x := range p.findings {
		if x.reported && x.unknownOn == unknownOn {
			list = append(list, x)
		}
	}
	return list
}

// Differing returns at most limit paths that are reported as different on a node.
func (c *Comparer) Differing(node, limit int) (paths []string) {
	list := c.peers[node].reported("")
	for _, x := range list[:min(len(list), limit)] {
		paths = append(paths, x.path)
	}
	return paths
}

// Subject is that of the problem that names the differences.
const Subject = "files"

// DifferOnlyIn reports whether there are differences from a node, and the patterns cover all of them.
func (c *Comparer) DifferOnlyIn(node int, patterns []string) bool {
	list, covered := c.peers[node].reported(""), manifest.NewPatterns(patterns)
	return len(list) > 0 && !slices.ContainsFunc(list, func(x finding) bool { return !covered.Cover(x.path) })
}

// Troubles returns the differences from a node, and what either of the two cannot read.
func (c *Comparer) Troubles(node int) (list []problem.Trouble) {
	for _, unknownOn := range []string{"", c.Node(), c.Nodes[node]} {
		if t := c.trouble(node, unknownOn); t.Text != "" {
			list = append(list, t)
		}
	}
	return list
}

// trouble describes the differences from a node, or what the node unknownOn cannot read. Its text is empty if there is
// nothing to report.
func (c *Comparer) trouble(node int, unknownOn string) problem.Trouble {
	list, name := c.peers[node].reported(unknownOn), c.Nodes[node]
	if len(list) == 0 {
		return problem.Trouble{}
	}
	var parts []string
	for _, x := range list[:min(len(list), MaxNamed)] {
		parts = append(parts, x.path+" ("+x.detail+")")
	}
	names := strings.Join(parts, ", ")
	if more := len(list) - len(parts); more > 0 {
		names += fmt.Sprintf(" and %d more", more)
	}
	if unknownOn == "" {
		const propagate = "run hb apply on the node that has the correct files"
		t := problem.Trouble{Node: name, Kind: model.KindDrift, Subject: Subject, Text: fmt.Sprintf("files are not the same on %s and %s", c.Node(), name)}.Quote(": ", names)
		if slices.ContainsFunc(list, func(x finding) bool { return x.onlyTarget }) {
			t = t.Advise(problem.AfterSemicolon, "list the link's target under same or per_node in haext.cf")
			t.Text += ", and " + propagate
		} else {
			t.Text += "; " + propagate
		}
		return t
	}
	text := fmt.Sprintf("%s cannot compare %s; fix the cause, or list the path under per_node in haext.cf", unknownOn, names)
	if list[0].path == "/" {
		text = fmt.Sprintf("%s cannot compare its files with those of the other nodes: %s", unknownOn, list[0].detail)
	}
	return problem.Trouble{Node: unknownOn, Kind: model.KindFilesUnknown, Subject: unknownOn, Text: text, Relayed: unknownOn == name && c.cluster.SendsAlerts(node)}
}
