package cluster

import (
	"slices"
	"testing"
)

func TestHostTroublesReplaceOnlyTheirSource(t *testing.T) {
	disk, watchdog := Trouble{Kind: "state_unwritable"}, Trouble{Kind: "watchdog_too_slow"}
	var h hostTroubles
	h.set(HostTroubles{Source: "watchdog", List: []Trouble{watchdog}})
	h.set(HostTroubles{Source: "state", List: []Trouble{disk}})
	if got, want := h.all(), []Trouble{disk, watchdog}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	h.set(HostTroubles{Source: "state"})
	if got, want := h.all(), []Trouble{watchdog}; !slices.Equal(got, want) {
		t.Errorf("after the state source was cleared: got %v, want %v", got, want)
	}
}
