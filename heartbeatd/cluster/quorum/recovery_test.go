package quorum

import "testing"

// Nodes of earlier releases send no Word, and one that is alone sends only Look.
func TestRecoveryWithNodesOfAnEarlierRelease(t *testing.T) {
	b := Recovering("b")
	for i, step := range []struct {
		node    string
		do      Op
		holder  string
		waiting bool
	}{
		{"a", Look, "a", true}, // a is alone
		{"b", Look, "b", true}, // b has booted behind a cut
		{"b", Take, "", true},  // and gets no vote, although the file names it
		{"a", Look, "a", true},
		{"b", Free, "", true}, // they have met
		{"a", Free, "", false},
		{"b", Take, "b", false},
	} {
		a := b.Handle(Request{Node: step.node, Do: step.do, Number: uint64(i + 1)}, "")
		if a.Holder != step.holder || a.Waiting != step.waiting {
			t.Fatalf("step %d, %s from %s: got %+v, want holder %q, waiting %v", i, step.do, step.node, a, step.holder, step.waiting)
		}
	}
}
