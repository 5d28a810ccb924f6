package cluster

import (
	"testing"

	"example.org/classicha.git/heartbeatd/cluster/internal/settings"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
)

// needMutations skips a test that disables a rule, unless this build allows that.
// The name of such a test must begin with TestMutations, so that make sim runs it.
func needMutations(t *testing.T) {
	t.Helper()
	if !mutation.Enabled {
		t.Skip("this test needs go test -tags mutations; make sim runs it")
	}
}

// TestOnlyTheBuildTagEnablesMutations checks that the switch has no effect in an ordinary build.
func TestOnlyTheBuildTagEnablesMutations(t *testing.T) {
	n := Node{cfg: &settings.Config{Broken: mutation.SkipFencing}}
	if got := n.cfg.Mutated(mutation.SkipFencing); got != mutation.Enabled {
		t.Errorf("fencing is disabled: %v, want %v", got, mutation.Enabled)
	}
	if n.cfg.Mutated(mutation.BelieveUnsigned) {
		t.Error("a second rule is disabled")
	}
}
