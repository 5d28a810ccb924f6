package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/internal/manifest"
)

// This file turns the manifests of two nodes into warnings.

// KindFilesUnknown is the problem of files that must be equal on all nodes but cannot be read on one of them.
const KindFilesUnknown = "config_unchecked"

const (
	// filesSettle is how long a finding must last before it is reported. The nodes scan every 3 s, so a file that is
	// changed on all nodes at once seems to differ for a moment.
	filesSettle = 7 * time.Second

	maxFileFindings = 100 // for each peer, in the JSON status and the metrics
	maxFilesNamed   = 5   // in one sentence
)

// fileFinding is a path that differs from a peer's, or that one of the two nodes cannot read.
type fileFinding struct {
	path      string // printable
	detail    string // what differs, or why it cannot be read
	unknownOn string // the node that cannot read it; empty for a difference
	since     time.Time
	reported  bool
}

// compareFiles renews the findings after one of the two manifests has changed.
func (n *Node) compareFiles(p *peer) {
	f := &p.picture.files
	ours, theirs := n.files.comparableWith(f.known.id).manifest, f.known.manifest
	if ours == nil {
		return
	}
	var list []fileFinding
	if ours.Lines != theirs.Lines && ours.Lines != "" && theirs.Lines != "" {
		list = append(list, fileFinding{path: "haext.cf", detail: "the lines same or per_node; reload heartbeat after the copy"})
	}
	for _, e := range ours.Unknowns(theirs) {
		list = append(list, fileFinding{path: manifest.Printable(e.Path), detail: e.Sum, unknownOn: n.cfg.Node})
	}
	for _, e := range theirs.Unknowns(ours) {
		list = append(list, fileFinding{path: manifest.Printable(e.Path), detail: oneField(e.Sum), unknownOn: p.name})
	}
	for _, d := range manifest.Topmost(manifest.Compare(ours, theirs)) {
		list = append(list, fileFinding{path: manifest.Printable(d.Path), detail: d.Aspect(n.cfg.Node, p.name)})
	}
	earlier := map[[2]string]fileFinding{}
	for _, x := range f.findings {
		earlier[[2]string{x.path, x.unknownOn}] = x
	}
	for i := range list {
		x := &list[i]
		x.since = n.now
		if old, ok := earlier[[2]string{x.path, x.unknownOn}]; ok {
			x.since, x.reported = old.since, old.reported
		}
	}
	if len(list) == 0 && slices.ContainsFunc(f.findings, func(x fileFinding) bool { return x.reported }) {
		n.log(Info, "the compared files are the same on %s and %s again", n.cfg.Node, p.name)
	}
	f.findings = list
}

// reportFiles logs the findings that have settled. It needs no timer of its own: every heartbeat leads here.
func (n *Node) reportFiles(p *peer) {
	var changed []string
	for i := range p.picture.files.findings {
		if x := &p.picture.files.findings[i]; !x.reported && p.alive() && n.due(x.since.Add(filesSettle)) {
			x.reported = true
			if !slices.Contains(changed, x.unknownOn) {
				changed = append(changed, x.unknownOn)
			}
		}
	}
	for _, unknownOn := range changed {
		n.log(Warn, "%s", n.filesTrouble(p, unknownOn).Text)
	}
}

func (f *peerFiles) reported(unknownOn string) (list []fileFinding) {
	for _, x := range f.findings {
		if x.reported && x.unknownOn == unknownOn {
			list = append(list, x)
		}
	}
	return list
}

// differing returns at most limit paths that are reported as different.
func (f *peerFiles) differing(limit int) (paths []string) {
	list := f.reported("")
	for _, x := range list[:min(len(list), limit)] {
		paths = append(paths, x.path)
	}
	return paths
}

// filesTrouble describes the differences from p, or what the node unknownOn cannot read. Its text is empty if there is
// nothing to report.
func (n *Node) filesTrouble(p *peer, unknownOn string) Trouble {
	list := p.picture.files.reported(unknownOn)
	if len(list) == 0 {
		return Trouble{}
	}
	var parts []string
	for _, x := range list[:min(len(list), maxFilesNamed)] {
		parts = append(parts, x.path+" ("+x.detail+")")
	}
	names := strings.Join(parts, ", ")
	if more := len(list) - len(parts); more > 0 {
		names += fmt.Sprintf(" and %d more", more)
	}
	if unknownOn == "" {
		return Trouble{Node: p.name, Kind: KindDrift, Subject: "files",
			Text: fmt.Sprintf("files are not the same on %s and %s: %s; run ha_propagate on the node that has the correct files", n.cfg.Node, p.name, names)}
	}
	text := fmt.Sprintf("%s cannot compare %s; fix the cause, or list the path under per_node in haext.cf", unknownOn, names)
	if list[0].path == "/" {
		text = fmt.Sprintf("%s cannot compare its files with those of the other nodes: %s", unknownOn, list[0].detail)
	}
	return Trouble{Node: unknownOn, Kind: KindFilesUnknown, Subject: unknownOn, Text: text, Relayed: unknownOn == p.name && p.picture.tells}
}

func (n *Node) viewFiles(v *View) {
	for _, p := range n.others {
		if !p.alive() || len(p.picture.files.findings) == 0 {
			continue
		}
		for _, unknownOn := range []string{"", n.cfg.Node, p.name} {
			if t := n.filesTrouble(p, unknownOn); t.Text != "" && !slices.Contains(v.Troubles, t) {
				v.addTrouble(t)
			}
		}
		for _, name := range p.picture.files.differing(maxFileFindings) {
			if d := (DriftView{File: name, Node: p.name}); !slices.Contains(v.Drift, d) {
				v.Drift = append(v.Drift, d)
			}
		}
	}
}
