package cluster

import "testing"

// needMutations skips a test that disables a rule, unless this build allows that.
// The name of such a test must begin with TestMutations, so that make sim runs it.
func needMutations(t *testing.T) {
	t.Helper()
	if !mutationsEnabled {
		t.Skip("this test needs go test -tags mutations; make sim runs it")
	}
}

// TestOnlyTheBuildTagEnablesMutations checks that the switch has no effect in an ordinary build.
func TestOnlyTheBuildTagEnablesMutations(t *testing.T) {
	n := Node{broken: skipFencing}
	if got := n.mutated(skipFencing); got != mutationsEnabled {
		t.Errorf("fencing is disabled: %v, want %v", got, mutationsEnabled)
	}
	if n.mutated(believeUnsigned) {
		t.Error("a second rule is disabled")
	}
}
