package verbs

import (
	"context"
	"io"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/hosttest"
)

func TestAliasesAskOnlyOnATerminal(t *testing.T) {
	const script = "" // This is the answer without a terminal.
	for _, c := range []struct{ line, answer, calls, output string }{
		{"standby", script, "hb_standby;", ""},
		{"standby -x local", script, "hb_standby -x local;", ""},
		{"standby -y --force db", script, "hb_standby --force db;", ""},
		{"standby -n", script, "", "1. plan of hb_standby"},
		{"standby --help", script, "", "usage: hb standby"},
		{"standby", "n", "", "Continue?"},
		{"standby local", "y", "hb_standby local;", "Continue?"},
		{"takeover --force --off=b", "y", "hb_takeover --off b --force;", "Continue?"},
		{"takeover --off b", "n", "", "Continue?"},
		{"maint", "n", "hb_maint;", ""},
		{"maint on new disk -y", "n", "hb_maint on new disk;", "Turn maintenance mode on for a"},
		{"maint off", "n", "", "Continue?"},
		{"cleanup -n db", script, "", "Clear the failures of db"},
		{"link", "n", "hb_link;", ""},
		{"link reset", "n", "", "Continue?"},
		{"drill --back", script, "hb_drill --back;", ""},
		{"drill -y --tcp=80", script, "hb_drill --yes --tcp 80;", ""},
		{"drill -ny", script, "hb_drill;", "Switch the group over to a"},
		{"drill", "y", "hb_drill;hb_drill --yes;", "Continue?"},
		{"drill --standby", script, "hb_drill --standby;", ""},
		{"drill --standby -n", script, "", "isolated copy"},
		{"drill --standby --json --confirm", "y", "hb_drill --yes --standby --confirm --json;", "Continue?"},
	} {
		var calls, out strings.Builder
		p := Program{Commands: map[string]func([]string) int{}, Terminal: c.answer != script, In: strings.NewReader(c.answer + "\n"), Out: &out, Err: &out,
			PlanSwitchover: func(command string, _ []string, _ io.Writer) (string, error) { return "plan of " + command, nil }}
		for _, v := range verbs() {
			p.Commands[v.Command] = func(args []string) int {
				calls.WriteString(strings.Join(append([]string{v.Command}, args...), " ") + ";")
				return 0
			}
		}
		code := 0
		_ = hosttest.New(t, "a").Run("a", hosttest.Fault{}, func(_ context.Context, network host.Network) error {
			p.Network = network
			code = p.Main(strings.Fields(c.line))
			return nil
		})
		declined := c.answer == "n" && c.calls == ""
		if calls.String() != c.calls || !strings.Contains(out.String(), c.output) || c.output == "" && out.Len() > 0 || (code != 0) != declined {
			t.Errorf("%+v: exit code %d after %q: %s", c, code, &calls, &out)
		}
	}
}

func TestALimitedOperatorChoosesNoProgram(t *testing.T) {
	for _, line := range []string{"drill --standby --before=sh", "drill --standby --bef sh -y", "drill --wa --url --before=sh", "drill --socket=/tmp/x"} {
		var out strings.Builder
		_ = hosttest.New(t, "a").Run("a", hosttest.Fault{}, func(_ context.Context, network host.Network) error {
			p := Program{Dir: hosttest.Dir, Network: network, Out: &out, Err: &out, HasLimitedSudo: func(context.Context) bool { return true }}
			if code := p.Main(strings.Fields(line)); code != 1 || !strings.Contains(out.String(), "sudo allows to run any command") {
				t.Errorf("hb %s: exit code %d: %s", line, code, &out)
			}
			return nil
		})
	}
}
