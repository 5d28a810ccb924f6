package hbmonview

import (
	"slices"
	"strings"
	"testing"
)

func TestPendingDecisionPrintsBothCommands(t *testing.T) {
	v := mirrored()
	if lines := decisions(v); lines != nil {
		t.Errorf("without differences: %q", lines)
	}
	v.Mirrors[0].Undecided = 8
	for _, command := range []string{"drbdadm invalidate --reset-bitmap=no web", "drbdadm invalidate-remote --reset-bitmap=no web"} {
		if !slices.ContainsFunc(decisions(v), func(line string) bool { return strings.HasSuffix(line, command) && len(line) <= 78 }) {
			t.Errorf("no line of an 80-column terminal has %q: %q", command, decisions(v))
		}
	}
}
