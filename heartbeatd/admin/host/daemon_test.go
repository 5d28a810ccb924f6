package host

import (
	"strings"
	"testing"

	"example.org/classicha.git/tests/kit/testkit"
)

// During each boot, hb_mon explains how to continue without the peer. That peer is the node on which the verb runs.
func TestViewOfABootingNodeHasNoAdviceToForceIt(t *testing.T) {
	view := func(hbMon string) string {
		return function(t, t.TempDir(), "daemon", "hb_mon() { "+hbMon+"; }", `(view) 2>&1 || echo "code $?"`)
	}
	if out := view(`echo 'drbdadm primary --force all' >&2; return 1`); strings.Contains(out, "--force") || !strings.Contains(out, `"hb status"`) || !strings.Contains(out, "code 1\n") {
		t.Errorf("a booting node: %q", out)
	}
	if out := view(`echo 'not found' >&2; return 127`); out != "not found\ncode 127\n" {
		t.Errorf("a node without hb_mon: %q", out)
	}
	if out := view(`printf '%s\n' '{"a":"\n"}'`); out != `{"a":"\n"}`+"\n" {
		t.Errorf("a running node: %q", out)
	}
}

// Only the JSON decides, because the text may be reworded, or may quote the output of a service.
func TestRestartFailsIfOneIsStillPending(t *testing.T) {
	for _, c := range []struct{ json, text, want string }{
		{`{"node":"a"}`, "Restart pending: the output of a check", "code 0\n"},
		{`{"node":"a","pending_restarts":[{}]}`, "Other words", "code 1\n"},
		{`{"node":"a","pending_restarts":[{}]}`, "Restart pending: drbdd", "Restart pending: drbdd\ncode 1\n"},
	} {
		stubs := `hb_mon() { if [ "$1" = -j ]; then echo '` + c.json + `'; else echo '` + c.text + `'; fi; }`
		if out := function(t, t.TempDir(), "upkeep", stubs, `code=0; (restart_daemons) || code=$?; echo "code $code"`); !strings.HasSuffix(out, c.want) {
			t.Errorf("%s, %s: got %q, want %q", c.json, c.text, out, c.want)
		}
	}
}

// The verbs of 0.6.0 find the features of a daemon in its help, so they depend on its words.
func TestTheHelpOfDrbddNamesItsFeatures(t *testing.T) {
	out := function(t, t.TempDir(), "facts", `drbdd() { '`+testkit.Program(t, "drbdd")+`' "$@"; }`, "drbdd_features")
	for _, feature := range []string{"tls yes", "scrub", "evict-after"} {
		if !strings.Contains(out, "feature "+feature+"\n") {
			t.Errorf("drbdd --help must mention %q; the verbs find:\n%s", feature, out)
		}
	}
}
