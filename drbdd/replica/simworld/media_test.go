package simworld_test

import (
	"testing"

	"example.org/classicha.git/drbdd/replica/simworld"
)

// TestMedia has bad sectors, bit rot, lost writes, repairs and scrubs. It has no trace hashes.
func TestMedia(t *testing.T) { simulateUnhashed(t, simworld.RunMedia) }

func TestMediaMutations(t *testing.T) { mutate(t, simworld.RunMedia, simworld.MediaMutations) }
