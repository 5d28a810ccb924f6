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
	"sync"
	"testing"
	"time"

	"example.org/classicha.git/tests/internal/figures"
	"example.org/classicha.git/tests/internal/machines"
)

func TestMain(m *testing.M) {
	machines.Isolate()
	os.Exit(m.Run())
}

// TestAvailability runs the selected cells.
func TestAvailability(t *testing.T) {
	machines.Require(t)
	var results []*result
	for _, c := range selectCells(t) {
		c.untimed = option("LIMITS") == "no"
		results = append(results, &result{cell: c})
	}
	count := number(t, cmp.Or(option("LABS"), "3"))
	image := newImage(t, machines.BuildPackages(t, option("COMMIT")))
	var labs sync.WaitGroup
	work := newQueue(results)
	for range count {
		labs.Go(func() {
			for s := work.join(); s != ""; s = work.join() {
				runLab(t, image, s, work)
			}
		})
	}
	labs.Wait()
	fmt.Printf("\n%s\n", table(results))
	for _, r := range results {
		if verdict, passed := r.verdict(); !passed {
			t.Errorf("%v in %s: %s", r.cell, r.setup, verdict)
		} else if r.resumed {
			figures.RecordTimes([]time.Duration{r.outage}, "outage", string(r.setup), r.String())
		} else {
			figures.RecordDown("outage", string(r.setup), r.String())
		}
	}
}

// runLab measures cells until the setup has no more, or until one leaves the cluster broken.
func runLab(t *testing.T, image *machines.System, s setup, work *queue) {
	installed := false
	t.Run(string(s), func(t *testing.T) {
		c := newCluster(t, image, s)
		installed = true
		for r := work.next(s); r != nil; r = work.next(s) {
			c.measure(r)
		}
	})
	work.leave(s, installed)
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
	for name := range strings.SplitSeq(cmp.Or(option("SETUP"), "F,W,FW,B,BP"), ",") {
		if !slices.Contains(allSetups, setup(name)) {
			t.Fatalf("SETUP: unknown setup %q; the setups are %v", name, allSetups)
		}
		setups = append(setups, setup(name))
	}
	names := option("STATE")
	if names+option("SWITCH")+option("PAIRS") == "" {
		names = "fresh"
	}
	for _, name := range strings.FieldsFunc(names, func(r rune) bool { return r == ',' }) {
		found := cellsOf(name, setups)
		if len(found) == 0 {
			t.Fatalf("STATE: %q has no cell in %v; use fresh, sample, all, or one of %v", name, setups, states("FW"))
		}
		cells = append(cells, found...)
	}
	if option("FAULT") == "" { // Without fence devices, "power" is the same fault as "cords".
		cells = slices.DeleteFunc(cells, func(c cell) bool { return c.name == "power" && !c.setup.hasFencing() })
	}
	for _, s := range setups {
		if first, last, _ := strings.Cut(option("SWITCH"), "-"); option("SWITCH") != "" {
			for seconds := number(t, first); seconds <= number(t, cmp.Or(last, first)); seconds++ {
				cells = append(cells, cell{setup: s, fault: switchOutage("switch", seconds, allCables)})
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

// cellsOf returns the cells that one word of STATE selects.
func cellsOf(word string, setups []setup) (cells []cell) {
	for _, s := range setups {
		for _, before := range states(s) {
			for _, f := range faults(s) {
				c := cell{setup: s, state: before, fault: f}
				names := []string{c.String(), string(s) + ":" + c.String()}
				if !c.racesBlindly() {
					names = append(names, "all", before.String())
				}
				if slices.Contains(names, word) || word == "sample" && slices.Contains(sample[s], c.String()) {
					cells = append(cells, c)
				}
			}
		}
	}
	return cells
}

// matching returns the cells whose faults begin with each of the comma-separated regular expressions in turn.
func matching(t *testing.T, cells []cell, patterns string) (selected []cell) {
	t.Helper()
	for pattern := range strings.SplitSeq(patterns, ",") {
		re, err := regexp.Compile("^(" + pattern + ")")
		must(t, err)
		found := slices.DeleteFunc(slices.Clone(cells), func(c cell) bool { return !re.MatchString(c.faultNames()) })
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
	list := slices.DeleteFunc(faults(s), func(f fault) bool { return f.is("none", "fs-full") })
	order := random.Perm(len(list))
	c := cell{setup: s, fault: list[order[0]], second: &list[order[1]], delay: time.Duration(random.IntN(16)) * time.Second}
	c.heal = 2 * briefly
	return c
}
