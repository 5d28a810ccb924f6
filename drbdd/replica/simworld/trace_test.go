package simworld_test

import (
	"bytes"
	"flag"
	"fmt"
	"io"
	"os"
	"sync"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/replica/simworld"
	"example.org/classicha.git/internal/sim/tracehash"
)

// hashedSeeds is the number of seeds, from 1 on, whose trace hashes are committed for each simulation.
const hashedSeeds = 200

var (
	update      = flag.Bool("update", false, "rewrite the trace hashes in testdata")
	actionsFile = flag.String("actions", "", "with RP_SEED: write one line for each action of the run to this `file`")
)

// trace hashes the actions of all cores of one run.
type trace struct {
	behaviour, texts tracehash.Hash
	daemons          int       // how many have started
	list             io.Writer // gets one line for each action, unless it is nil
}

// wrap returns a factory whose cores add their actions to the trace.
func (tr *trace) wrap(f simworld.Factory) simworld.Factory {
	return func(cfg replica.Config, seed uint64) simworld.Core {
		tr.daemons++
		return &tracedCore{Core: f(cfg, seed), trace: tr, daemon: tr.daemons}
	}
}

func (tr *trace) sums() tracehash.Sums {
	return tracehash.Sums{Behaviour: tr.behaviour.String(), Texts: tr.texts.String()}
}

type tracedCore struct {
	simworld.Core
	trace  *trace
	daemon int
}

func (c *tracedCore) Step(now time.Time, ev replica.Event) []replica.Action {
	actions := c.Core.Step(now, ev)
	for _, a := range actions {
		effect, text := splitText(a)
		if effect != nil {
			c.add(&c.trace.behaviour, "does", now, effect)
		}
		if text != nil {
			c.add(&c.trace.texts, "text", now, text)
		}
	}
	return actions
}

func (c *tracedCore) add(h *tracehash.Hash, kind string, now time.Time, value any) {
	h.Add(c.daemon, now.UnixNano(), value)
	if c.trace.list == nil {
		return
	}
	// The line may be cut short, so it begins with the hash of the whole value.
	var own tracehash.Hash
	own.Add(value)
	_, _ = fmt.Fprintf(c.trace.list, "%s %s daemon %d at %s: %.300s\n", kind, &own, c.daemon,
		now.UTC().Format("15:04:05.000000000"), fmt.Sprintf("%T%+v", value, value))
}

// splitText separates the effect of an action from its text for people. Either one can be nil.
func splitText(a replica.Action) (effect, text any) {
	switch a := a.(type) {
	case replica.Log:
		return nil, a
	case replica.Emergency:
		return replica.Emergency{}, a.Reason
	case replica.Reply:
		if info := a.Info; len(info) > 0 {
			a.Info = nil
			return a, info
		}
	}
	return a, nil
}

// hashing returns a simulation that also puts the hashes of the first seeds into table.
func hashing(one kind, table tracehash.Table) kind {
	var mu sync.Mutex
	return func(seed uint64, f simworld.Factory, verbose io.Writer) (simworld.Stats, error) {
		if seed > hashedSeeds {
			return one(seed, f, verbose)
		}
		var tr trace
		stats, err := one(seed, tr.wrap(f), verbose)
		mu.Lock()
		defer mu.Unlock()
		table[seed] = tr.sums()
		return stats, err
	}
}

// listActions runs one seed and writes its actions to the file that -actions names.
func listActions(t *testing.T, one kind, seed uint64) {
	t.Helper()
	var list bytes.Buffer
	tr := trace{list: &list}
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
	path := "testdata/" + t.Name() + ".hashes"
	command := fmt.Sprintf("go test -run '%s$' ./drbdd/replica/simworld", t.Name())
	var committed tracehash.Table
	data, err := os.ReadFile(path)
	if err == nil {
		committed, err = tracehash.Parse(data)
	}
	behaviour, texts := got.Compare(committed)
	if *update {
		t.Logf("%s: the behaviour has changed in %d seeds, and only the texts in %d", path, len(behaviour), len(texts))
		if err := os.WriteFile(path, got.Format(), 0o600); err != nil {
			t.Fatal(err)
		}
		return
	}
	if err != nil {
		t.Fatalf("%s: %v\nTo write the file again, run: %s -update", path, err, command)
	}
	report := func(seeds []uint64, what string) {
		t.Helper()
		if len(seeds) == 0 {
			return
		}
		t.Errorf("%d of %d seeds differ from %s: %s\n"+
			"To see the first difference, run this here, and with /tmp/old in a checkout without your change:\n"+
			"\tRP_SEED=%d %s -actions /tmp/new\n\tdiff /tmp/old /tmp/new | head\n"+
			"If the change is intended, run make sim-hashes, and say in the commit message why the hashes change.",
			len(seeds), len(got), path, what, seeds[0], command)
	}
	report(behaviour, "the BEHAVIOUR has changed. A commit that only restructures must not do that.")
	report(texts, "only log lines or other TEXTS have changed. The behaviour of these seeds is the same.")
}

// TestTraceHashes checks that each of the two hashes reacts to its own kind of change only.
func TestTraceHashes(t *testing.T) {
	sums := func(edit func(replica.Action) replica.Action) tracehash.Sums {
		var tr trace
		edited := func(cfg replica.Config, seed uint64) simworld.Core { return editedCore{core(cfg, seed), edit} }
		if _, err := simworld.RunCrowded(1, tr.wrap(edited), nil); err != nil {
			t.Fatal(err)
		}
		return tr.sums()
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
