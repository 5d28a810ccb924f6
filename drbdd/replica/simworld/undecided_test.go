package simworld_test

import (
	"testing"

	"example.org/classicha.git/drbdd/replica/simworld"
)

// TestUndecided has verifies that find differences, among faults and commands.
func TestUndecided(t *testing.T) { simulate(t, simworld.RunUndecided) }

func TestUndecidedMutations(t *testing.T) {
	mutate(t, simworld.RunUndecided, simworld.UndecidedMutations)
}
