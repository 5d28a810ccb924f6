package simworld_test

import (
	"testing"

	"example.org/classicha.git/drbdd/replica/simworld"
)

// TestReverts sets disks, state directories and machines back to snapshots.
func TestReverts(t *testing.T) { simulate(t, simworld.RunReverts) }

func TestRevertMutations(t *testing.T) { mutate(t, simworld.RunReverts, simworld.RevertMutations) }
