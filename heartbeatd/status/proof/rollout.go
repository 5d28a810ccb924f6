package proof

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster"
)

// This file keeps the findings that came with 0.7.0 out of an upgrade. The hb rolling of 0.6.0 takes each kind that it does
// not know for a reason to stop, and it still waits for OK after it has upgraded the last node.

// These words follow the serial number of a report. A release ignores the words that it does not know.
const (
	wordPrevious  = "L1" // Without it, 0.6.0 would hide its own findings. It would also hide them for the word "U".
	wordCurrent   = "L2" // The sender knows the findings of 0.7.0.
	wordUpgrading = "U2" // It has seen a peer without L2, and a verb has been unfinished ever since.
)

type rollout struct {
	current   map[string]bool // This has the last report of each peer, also of a dead one.
	upgrading bool
	complete  bool
}

func (t *Tracker) followRollout(v *cluster.View) {
	r, older, unknown, awaited := &t.rollout, false, false, false
	if r.current == nil {
		r.current = map[string]bool{}
	}
	for _, n := range v.Nodes {
		if peer := t.peers[n.Name]; peer != nil {
			r.current[n.Name] = slices.Contains(peer.words, wordCurrent)
			awaited = awaited || slices.Contains(peer.words, wordUpgrading)
		}
		current, heard := r.current[n.Name]
		older = older || heard && !current
		unknown = unknown || !heard && n.Name != v.Node && n.Type != "ping" && n.Status != "dead"
	}
	r.upgrading = older || r.upgrading && t.VerbNoted
	r.complete = t.Enabled && !unknown && !r.upgrading && !awaited
}

// Current reports whether all nodes run 0.7.0 or later, and the verb that has upgraded them has ended.
// It is never true without "proofs yes", because the nodes then send no reports.
func (t *Tracker) Current() bool { return t.rollout.complete }

func (r *rollout) words() string {
	words := " " + wordPrevious + " " + wordCurrent
	if r.upgrading {
		words += " " + wordUpgrading
	}
	return words
}
