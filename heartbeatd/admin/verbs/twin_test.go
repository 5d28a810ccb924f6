package verbs

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/hosttest"
)

// hbWith runs a verb on a node of the twin, and returns what it has printed. The words of line are separated by spaces.
func hbWith(w *hosttest.World, node string, fault hosttest.Fault, line string) (string, error) {
	var out strings.Builder
	err := hbTo(&out, w, node, fault, line)
	return out.String(), err
}

func hbTo(out io.Writer, w *hosttest.World, node string, fault hosttest.Fault, line string) error {
	w.Hb = func(node string, args []string) (string, int) {
		var message strings.Builder
		out, err := hbWith(w, node, hosttest.Fault{}, strings.Join(args, " "))
		code := Program{Err: &message}.exit("hb", err)
		return out + message.String(), code
	}
	err := w.Run(node, fault, func(ctx context.Context, network host.Network) error {
		v, args, _ := lookup(strings.Fields(line))
		runVerb := func(p Program, args []string) error {
			if v.Name == initVerb.Name {
				return initOn(ctx, p, v.translate(args))
			}
			return p.run(ctx, v, args)
		}
		p := Program{Dir: hosttest.Dir, Network: network, Out: out, Err: out}
		if !slices.Contains(args, "--json") || v.printsOwnJSON(args) {
			return runVerb(p, args)
		}
		if code := captured(p).withResult(v, args, func(p Program, args []string) int { return p.exit("hb "+v.Name, runVerb(p, args)) }); code != 0 {
			return exitCode(code)
		}
		return nil
	})
	if errors.Is(err, exitUnseen) && err.Error() == "" { // The verb has succeeded as far as it can see.
		return nil
	}
	return err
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

func pair(t *testing.T) *hosttest.World { return hosttest.Pair(t) }

// runs returns a check that a unit runs on a node, or nowhere if node is empty.
func runs(unit, node string) func(*testing.T, *hosttest.World) {
	return func(t *testing.T, w *hosttest.World) {
		t.Helper()
		if got := w.RunsOn(unit + ".service"); got != node {
			t.Fatalf("%s runs on %q, want %q", unit, got, node)
		}
	}
}
