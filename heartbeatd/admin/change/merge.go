package change

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/service/samefiles"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/wording"
)

// This file decides which version of each file is in effect, and which one the operator wants. It is pure.

// running returns the version of a file that the node is known to use.
func (n *node) running(name string) (text string, known bool) {
	if files.IsDRBD(name) {
		return n.disk[name], len(n.Up) > 0 && len(n.Unadjusted) == 0
	}
	if config.IsSecretFile(name) { // The daemon reads it for each use, so an edit is found only by comparing.
		return "", false
	}
	return n.Loaded[name], n.Loaded != nil
}

// recorded returns the version that the last change has left on a node.
func (v *survey) recorded(n *node, name string) (text string, known bool) {
	for _, r := range slices.Backward(v.history) {
		switch files := r.result(n.name); {
		case files == nil || !r.covers(name):
		case n.finished != r.ID && r.explains(n, name): // The node was lost during the change.
			return n.disk[name], true
		default:
			return files[name], true
		}
	}
	return "", false
}

// behind reports whether the last change was finished without the node, by nodes that knew all of its changes.
func (v *survey) behind(n *node) bool {
	last, own := v.history.last(), n.history.last()
	if last != nil && last.Phase == failed && slices.Contains(last.Away, n.name) { // The rollback has restored its old files.
		return true
	}
	return last != nil && n.finished != last.ID && (!last.unfinished() || last.next[n.name] == nil) && (own == nil || slices.ContainsFunc(v.nodes, func(other *node) bool {
		return other.history.last() == last && (other.history.find(own.ID) != nil || len(other.history) >= historySize && own.ID < other.history[0].ID)
	}))
}

// inEffect returns the version of a file before the operator's edits.
func (v *survey) inEffect(n *node, name string) string {
	if r := v.history.last(); r.unfinished() && r.next[n.name] != nil {
		return r.old[n.name][name]
	}
	running, isRunning := n.running(name)
	recorded, isRecorded := v.recorded(n, name)
	switch {
	case name == drbddCF:
		return n.drbddInEffect(recorded, isRecorded)
	case isRecorded && !v.behind(n) && slices.ContainsFunc(v.nodes, func(other *node) bool { return other.uses(name, recorded) }):
		return recorded // An edit is not in effect while some node still uses the previous version.
	case isRunning:
		return running
	case isRecorded && recorded == n.disk[name]:
		return recorded
	}
	for _, other := range v.nodes {
		if text, known := other.running(name); known && !v.perNode(name) && !v.behind(other) {
			return withOwnLines(name, text, n.disk[name])
		}
	}
	if isRecorded {
		return recorded
	}
	return n.disk[name]
}

func (n *node) uses(name, text string) bool {
	running, known := n.running(name)
	return known && running == text
}

// version is a file of a node before and after an edit.
type version struct {
	old, now string
	devices  []string
}

// carry returns the target's file with the source's edits of the lines that may differ. The target gets such an edit only
// if the nodes had the same lines, it has not edited them itself, and the new ones would work there.
func carry(name string, source, target version) string {
	return samefiles.WithSlots(name, target.now, source.now, slices.DeleteFunc(samefiles.OwnSlots(name, source.now, target.now), func(slot string) bool {
		return !samefiles.SameSlot(name, source.old, target.old, slot) || !samefiles.SameSlot(name, target.old, target.now, slot) ||
			!samefiles.Portable(name, source.now, slot, source.devices, target.devices)
	}))
}

// adapt returns the source's new version of a file for the target.
func adapt(name string, source, target version) string {
	own := carry(name, source, target)
	if name == drbddCF && source.old != target.old { // The comments are the node's own too.
		return own
	}
	return withOwnLines(name, source.now, own)
}

// versions returns how two nodes have changed a file. For a target that has missed changes, those count as edits.
func (v *survey) versions(m *merged, name string, source, target *node) (from, to version) {
	from = version{m.old[source.name][name], m.next[source.name][name], source.devices}
	to = version{m.old[target.name][name], m.next[target.name][name], target.devices}
	if !v.behind(target) || v.behind(source) {
		return from, to
	}
	for _, r := range v.history { // This finds the first change that the target has missed.
		if last := target.history.last(); (last == nil || r.ID > last.ID || r == last && target.finished != r.ID) && r.old[source.name] != nil && r.covers(name) {
			from.old = r.old[source.name][name]
			break
		}
	}
	return from, to
}

