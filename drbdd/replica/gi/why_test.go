package gi

import "testing"

func TestWhy(t *testing.T) {
	for _, c := range []struct {
		result, rule, decided int
		want                  string
	}{
		{1, 70, 1, "the changed blocks are copied from this node: this node continued while the peer was disconnected"},
		{-1, 50, -1, "the changed blocks are copied from the peer: the peer continued while this node was disconnected"},
		{-2, 60, -2, "the whole disk is copied from the peer: this node has missed more than one generation of the data"},
		{0, 40, 0, ""},
		{100, 90, 1, ""}, // a policy says which data is given up
	} {
		if got := why(CompareResult{Result: c.result, Rule: c.rule}, c.decided); got != c.want {
			t.Errorf("%d by rule %d, decided %d: %q, want %q", c.result, c.rule, c.decided, got, c.want)
		}
	}
}
