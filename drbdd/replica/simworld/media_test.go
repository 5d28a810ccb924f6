package simworld_test

import (
	"testing"

	"example.org/classicha.git/drbdd/replica/simworld"
)

// TestMedia has bad sectors, bit rot, lost writes, repairs and scrubs.
func TestMedia(t *testing.T) { simulate(t, simworld.RunMedia) }

func TestMediaMutations(t *testing.T) { mutate(t, simworld.RunMedia, simworld.MediaMutations) }
