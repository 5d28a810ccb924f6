package world

import (
	"flag"
	"hash/crc32"
	"io"
	"os"
	"runtime/debug"
	"strings"
	"sync"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/invariants"
	"example.org/classicha.git/tests/kit/seeds"
	"example.org/classicha.git/tests/kit/tracehash"
)

// part is something that not every setup has.
type part string

const (
	bmc     part = "F"
	witness part = "WB"
)

// cell is one fault of one node, in one state of one setup.
type cell struct {
	setup string
	state state
	fault fault
	role  int
}

func (c cell) String() string {
	name := c.setup + "/" + c.state.name + "/" + c.fault.name
	if !c.fault.activeOnly {
		name += [...]string{active: "@active", standby: "@standby"}[c.role]
	}
	return name
}

func (c cell) has(p part) bool { return p == "" || strings.ContainsAny(c.setup, string(p)) }

func cells() (all []cell) {
	for _, setup := range Setups {
		for _, s := range states {
			for _, f := range matrixFaults {
				c := cell{setup, s, f, active}
				if !c.has(s.needs) || !c.has(f.needs) {
					continue
				}
				all = append(all, c)
				if !f.activeOnly && !s.standby.has(dead) {
					all = append(all, cell{setup, s, f, standby})
				}
			}
		}
	}
	return all
}

// shortestFault outlasts the stop time and the lease, whose end could still reset a node.
const shortestFault = 27 * second

// run reaches the state, inflicts the fault, and repairs everything.
func (c cell) run(w *World) (outage, limit time.Duration) {
	w.unaided = true
	w.firstStart()
	w.awaitOK()
	nodes := w.byRole(w.machines)
	if w.err() == nil {
		c.state.reach(w, nodes[active], nodes[standby])
	}
	w.note("the state is reached")
	nodes = w.byRole(nodes)
	for role, m := range nodes {
		w.healthy[m.i] = c.healthy(role)
	}
	limit = c.limit(w)
	length, client := max(limit+2*second, shortestFault), w.clients[0]
	w.c.Progress.From, client.longest = w.Now(), 0
	c.fault.strike(w, nodes[c.role], length+time.Millisecond)
	w.wait(length)
	client.checkProgress()
	outage = client.longest.Round(second / 10)
	if limit > 0 && outage > limit {
		w.miss("X2", "the outage is %s of %s, but the limit is %s: %s", outage, length, limit, w.status())
	}
	w.pairs[0].SetResyncRate(w.init.disk.ResyncRate)
	w.heal()
	return outage, limit
}

// byRole swaps the nodes if the second one runs the group.
func (w *World) byRole(nodes [2]*machine) [2]*machine {
	if nodes[standby].services[0].complete() {
		nodes[active], nodes[standby] = nodes[standby], nodes[active]
	}
	return nodes
}

var traceFlags = tracehash.NewFlags()

// TestMatrix checks X2 and X3 for each setup, state and fault. It runs a sample, unless WORLD_SEEDS is set or -run names
// cells. WORLD_SEED varies the timing, and WORLD_TRACE=1 prints the runs.
func TestMatrix(t *testing.T) {
	const sampleEvery = 61 // It is a prime, so that the sample moves through the faults.
	whole := os.Getenv("WORLD_SEEDS") != "" || strings.Contains(flag.Lookup("test.run").Value.String(), "/")
	seed, _ := seeds.Number("WORLD_SEED", 1)
	var out io.Writer
	if os.Getenv("WORLD_TRACE") == "1" {
		out = os.Stdout
	}
	var mu sync.Mutex
	var total Stats
	percent := debug.SetGCPercent(800)
	t.Cleanup(func() {
		debug.SetGCPercent(percent)
		invariants.Report(t, total.Exceptions, "../..", invariants.World, invariants.Replication)
	})
	runs := traceFlags.Collect(t)
	for i, c := range cells() {
		if !whole && i%sampleEvery != 0 {
			continue
		}
		t.Run(c.String(), func(t *testing.T) {
			t.Parallel()
			config := Arbitrated(c.setup, seed+uint64(crc32.ChecksumIEEE([]byte(c.String()))))
			config.Direct, config.Timed = true, true
			if seed == 1 && i%sampleEvery == 0 {
				config.Trace = runs.Trace(strings.TrimPrefix(t.Name(), "TestMatrix/"))
			}
			w := newWorld(config, out)
			var outage, limit time.Duration
			stats, err := w.play(func() { outage, limit = c.run(w) })
			if err == nil && w.missed != nil {
				err = w.missed
			}
			if err != nil {
				t.Fatalf("%v\nrepeat: WORLD_SEED=%d WORLD_TRACE=1 go test -v -run 'TestMatrix/^%s$' ./tests/world", err, seed, strings.ReplaceAll(c.String(), "/", "$/^"))
			}
			t.Logf("outage %s, limit %s", outage, limit)
			mu.Lock()
			defer mu.Unlock()
			total.Add(stats)
		})
	}
}
