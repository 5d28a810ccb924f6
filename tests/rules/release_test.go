package rules

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// TestDrbddHasNoMutations checks that a release build of drbdd contains no code that breaks a rule on purpose.
// The replication core has no switches for that: its mutations are wrappers in package simworld.
func TestDrbddHasNoMutations(t *testing.T) {
	const module = "example.org/classicha.git/"
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", module+"drbdd").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	linked := strings.Fields(string(out))
	if !slices.Contains(linked, module+"drbdd/replica") {
		t.Fatalf("go list does not name the replication core: %q", linked)
	}
	for _, pkg := range linked {
		for _, testOnly := range []string{"drbdd/replica/simworld/", "internal/sim/", "tests/"} {
			if strings.HasPrefix(pkg+"/", module+testOnly) {
				t.Errorf("drbdd links %s, which is for tests only", pkg)
			}
		}
	}
}
