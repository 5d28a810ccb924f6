package simworld_test

import (
	"errors"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/replica/simworld"
)

// The simulation reaches resyncs whose zeroes replace data, and notices a target that keeps the data or frees the space.
func TestWrongResyncZeroes(t *testing.T) {
	for name, c := range map[string]struct {
		edit func(*replica.Disk)
		rule string // The name of the broken rule begins with this.
	}{
		"one sector is zeroed": {func(d *replica.Disk) { d.Size = 512 }, "D"},
		"the space is freed":   {func(d *replica.Disk) { d.Unmap = true }, "contract"},
	} {
		edit := func(a replica.Action) replica.Action {
			if d, ok := a.(replica.Disk); ok && d.Sparse == replica.SparseCompared && !d.Unmap {
				c.edit(&d)
				return d
			}
			return a
		}
		edited := func(cfg replica.Config, seed uint64) simworld.Core { return editedCore{core(cfg, seed), edit} }
		bad, _ := run(simworld.RunStats, 1, 300, edited, 1)
		var v *simworld.Violation
		if len(bad) == 0 || !errors.As(bad[0].Err, &v) || !strings.HasPrefix(v.Rule, c.rule) {
			t.Errorf("%s: the failures are %v, want one of %s", name, bad, c.rule)
		}
	}
}
