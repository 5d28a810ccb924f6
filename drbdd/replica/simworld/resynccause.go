package simworld

import (
	"strings"

	"example.org/classicha.git/drbdd/replica"
)

// requests records what the operator has asked for in a run, on either node.
type requests struct{ invalidate, chooseDirection, discardMyData bool }

func (r *requests) add(do replica.Verb) {
	switch do := do.(type) {
	case replica.Invalidate, replica.InvalidateRemote:
		r.invalidate = true
	case replica.ResyncMarked:
		r.chooseDirection = true
	case replica.Connect:
		r.discardMyData = r.discardMyData || do.Options.DiscardMyData
	}
}

// checkResyncCause checks R1 for a log line of n: a known cause directly precedes each "Began resync",
// and that cause blames no command or option that the simulator has not used.
func (n *node) checkResyncCause(line replica.Log) {
	w, previous := n.w, n.lastLog
	n.lastLog = line
	if !strings.HasPrefix(line.Text, "Began resync as ") {
		return
	}
	cause, ok := strings.CutPrefix(previous.Text, "Resync cause: ")
	if !ok || previous.Vol != line.Vol || strings.HasPrefix(cause, "unknown") {
		w.fail("R1", "%s vol %d: a resync begins without a known cause, after the line %q", n, line.Vol, previous.Text)
		return
	}
	for _, blamed := range []struct {
		word string
		used bool
	}{
		{"invalidate", w.requested.invalidate},
		{"--reset-bitmap=no", w.requested.chooseDirection},
		{"--discard-my-data", w.requested.discardMyData},
		{"after-sb", w.p.policies()},
		{"pull-ahead", w.p.net.OnCongestion == replica.PullAhead},
		{"grown", w.sizes.grow},
	} {
		if !blamed.used && strings.Contains(cause, blamed.word) {
			w.fail("R1", "%s vol %d: the cause of a resync is logged as %q, which has not happened in this run", n, line.Vol, cause)
		}
	}
}
