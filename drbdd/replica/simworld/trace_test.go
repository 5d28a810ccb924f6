package simworld_test

import (
	"bytes"
	"flag"
	"io"
	"os"
	"sync"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/replica/internal/tracetest"
	"example.org/classicha.git/drbdd/replica/simworld"
	"example.org/classicha.git/tests/kit/tracehash"
)

// sampleSeeds is the number of seeds, from 1 on, that each simulation runs without RP_SEEDS. Their trace hashes are committed.
const sampleSeeds = 20

var (
	update      = flag.Bool("update", false, "rewrite the trace hashes in testdata")
	actionsFile = flag.String("actions", "", "with RP_SEED: write one line for each action of the run to this `file`")
)

// trace hashes the actions of all cores of one run.
type trace struct {
	tracehash.Trace
	daemons int // how many have started
}

// wrap returns a factory whose cores add their actions to the trace.
func (tr *trace) wrap(f simworld.Factory) simworld.Factory {
	return func(cfg replica.Config, seed uint64) simworld.Core {
		tr.daemons++
		return &tracedCore{Core: f(cfg, seed), recorder: tracetest.Recorder{Trace: &tr.Trace, Daemon: tr.daemons}}
	}
}

type tracedCore struct {
	simworld.Core
	recorder tracetest.Recorder
}

func (c *tracedCore) Step(now time.Time, ev replica.Event) []replica.Action {
	return c.recorder.Add(c.Core.(tracetest.Core), now, c.Core.Step(now, ev))
}

// hashing returns a simulation that also puts the hashes of the first seeds into table.
func hashing(one kind, table tracehash.Table) kind {
	var mu sync.Mutex
	return func(seed uint64, f simworld.Factory, verbose io.Writer) (simworld.Stats, error) {
		if seed > sampleSeeds {
			return one(seed, f, verbose)
		}
		var tr trace
		stats, err := one(seed, tr.wrap(f), verbose)
		mu.Lock()
		defer mu.Unlock()
		table[seed] = tr.Sums()
		return stats, err
	}
}

// listActions runs one seed and writes its actions to the file that -actions names.
func listActions(t *testing.T, one kind, seed uint64) {
	t.Helper()
	var list bytes.Buffer
	tr := trace{Trace: tracehash.Trace{List: &list}}
	if _, err := one(seed, tr.wrap(core), nil); err != nil {
		t.Error(err)
	}
	if err := os.WriteFile(*actionsFile, list.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
}

// checkHashes compares the hashes of the seeds that have run with the committed ones. With -update it rewrites those.
func checkHashes(t *testing.T, got tracehash.Table) {
	t.Helper()
	tracehash.Check(t, got, *update, "./drbdd/replica/simworld", "RP_SEED")
}

// TestTraceHashes checks that each of the two hashes reacts to its own kind of change only.
func TestTraceHashes(t *testing.T) {
	sums := func(edit func(replica.Action) replica.Action) tracehash.Sums {
		var tr trace
		edited := func(cfg replica.Config, seed uint64) simworld.Core { return editedCore{core(cfg, seed), edit} }
		if _, err := simworld.RunCrowded(1, tr.wrap(edited), nil); err != nil {
			t.Fatal(err)
		}
		return tr.Sums()
	}
	plain := sums(func(a replica.Action) replica.Action { return a })
	reworded := sums(func(a replica.Action) replica.Action {
		if line, ok := a.(replica.Log); ok {
			line.Text += "."
			return line
		}
		return a
	})
	if reworded.Behaviour != plain.Behaviour || reworded.Texts == plain.Texts {
		t.Errorf("reworded log lines turn %+v into %+v, want a change of the texts only", plain, reworded)
	}
	// The simulator ignores this field, so nothing else in the run changes.
	changed := sums(func(a replica.Action) replica.Action {
		if run, ok := a.(replica.RunHandler); ok {
			run.Again = !run.Again
			return run
		}
		return a
	})
	if changed.Behaviour == plain.Behaviour || changed.Texts != plain.Texts {
		t.Errorf("a changed action turns %+v into %+v, want a change of the behaviour only", plain, changed)
	}
}

// editedCore passes each action of a core through edit.
type editedCore struct {
	simworld.Core
	edit func(replica.Action) replica.Action
}

func (c editedCore) Step(now time.Time, ev replica.Event) []replica.Action {
	actions := c.Core.Step(now, ev)
	for i, a := range actions {
		actions[i] = c.edit(a)
	}
	return actions
}

func (c editedCore) Changes() uint64 { return c.Core.(tracetest.Core).Changes() }
