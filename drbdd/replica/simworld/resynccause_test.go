package simworld_test

import (
	"errors"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/replica/simworld"
)

// TestWrongResyncCauses checks that the simulation notices a cause that is missing, unknown or invented.
func TestWrongResyncCauses(t *testing.T) {
	for _, text := range []string{"", "Resync cause: unknown", "Resync cause: the operator used --reset-bitmap=no"} {
		edit := func(a replica.Action) replica.Action {
			if line, ok := a.(replica.Log); ok && strings.HasPrefix(line.Text, "Resync cause: ") {
				line.Text = text
				return line
			}
			return a
		}
		edited := func(cfg replica.Config, seed uint64) simworld.Core { return editedCore{core(cfg, seed), edit} }
		bad, _ := run(simworld.RunCrowded, 1, 20, edited, 1)
		var v *simworld.Violation
		if len(bad) == 0 || !errors.As(bad[0].Err, &v) || v.Rule != "R1" {
			t.Errorf("with %q as the cause the failures are %v, want one of R1", text, bad)
		}
	}
}
