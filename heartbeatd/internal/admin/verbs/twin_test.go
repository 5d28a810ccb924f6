package verbs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/internal/admin/host"
	"example.org/classicha.git/heartbeatd/internal/admin/hosttest"
)

// hbWith runs a verb on a node of the twin, and returns what it has printed. The words of line are separated by spaces.
func hbWith(w *hosttest.World, node string, fault hosttest.Fault, line string) (string, error) {
	w.Hb = func(node string, args []string) (string, int) {
		var message strings.Builder
		out, err := hbWith(w, node, hosttest.Fault{}, strings.Join(args, " "))
		code := Program{Err: &message}.exit("hb", err)
		return out + message.String(), code
	}
	var out strings.Builder
	err := w.Run(node, fault, func(ctx context.Context, network host.Network) error {
		v, args, _ := lookup(strings.Fields(line))
		if v.Name == initVerb.Name {
			return initOn(ctx, Program{Dir: hosttest.Dir, Network: network, Out: &out, Err: &out}, v.translate(args))
		}
		return Program{Dir: hosttest.Dir, Network: network, Out: &out, Err: &out}.run(ctx, v, args)
	})
	if errors.Is(err, exitUnseen) && err.Error() == "" { // The verb has succeeded as far as it can see.
		err = nil
	}
	return out.String(), err
}

// hb runs a verb that must succeed.
func hb(t *testing.T, w *hosttest.World, node, line string) string {
	t.Helper()
	out, err := hbWith(w, node, hosttest.Fault{}, line)
	if err != nil {
		t.Fatalf("hb %s on %s: %v\n%s", line, node, err, out)
	}
	return out
}

// refused runs a verb that must fail with a message that has want, and must leave the world as it was.
func refused(t *testing.T, w *hosttest.World, node, line, want string) {
	t.Helper()
	before := w.State()
	out, err := hbWith(w, node, hosttest.Fault{}, line)
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("hb %s on %s: got %v, want %q\n%s", line, node, err, want, out)
	}
	wantState(t, w.State(), before)
}

func wantState(t *testing.T, got, want string) {
	t.Helper()
	only := func(a, b string) string {
		other := strings.Split(b, "\n")
		return strings.Join(slices.DeleteFunc(strings.Split(a, "\n"), func(line string) bool { return slices.Contains(other, line) }), "\n")
	}
	if got != want {
		t.Fatalf("the state has\n%s\nin place of\n%s", only(got, want), only(want, got))
	}
}

// scenario is a verb in a situation.
type scenario struct {
	world      func(*testing.T) *hosttest.World
	node, line string
	check      func(*testing.T, *hosttest.World) // It judges the result.
	// state replaces World.State, for example to hide random secrets.
	state func(*hosttest.World) string
	// done is what a verb prints when it has finished, if its next run does something else. It is then not repeated.
	done string
	// thinned is for a verb that repeats what another scenario explores. Only every nth run is made, unless HB_EXPLORE is "all".
	thinned int
	// again prepares the repetition, for example by making an edit that was rolled back. If it returns false, there is none.
	again func(*hosttest.World) bool
	// long leaves out the faults of a request that only reads, except for a failure at its first use.
	long bool
}

var onlyReads = regexp.MustCompile(`\.(Read|View|Inspect|Examine|Services|Dial|NodeName|Ping|LockHolder|StepRunning|Software|Unguarded|MirrorsUp|Addresses|StableName|InUse|CheckDRBD|PlanReload|Disk$)`)

func pair(t *testing.T) *hosttest.World { return hosttest.Pair(t) }

// explore runs the verb undisturbed, and then with each fault at each of its requests. Unless the disturbed verb
// reports success, it is repeated. Every run must end in the same state.
func (s scenario) explore(t *testing.T) {
	if s.state == nil {
		s.state = (*hosttest.World).State
	}
	var trace []string
	var want string
	synctest.Test(t, func(t *testing.T) {
		w := s.world(t)
		hb(t, w, s.node, s.line)
		trace, want = w.Trace, s.state(w)
		s.check(t, w)
	})
	for i, request := range trace {
		if i >= 2 && request == trace[i-2] && strings.HasSuffix(request, ".View") { // The verb is only waiting.
			continue
		}
		for k, kind := range hosttest.FaultKinds {
			if s.thinned > 0 && (i*len(hosttest.FaultKinds)+k)%s.thinned != 0 && os.Getenv("HB_EXPLORE") != "all" {
				continue
			}
			if t.Failed() {
				return
			}
			if s.long && onlyReads.MatchString(request) && (kind != hosttest.Fails || slices.Index(trace, request) < i) {
				continue
			}
			t.Run(fmt.Sprintf("%s at %d %s", kind, i, request), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					w := s.world(t)
					out, err := hbWith(w, s.node, hosttest.Fault{Request: i, Kind: kind}, s.line)
					if finished := s.done != "" && strings.Contains(out, s.done); !finished && (err != nil || kind == hosttest.Killed) && (s.again == nil || s.again(w)) {
						time.Sleep(time.Second)
						hb(t, w, s.node, s.line)
					}
					s.check(t, w)
					wantState(t, s.state(w), want)
				})
			})
		}
	}
}

// runs returns a check that a unit runs on a node, or nowhere if node is empty.
func runs(unit, node string) func(*testing.T, *hosttest.World) {
	return func(t *testing.T, w *hosttest.World) {
		t.Helper()
		if got := w.RunsOn(unit + ".service"); got != node {
			t.Fatalf("%s runs on %q, want %q", unit, got, node)
		}
	}
}
