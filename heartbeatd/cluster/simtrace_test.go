package cluster

import (
	"bytes"
	"os"
	"sync"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"

	"example.org/classicha.git/internal/sim"
	"example.org/classicha.git/tests/kit/seeds"
	"example.org/classicha.git/tests/kit/tracehash"
)

// This file computes the trace hashes of the simulation (docs/internals/simulations.md).

// TraceFlags are shared with the scripted cases.
var TraceFlags = tracehash.NewFlags()

// HashStep is coretrace.Add, which the tests inside this package cannot import.
var HashStep func(trace *tracehash.Trace, daemon int, now time.Time, node *Node, actions []Action)

// playHashed runs the world and adds its actions to the trace. No action shows the counters, so they are added at the end.
func (w *simWorld) playHashed(trace *tracehash.Trace) {
	w.hashes = trace
	for _, n := range w.play().nodes {
		if n.core != nil {
			trace.Add(n.i+1, n.core.clock.Now, n.core.log.Counters, nil)
		}
	}
}

// runHashed runs seeds until ten have failed. It also returns the hashes of those seeds that have committed ones, and the
// exceptions that have applied.
func runHashed(newWorld worldMaker, first, count uint64) ([]seeds.Failed, tracehash.Table, sim.Tally) {
	var mu sync.Mutex
	table, excepted := tracehash.Table{}, sim.Tally{}
	failed := seeds.Run(first, count, 10, func(seed uint64) error {
		w := newWorld(seed, mutation.None, false)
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
	if err := os.WriteFile(TraceFlags.Actions, list.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
}
