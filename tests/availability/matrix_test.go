package availability

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"example.org/classicha.git/tests/internal/machines"
)

func TestMain(m *testing.M) {
	machines.Isolate()
	os.Exit(m.Run())
}

// TestAvailability runs the selected cells, with one lab for each setup.
func TestAvailability(t *testing.T) {
	machines.Require(t)
	var results []*result
	queues := map[setup][]*result{}
	for _, c := range selectCells(t) {
		c.untimed = option("LIMITS") == "no"
		r := &result{cell: c}
		results, queues[c.setup] = append(results, r), append(queues[c.setup], r)
	}
	debs := machines.BuildPackages(t, option("COMMIT"))
	image := newImage(t, debs)
	if len(queues["WT"]) > 0 {
		addPackages(t, image, "/var/tmp/older", machines.BuildPackages(t, olderRelease))
		addPackages(t, image, "/var/tmp/current", debs)
	}
	var labs errgroup.Group
	labs.SetLimit(3) // More labs would disturb each other's timing.
	for s, queue := range queues {
		labs.Go(func() error { runSetup(t, image, s, queue); return nil })
	}
	must(t, labs.Wait())
	fmt.Printf("\n%s\n", table(results))
	for _, r := range results {
		if verdict, passed := r.verdict(); !passed {
			t.Errorf("%v in %s: %s", r.cell, r.setup, verdict)
		}
	}
}

// runSetup measures the cells in order. If a cell leaves the cluster broken, the remaining cells get a new lab.
func runSetup(t *testing.T, image *machines.System, s setup, queue []*result) {
	for installed := true; installed && len(queue) > 0; {
		installed = false
		t.Run(string(s), func(t *testing.T) {
			c := newCluster(t, image, s)
			installed = true
			for len(queue) > 0 {
				r := queue[0]
				queue = queue[1:]
				c.measure(r)
			}
		})
	}
}

// option returns a variable of "make availability".
func option(name string) string { return os.Getenv("AVAILABILITY_" + name) }

func number(t *testing.T, text string) int {
	t.Helper()
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		t.Fatalf("%q is not a positive number; examples are PAIRS=50, SEED=7 and SWITCH=2-40", text)
	}
	return n
}

func selectCells(t *testing.T) (cells []cell) {
	t.Helper()
	var setups []setup
	for name := range strings.SplitSeq(cmp.Or(option("SETUP"), "F,W,FW,B,BP,WT"), ",") {
		if !slices.Contains([]string{"F", "W", "FW", "B", "BP", "WT"}, name) {
			t.Fatalf("SETUP: unknown setup %q; use F, W, FW, B, BP or WT", name)
		}
		setups = append(setups, setup(name))
	}
	for _, s := range setups {
		if first, last, _ := strings.Cut(option("SWITCH"), "-"); option("SWITCH") != "" {
			for seconds := number(t, first); seconds <= number(t, cmp.Or(last, first)); seconds++ {
				cells = append(cells, cell{setup: s, fault: switchOutage("switch", seconds, allCables)})
			}
		} else if option("PAIRS") == "" {
			for _, f := range faults(s) {
				cells = append(cells, cell{setup: s, fault: f})
			}
		}
	}
	if option("PAIRS") != "" {
		for i := range number(t, option("PAIRS")) {
			cells = append(cells, randomPair(setups[i%len(setups)], number(t, cmp.Or(option("SEED"), "1"))+i))
		}
	}
	return matching(t, cells, option("FAULT"))
}

// matching returns the cells whose names begin with each of the comma-separated regular expressions in turn.
func matching(t *testing.T, cells []cell, patterns string) (selected []cell) {
	t.Helper()
	for pattern := range strings.SplitSeq(patterns, ",") {
		re, err := regexp.Compile("^(" + pattern + ")")
		must(t, err)
		found := slices.DeleteFunc(slices.Clone(cells), func(c cell) bool { return !re.MatchString(c.String()) })
		if len(found) == 0 {
			t.Fatalf("FAULT: %q matches none of %v", pattern, cells)
		}
		selected = append(selected, found...)
	}
	return selected
}

// randomPair draws two different faults. It leaves out fs-full, which cannot be repaired while no node has the file system.
func randomPair(s setup, seed int) cell {
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	list := slices.DeleteFunc(faults(s), func(f fault) bool { return f.name == "none" || f.name == "fs-full" })
	order := random.Perm(len(list))
	c := cell{setup: s, fault: list[order[0]], second: &list[order[1]], delay: time.Duration(random.IntN(16)) * time.Second}
	c.heal = 2 * briefly
	return c
}
