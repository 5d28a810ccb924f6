package verbs

import (
	"context"
	"encoding/json"
	"io"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/hosttest"
)

type switchable struct{ io.Writer }

// captured gives a program what host.Capture does for a process.
func captured(p Program) Program {
	was, out, errs := p.Out, &switchable{p.Out}, &switchable{p.Err}
	p.Out, p.Err = out, errs
	p.Capture = func() (func() (string, string), error) {
		var stdout, stderr strings.Builder
		out.Writer, errs.Writer = &stdout, &stderr
		return func() (string, string) {
			out.Writer, errs.Writer = was, was
			return stdout.String(), stderr.String()
		}, nil
	}
	return p
}

// resultOf also returns the text, which must be nothing but the object.
func resultOf(t *testing.T, w *hosttest.World, node, line string) (r result, text string) {
	t.Helper()
	text, _ = hbWith(w, node, hosttest.Fault{}, line+" --json --detailed-exitcode")
	if err := json.Unmarshal([]byte(text), &r); err != nil {
		t.Fatalf("hb %s: %v\n%s", line, err, text)
	}
	return r, text
}

func TestEveryVerbHasJSON(t *testing.T) {
	for _, v := range verbs() {
		var out strings.Builder
		var given []string
		p := captured(Program{Dir: hosttest.Dir, Commands: map[string]func([]string) int{v.Command: func(args []string) int { given = args; return 0 }}, Out: &out, Err: &out})
		_ = hosttest.New(t, "a").Run("a", hosttest.Fault{}, func(_ context.Context, network host.Network) error {
			p.Network = network
			p.Main(append(strings.Fields(v.Name), "--json", "--help"))
			return nil
		})
		var r result
		switch {
		case v.printsOwnJSON(nil):
			if !slices.Contains(given, "--json") && !strings.Contains(out.String(), "--json") {
				t.Errorf("hb %s has not got its own --json: %s", v.Name, &out)
			}
		case json.Unmarshal([]byte(out.String()), &r) != nil || r.Verb != v.Name || r.Result != "unchanged":
			t.Errorf("hb %s --json prints: %s", v.Name, &out)
		}
	}
}

func TestAVerbThatAsksForAStateChangesOnlyOnce(t *testing.T) {
	for _, c := range []struct {
		world      func(*testing.T) *hosttest.World
		node, line string
	}{
		{servers, "a", initA + initB + initDB + " --fence=a=fence_ipmilan:ip=203.0.113.11,password=hunter2 --fence=b=fence_ipmilan:ip=203.0.113.12,password=hunter2"},
		{withNotes, "a", addNotes},
		{withNotes, "b", addNotes + " --from=a"},
		{pairAndWitnessHost, "b", "witness w"},
		{witnessed, "a", "witness --remove"},
		{pair, "a", "move web b"},
		{pair, "a", "stop web"},
		{after(pair, "stop web -y"), "a", "start web"},
		{upgradedPair, "a", "tune"},
		{func(t *testing.T) *hosttest.World { w := servicePair(t); editWeb(w); return w }, "a", "apply"},
	} {
		t.Run(c.line, func(t *testing.T) {
			inBubble(t, c.world, func(t *testing.T, w *hosttest.World) {
				for _, run := range []struct {
					option, result string
					code           exitCode
				}{{"-n", "planned", exitChanged}, {"-y", "done", exitChanged}, {"-n", "unchanged", 0}, {"-y", "unchanged", 0}} {
					r, text := resultOf(t, w, c.node, c.line+" "+run.option)
					if r.Result != run.result || r.ExitCode != int(run.code) || r.Changed != (run.code != 0) || r.Changed == (len(r.Plan) == 0) {
						t.Fatalf("with %s, want %s: %s", run.option, run.result, text)
					}
					if strings.Contains(text, "hunter2") || madeSecret.MatchString(text) {
						t.Errorf("a secret is shown: %s", text)
					}
				}
			})
		})
	}
}

func TestJSONHasTheDiffAndTheRefusal(t *testing.T) {
	inBubble(t, pair, func(t *testing.T, w *hosttest.World) {
		rewrite(w, "a", haCF, "", "stonith_host a fence_ipmilan ip=203.0.113.12 password=hunter2\n")
		r, text := resultOf(t, w, "a", "apply")
		if r.Result != "refused" || r.Changed || r.ExitCode != 1 || !strings.Contains(r.Error, "use -y") || strings.Contains(text, "hunter2") ||
			len(r.Diff) != 1 || r.Diff[0].File != "ha.cf" || !strings.HasPrefix(r.Diff[0].Lines[0], "+ stonith_host") {
			t.Error(text)
		}
		if r, text = resultOf(t, w, "a", "rekey -y"); r.Result != "refused" || len(r.Steps) > 0 {
			t.Error(text)
		}
	})
	inBubble(t, oneSecret, func(t *testing.T, w *hosttest.World) {
		if r, text := resultOf(t, w, "a", "rekey -y"); r.Result != "done" || !r.Steps[len(r.Steps)-1].Done || madeSecret.MatchString(text) {
			t.Error(text)
		}
	})
}
