package statecount

import (
	"math/rand/v2"
	"testing"
	"time"
)

func FuzzReceive(f *testing.F) {
	f.Add("1f true")
	f.Add("3fffffffffffffff false more")
	f.Fuzz(func(t *testing.T, text string) {
		c := New(7)
		wentBack := c.Receive(text)
		if value, _ := c.NextWrite(time.Unix(1, 0), true); wentBack != (value > 8) {
			t.Errorf("after %q, the node went back: %v, and continues with %d", text, wentBack, value)
		}
	})
}

// Writes fail, reach only the page cache or are cut off by a crash, and old statuses arrive again.
func TestCrashesAreNoRevert(t *testing.T) {
	type node struct {
		*Counter
		disk, cache uint64
		sent        []string
	}
	dice, now := rand.New(rand.NewPCG(1, 2)), time.Unix(1, 0)
	nodes := [2]*node{{Counter: New(0)}, {Counter: New(0)}}
	for range 50000 {
		now = now.Add(interval)
		i := dice.IntN(2)
		n, peer := nodes[i], nodes[1-i]
		switch x := dice.IntN(12); {
		case x == 0:
			n.Counter, n.cache = New(n.disk), n.disk
		case x == 1:
			n.Counter = New(n.cache)
		case x < 6:
			n.sent = append(n.sent, n.Send())
			if text := n.sent[max(len(n.sent)-1-dice.IntN(3), 0)]; peer.Receive(text) {
				t.Fatalf("a node with %d takes %q for the sign of a revert", peer.value, text)
			}
		case !n.writing:
			if value, due := n.NextWrite(now, true); due {
				n.cache = value
			}
		case x < 8:
			n.Written(now, false)
		default:
			n.disk = n.cache
			n.Written(now, true)
		}
	}
	if nodes[0].disk < 100 {
		t.Errorf("the nodes have counted only to %d", nodes[0].disk)
	}
}

func TestNodeStaysBehindUntilItsRecordsAreStored(t *testing.T) {
	now, c := time.Unix(1, 0), New(3)
	if !c.Compare(5) || c.Compare(6) {
		t.Error("the revert must be reported exactly once")
	}
	if value, due := c.NextWrite(now, false); due || c.Value() != 3 {
		t.Errorf("the node writes %d and sends %d before its records are corrected", value, c.Value())
	}
	if value, _ := c.NextWrite(now, true); value != 6 {
		t.Errorf("the node continues with %d, want 6", value)
	}
}
