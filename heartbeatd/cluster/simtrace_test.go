package cluster

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"sync"
	"testing"
	"time"

	"example.org/classicha.git/internal/sim"
	"example.org/classicha.git/internal/sim/seeds"
	"example.org/classicha.git/internal/sim/tracehash"
)

// This file computes the trace hashes of the simulation (docs/internals/simulations.md).

var (
	updateHashes = flag.Bool("update", false, "rewrite the trace hashes in testdata")
	actionsFile  = flag.String("actions", "", "with HB_SEED: write one line for each action of the run to this `file`")
)

// hashActions adds the actions of one step to the trace, if the run is hashed.
func (n *simNode) hashActions(now time.Time, actions []Action) {
	if n.w.hashes == nil {
		return
	}
	for _, a := range actions {
		effect, text := splitText(a)
		n.w.hashes.Add(n.i+1, now, effect, text)
	}
}

// splitText separates the effect of an action from its text for people. Either one can be nil.
func splitText(a Action) (effect, text any) {
	switch a := a.(type) {
	case Log:
		return nil, a
	case Emergency:
		return Emergency{}, a.Reason
	case Alert:
		text, a.Reason = a.Reason, ""
		return a, text
	case ByHandDone:
		text, a.Text = a.Text, ""
		return a, text
	case MaintainDone:
		if a.Refused != "" {
			text, a.Refused = a.Refused, "refused"
		}
		return a, text
	case Send:
		return hashedSend{a.Type, frameText(a.Datagram), frameText(a.Line)}, nil
	case Deliver:
		return hashedDelivery(a), nil
	case RunRC:
		return hashedScript(a), nil
	}
	return a, nil
}

// These types print the messages in an action as text on one line, and without addresses, so that two lists can be compared.
type (
	hashedSend struct {
		Type           string
		Datagram, Line frameText
	}
	frameText      []byte
	hashedDelivery Deliver
	hashedScript   RunRC
)

func (f frameText) String() string      { return fmt.Sprintf("%q", []byte(f)) }
func (a hashedDelivery) String() string { return fmt.Sprintf("%q", a.Msg) }
func (a hashedScript) String() string   { return fmt.Sprintf("%s %q", a.Type, a.Msg) }

// playHashed runs the world and adds its actions to the trace. No action shows the counters, so they are added at the end.
func (w *simWorld) playHashed(trace *tracehash.Trace) {
	w.hashes = trace
	for _, n := range w.play().nodes {
		if n.core != nil {
			trace.Add(n.i+1, n.core.now, n.core.counters, nil)
		}
	}
}

// runHashed runs seeds until ten have failed. It also returns the hashes of those seeds that have committed ones, and the
// exceptions that have applied.
func runHashed(newWorld worldMaker, first, count uint64) ([]seeds.Failed, tracehash.Table, sim.Tally) {
	var mu sync.Mutex
	table, excepted := tracehash.Table{}, sim.Tally{}
	failed := seeds.Run(first, count, 10, func(seed uint64) error {
		w := newWorld(seed, soundRules, false)
		if seed > tracehash.Seeds {
			w.play()
		} else {
			w.playHashed(&tracehash.Trace{})
		}
		mu.Lock()
		defer mu.Unlock()
		if w.hashes != nil {
			table[seed] = w.hashes.Sums()
		}
		excepted.Add(w.excepted)
		return w.firstError()
	})
	return failed, table, excepted
}

// listActions runs a world and writes its actions to the file that -actions names.
func listActions(t *testing.T, w *simWorld) {
	t.Helper()
	var list bytes.Buffer
	w.playHashed(&tracehash.Trace{List: &list})
	if err := w.firstError(); err != nil {
		t.Error(err)
	}
	if err := os.WriteFile(*actionsFile, list.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
}

// TestTraceHashes checks that each of the two hashes reacts to its own kind of change only.
func TestTraceHashes(t *testing.T) {
	sums := func(a Action) tracehash.Sums {
		n := simNode{w: &simWorld{hashes: &tracehash.Trace{}}}
		n.hashActions(t0, []Action{a})
		return n.w.hashes.Sums()
	}
	for _, c := range []struct {
		before, after Action
		onlyText      bool
	}{
		{Log{Text: "a"}, Log{Text: "b"}, true},
		{Alert{Node: "node1", Reason: "a"}, Alert{Node: "node1", Reason: "b"}, true},
		{Emergency{Reason: "a"}, Emergency{Reason: "b"}, true},
		{ByHandDone{Text: "a"}, ByHandDone{Text: "b"}, true},
		{MaintainDone{Refused: "a"}, MaintainDone{Refused: "b"}, true},
		{Alert{Node: "node1", Reason: "a"}, Alert{Node: "node2", Reason: "a"}, false},
		{Send{Datagram: []byte("a")}, Send{Datagram: []byte("b")}, false},
		{Run{Groups: []int{0}}, Run{Groups: []int{1}}, false},
		{Fence{Node: "node1"}, Fence{Node: "node2"}, false},
	} {
		before, after := sums(c.before), sums(c.after)
		if (before.Texts != after.Texts) != c.onlyText || (before.Behaviour == after.Behaviour) != c.onlyText {
			t.Errorf("%+v and %+v have the hashes %+v and %+v; only the text differs: %v", c.before, c.after, before, after, c.onlyText)
		}
	}
}
