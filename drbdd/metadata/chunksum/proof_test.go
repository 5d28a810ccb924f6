package chunksum

import (
	"crypto/sha256"
	"encoding/binary"
	"testing"
)

func TestOnlyAProofReplacesAReadableBlock(t *testing.T) {
	consents := map[History]bool{Unchanged: true, Resumed: true, Interrupted: true}
	objects := map[History]bool{Written: true, GivenUp: true}
	for own := range Unconfirmed + 2 { // The last value is one that a later release may send.
		for peer := range Unconfirmed + 1 {
			for source := range Matching + 1 {
				for _, differing := range []uint64{DefaultLimit, DefaultLimit + 1} {
					r := Repair{Source: source, Own: own, Peer: peer, Differing: differing, Limit: DefaultLimit}
					want := source == Matching && consents[own] && !objects[peer] && differing == DefaultLimit
					if why := r.Refusal(); (why == "") != want {
						t.Errorf("%+v: the refusal is %q", r, why)
					}
				}
			}
		}
	}
}

func TestRepairOfAnUnreadableBlock(t *testing.T) {
	for r, want := range map[Repair]bool{
		{Source: Current, Own: Written}:                   true,
		{Source: Unproven}:                                false,
		{Source: Racing}:                                  false,
		{Source: Current, Differing: 1}:                   false,
		{Source: Matching, Own: Unchanged, Differing: 1}:  true,
		{Source: Matching, Own: Unknown}:                  false,
		{Source: Matching, Own: Unchanged, Peer: GivenUp}: false,
	} {
		r.Unreadable = true
		if why := r.Refusal(); (why == "") != want {
			t.Errorf("%+v: the refusal is %q", r, why)
		}
	}
}

func TestHashOfAnEmptyBlock(t *testing.T) {
	got := Hashes(0, make([]byte, 2*BlockSize))[SumSize:]
	if want := sha256.Sum256(binary.BigEndian.AppendUint64(make([]byte, BlockSize), BlockSize)); Sum(got) != Sum(want[:]) {
		t.Errorf("got %x, want %x", got, want[:SumSize])
	}
}
