// Package stopnote keeps a service in view while a verb of hb has stopped it, and no group of the cluster runs it.
//
// The verb leaves a Note on all nodes before the stop, and removes it when the service runs again. Each daemon reads the
// note. If the verb has ended without removing it, the service counts as down, which is CRITICAL and sends an alert.
// The package is pure.
package stopnote

import (
	"encoding/json"
	"fmt"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/internal/redact"
)

// Record is the name under which the verbs store the note, and File is its path in the state directory.
const (
	Record = "stopped"
	File   = "changes/progress/" + Record
)

// Kind is that of the problem.
const Kind = "service_left_stopped"

// Note is stored.
type Note struct {
	Name      string   // Messages use this name of the service.
	Resources []string // The service works if all of these run.
	Host      string   // They run on this node outside the cluster.
	// Lost is set instead if the service has not been stopped, but listens on this virtual IP, which the verb takes away.
	Lost string `json:",omitempty"`

	Finish string // This command continues the verb.
	GiveUp string // This one, if it is set, goes back.

	Verb string // This is the verb without its operands, as in "hb add".
	Node string // The verb runs on this node.
}

// Parse reads File. It returns nil unless that has a note.
func Parse(data []byte) *Note {
	var record struct{ Value *Note }
	if json.Unmarshal(data, &record) != nil {
		return nil
	}
	return record.Value
}

// Machine answers for the node of a View.
type Machine interface {
	// VerbRuns reports whether a verb holds the lock of hb.
	VerbRuns(verb string) bool
	// Runs reports whether a resource runs, whoever has started it.
	Runs(word string) bool
}

// Troubles returns what a node reports. The node of the verb reports, or its peers while it is dead. n may be nil.
func (n *Note) Troubles(v *cluster.View, m Machine) []problem.Trouble {
	if n == nil || !n.abandoned(v, m) {
		return nil
	}
	var cause string
	switch {
	case n.Lost != "":
		cause = fmt.Sprintf("may still listen on %s instead of its virtual IP, because %q", n.Lost, n.Finish)
	case slices.ContainsFunc(n.Resources, func(word string) bool { return n.down(v, m, word) }):
		cause = fmt.Sprintf("is down, because %q has stopped it and", n.Finish)
	default:
		return nil
	}
	remedy := "repeat that command"
	if n.GiveUp != "" {
		remedy += fmt.Sprintf(", or go back with %q", n.GiveUp)
	}
	t := problem.Trouble{Kind: Kind, Subject: n.Name, Critical: true, Text: n.Name + " " + cause + " has not finished"}
	return []problem.Trouble{t.Advise(problem.InBrackets, remedy)}
}

func (n *Note) abandoned(v *cluster.View, m Machine) bool {
	if v.Node == n.Node {
		return !m.VerbRuns(n.Verb)
	}
	return slices.ContainsFunc(v.Nodes, func(node cluster.NodeView) bool { return node.Name == n.Node && node.Status == "dead" })
}

// down leaves a resource to the usual monitoring if a group is to run it. A node can only ask its own resources.
func (n *Note) down(v *cluster.View, m Machine, word string) bool {
	managed := slices.ContainsFunc(v.Groups, func(g cluster.GroupView) bool {
		return !g.Disabled && (slices.Contains(g.Resources, word) || slices.Contains(g.Resources, redact.Word(word)))
	})
	return !managed && (v.Node != n.Host || !m.Runs(word))
}

// Watch follows the note over the rounds of a daemon.
type Watch struct{ seen, reported []problem.Trouble }

// Next returns the report after a round. A finding must last for two rounds, because a service that starts at boot may take
// a moment. A repetition of the verb does not end the report, because the service is still down and the attempt may fail.
func (w *Watch) Next(n *Note, v *cluster.View, m Machine) (list []problem.Trouble, changed bool) {
	if w.reported != nil {
		m = withoutVerb{m}
	}
	list = n.Troubles(v, m)
	changed = (list == nil || slices.Equal(list, w.seen)) && !slices.Equal(list, w.reported)
	w.seen = list
	if changed {
		w.reported = list
	}
	return w.reported, changed
}

type withoutVerb struct{ Machine }

func (withoutVerb) VerbRuns(string) bool { return false }