// wanted returns the version that a node's disk asks for, and whether the operator has edited it. What an interrupted change
// has found or written is no edit.
func (v *survey) wanted(n *node, name string) (text string, edited bool) {
	text = n.disk[name]
	if r := v.history.last(); r.unfinished() && r.explains(n, name) {
		return r.result(n.name)[name], false
	}
	return text, text != v.inEffect(n, name)
}

// explains reports whether a node has a version of a file that the change has found or written.
func (r *record) explains(n *node, name string) bool {
	text := n.disk[name]
	found, ok := r.found[n.name][name]
	return r.next[n.name] != nil && (ok && text == found || text == r.old[n.name][name] || text == r.next[n.name][name])
}

// merged has the files of each node.
type merged struct {
	old, next map[string]files.Set
	edits     []string // Each is "FILE on NODE".
	conflicts []conflict
}

// conflict is a file that two nodes have changed differently. The merge has taken the version of the first.
type conflict struct {
	name  string
	nodes [2]*node
}

func (v *survey) merge() merged {
	m := merged{old: map[string]files.Set{}, next: map[string]files.Set{}}
	var sets []files.Set
	for _, n := range v.nodes {
		m.old[n.name], m.next[n.name] = files.Set{}, files.Set{}
		sets = append(sets, n.disk, n.Loaded, v.history.last().result(n.name))
	}
	for _, name := range files.Names(sets...) {
		for _, n := range v.nodes {
			text, edited := v.wanted(n, name)
			if m.old[n.name][name], m.next[n.name][name] = v.inEffect(n, name), text; edited {
				m.edits = append(m.edits, name+" on "+n.name)
			}
		}
		if !v.perNode(name) {
			v.unify(&m, name)
		}
	}
	return m
}

// unify gives all nodes the version of a file that was changed last.
func (v *survey) unify(m *merged, name string) {
	diverged := slices.ContainsFunc(v.nodes, func(n *node) bool { return !equivalent(name, m.old[n.name][name], m.old[v.nodes[0].name][name]) })
	var sources, commenters []*node
	for _, n := range v.nodes {
		text, edited := v.wanted(n, name)
		recorded, isRecorded := v.recorded(n, name)
		outdated := v.behind(n) && (!isRecorded || equivalent(name, text, recorded))
		switch {
		case edited && !equivalent(name, text, m.old[n.name][name]), diverged && !outdated && (text != "" || isRecorded):
			sources = append(sources, n)
		case edited:
			commenters = append(commenters, n)
		}
	}
	if len(sources) == 0 {
		sources = commenters
	}
	if i := slices.IndexFunc(sources, func(n *node) bool { return n.name == v.winners[name] }); i > 0 {
		sources[0], sources[i] = sources[i], sources[0]
	}
	result := map[*node]string{}
	for _, n := range v.nodes {
		result[n] = v.unified(m, name, n, sources)
	}
	for n, text := range result {
		m.next[n.name][name] = text
	}
}

// unified returns a node's new version of a file. The first source decides about the lines that all nodes must have.
func (v *survey) unified(m *merged, name string, n *node, sources []*node) string {
	text := m.next[n.name][name]
	for _, other := range v.nodes {
		from, to := v.versions(m, name, other, n)
		to.now = text
		text = carry(name, from, to)
	}
	if len(sources) == 0 {
		return text
	}
	from, to := v.versions(m, name, sources[0], n)
	if slices.Contains(sources, n) {
		if equivalent(name, from.now, to.now) {
			return text
		}
		m.conflicts = append(m.conflicts, conflict{name, [2]*node{sources[0], n}})
	}
	to.now = text
	return adapt(name, from, to)
}

// describe returns the lines in which two versions differ.
func describe(name, old, next string) string {
	changes := samefiles.Changes(name, old, next)
	if name == config.AuthkeysName && len(changes) > 0 {
		return "    (The keys are secret and not shown.)\n"
	}
	return cmp.Or(listChanges(changes), "    (Only comments or spacing differ.)\n")
}

func listChanges(changes []samefiles.Change) string {
	var b strings.Builder
	for _, c := range changes {
		sign := "-"
		if c.Comes {
			sign = "+"
		}
		fmt.Fprintf(&b, "  %s %s\n", sign, wording.OneLine(c.Text))
	}
	return b.String()
}
