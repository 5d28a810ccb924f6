package verbs

import (
	"context"
	"fmt"
	"io"
	"os"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/hosttest"
	"example.org/classicha.git/heartbeatd/admin/run"
)

// This file disturbs a verb at each of its requests. The faults are only sampled unless HB_EXPLORE is "all".

var exploreAll = os.Getenv("HB_EXPLORE") == "all"

// sampleStride is a prime, so that a sample has all kinds of faults.
const sampleStride = 11

// tally counts the faults, the disturbed runs that they have needed, and the different worlds that those have left.
var tally struct{ faults, runs, worlds int }

func TestMain(m *testing.M) {
	runtime.GOMAXPROCS(1) // Only one goroutine of a run works at a time, and a run leaves only garbage.
	debug.SetGCPercent(600)
	m.Run()
	if testing.Verbose() {
		fmt.Printf("%d faults, %d disturbed runs, %d different worlds\n", tally.faults, tally.runs, tally.worlds)
	}
}

// scenario is a verb in a situation.
type scenario struct {
	world      func(*testing.T) *hosttest.World // It is called once, and each run gets a copy.
	node, line string
	check      func(*testing.T, *hosttest.World) // It judges the result.
	// state replaces World.State, for example to hide random secrets.
	state func(*hosttest.World) string
	// done is what a verb prints when it has finished, if its next run does something else. It is then not repeated.
	done string
	// again prepares the repetition, for example by making an edit that was rolled back. If it returns false, there is none.
	again func(*hosttest.World) bool
	// command replaces line for a program other than hb.
	command func(w *hosttest.World, fault hosttest.Fault, out io.Writer) error
}

func (s scenario) run(w *hosttest.World, fault hosttest.Fault, out io.Writer) error {
	if s.command != nil {
		return s.command(w, fault, out)
	}
	return hbTo(out, w, s.node, fault, s.line)
}

func (s scenario) hasFinished(out fmt.Stringer) bool {
	return s.done != "" && strings.Contains(out.String(), s.done)
}

// explore runs the verb undisturbed, and then with each fault at each of its requests. Unless the disturbed verb
// reports success, it is repeated. Every run must end in the same state.
func (s scenario) explore(t *testing.T) {
	if s.state == nil {
		s.state = func(w *hosttest.World) string { return madeSecret.ReplaceAllString(w.State(), "NEW") }
	}
	want, known := "", false
	s.disturb(t, hosttest.FaultKinds, func(t *testing.T, w *hosttest.World, finished bool) {
		if !finished && (s.again == nil || s.again(w)) {
			time.Sleep(time.Second)
			var out strings.Builder
			if err := s.run(w, hosttest.Fault{}, &out); err != nil {
				t.Fatalf("the repetition has failed: %v\n%s", err, &out)
			}
			wantNoInterruption(t, w)
		}
		if !known {
			want, known = s.state(w), true
		}
		wantState(t, s.state(w), want)
		s.check(t, w)
	})
}

// wantNoInterruption asks each node whether a verb is unfinished, as hb status does.
func wantNoInterruption(t *testing.T, w *hosttest.World) {
	t.Helper()
	for node := range w.Nodes {
		_ = w.Run(node, hosttest.Fault{}, func(ctx context.Context, network host.Network) error {
			if i := run.Interrupted(ctx, network, hosttest.Dir); i.Text != "" {
				t.Errorf("%s still reports: %s", node, i.Text)
			}
			return nil
		})
	}
}

var powerCuts = []hosttest.FaultKind{hosttest.PowerCut}

// outcome is all that a run leaves.
type outcome struct {
	world    uint64
	finished bool // The verb has reported success.
}

// disturb calls then for each different outcome of the verb: first for that of an undisturbed run, and then for those
// of the faults. World.Digest decides which outcomes are the same.
//
// A kill, or a power cut, leaves the world as it is after its request. It therefore needs no run if an earlier request
// has left the same.
func (s scenario) disturb(t *testing.T, kinds []hosttest.FaultKind, then func(t *testing.T, w *hosttest.World, finished bool)) {
	var model *hosttest.World
	var start time.Time
	synctest.Test(t, func(t *testing.T) {
		cryptotest.SetGlobalRandom(t, 1)
		model, start = s.world(t), time.Now()
	})

	var trace []string
	var after []outcome // by request of the undisturbed run
	seen := map[outcome]bool{}
	attempt := func(t *testing.T, fault hosttest.Fault) {
		time.Sleep(time.Until(start))
		cryptotest.SetGlobalRandom(t, 2) // All runs are the same up to their fault.
		w := model.Copy(t)
		var out strings.Builder
		if fault.Kind == "" {
			w.Observe = func() { after = append(after, outcome{w.Digest(), s.hasFinished(&out)}) }
		}
		err := s.run(w, fault, &out)
		finished := err == nil || s.hasFinished(&out)
		switch {
		case fault.Kind == "" && err != nil:
			t.Fatalf("%v\n%s", err, &out)
		case fault.Kind == "":
			trace = w.Trace
		case len(w.Trace) <= fault.Request || !slices.Equal(w.Trace[:fault.Request+1], trace[:fault.Request+1]):
			t.Fatalf("the requests before the fault differ from those of the undisturbed run:\n%q\n%q", w.Trace, trace)
		case fault.Kind.Kills():
			finished = after[fault.Request].finished
		}
		result := outcome{w.Digest(), finished}
		if seen[result] {
			return
		}
		seen[result] = true
		tally.worlds++
		defer func() {
			if t.Failed() {
				t.Logf("The first run has ended with: %v\n%s", err, &out)
			}
		}()
		cryptotest.SetGlobalRandom(t, 3)
		then(t, w, finished)
	}

	synctest.Test(t, func(t *testing.T) { attempt(t, hosttest.Fault{}) })
	count := 0
	for i, request := range trace {
		isNew := slices.Index(after, after[i]) == i
		for _, kind := range kinds {
			if kind.Kills() && !isNew {
				tally.faults++
				continue
			}
			if !exploreAll {
				count++
				if count%sampleStride != 0 {
					continue
				}
			}
			passed := t.Run(fmt.Sprintf("%s at %d %s", kind, i, request), func(t *testing.T) {
				tally.faults++
				tally.runs++
				synctest.Test(t, func(t *testing.T) { attempt(t, hosttest.Fault{Request: i, Kind: kind}) })
			})
			if !passed && !exploreAll {
				return
			}
		}
	}
}

// madeSecret matches what newSecret returns.
var madeSecret = regexp.MustCompile(`[0-9a-f]{48}`)
