package host

import (
	"strings"
	"testing"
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
