package world_test

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/seeds"
	"example.org/classicha.git/tests/world"
)

// TestWorld runs WORLD_SEEDS seeds (default 100) from WORLD_SEED on. With WORLD_SEED alone it
// runs that one and prints what happened.
func TestWorld(t *testing.T) {
	first, count, show := seeds.Chosen("WORLD", seeds.Quick)
	if show {
		stats, err := world.Run(world.Draw(first), os.Stdout)
		reportExceptions(t, stats)
		if err != nil {
			t.Fatal(err)
		}
		return
	}
	start := time.Now()
	bad, total := run(first, count, world.Sound, 25)
	for _, f := range bad {
		t.Errorf("seed %d: %v\nrepeat: WORLD_SEED=%d go test -v -run 'TestWorld$' ./tests/world", f.Seed, f.Err, f.Seed)
	}
	t.Logf("%d seeds, %d failed, %s; %+v", count, len(bad), time.Since(start).Round(time.Millisecond), total)
	reportExceptions(t, total)
}

// TestRareSeeds runs those that come to a corner which takes thousands of seeds to find.
func TestRareSeeds(t *testing.T) {
	for seed, corner := range map[uint64]string{
		93002852:   "both machines stand still when the faults end",
		93013411:   "a Primary that stood still hears after the takeover that the peer has its last write",
		1798452360: "drbddisk is stopped while the promotion of its killed start waits for fencing",
		1799488827: "the stop of a switchover still hangs when the faults end",
	} {
		if _, err := world.Run(world.Draw(seed), nil); err != nil {
			t.Errorf("%s: %v", corner, err)
		}
	}
}

// run runs seeds until limit of them failed, and adds up what happened.
func run(first, count uint64, m world.Mutation, limit int) (bad []seeds.Failed, total world.Stats) {
	var mu sync.Mutex
	bad = seeds.Run(first, count, limit, func(seed uint64) error {
		c := world.Draw(seed)
		c.Mutation = m
		st, err := world.Run(c, nil)
		mu.Lock()
		defer mu.Unlock()
		total.Add(st)
		return err
	})
	return bad, total
}

// TestMutations takes one rule after the other out of the border between both daemons: the
// world has to notice each.
func TestMutations(t *testing.T) {
	seeds.SkipIfQuick(t, "WORLD")
	count, _ := seeds.Number("WORLD_MUTATION_SEEDS", 1000)
	for _, m := range world.Mutations {
		t.Run(m.Name, func(t *testing.T) {
			bad, _ := run(1, count, m.Mutation, 1)
			if len(bad) == 0 {
				t.Fatalf("not noticed in %d seeds", count)
			}
			t.Logf("seed %d: %v", bad[0].Seed, bad[0].Err)
			if rule := rule(bad[0].Err); !strings.Contains(m.Rules, rule) {
				t.Errorf("noticed as %s, expected one of %s", rule, m.Rules)
			}
		})
	}
}

// rule is the rule that a violation is of.
func rule(err error) string {
	for _, r := range strings.Split(fmt.Sprint(err), ": ") {
		switch r {
		case "H1", "H2", "H3", "H4", "D1", "D2", "D3", "D4", "D5", "D6", "X1", "live", "contract", "wire", "panic":
			return r
		}
	}
	return "?"
}
