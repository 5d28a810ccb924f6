package replica_test

import (
	"fmt"
	"testing"
)

// A fence-peer handler that keeps failing is called every five seconds, and is logged once.
func TestFencePeerFailsForLong(t *testing.T) {
	const tries = 1000
	s := start(t, "start-primary fencing=resource-and-stonith; link-down; forget")
	for range tries {
		s.run("fence-peer-exits 20; wait 4s; expect held no handler; wait 1s")
	}
	s.run("expect %d handler fence-peer again", tries)
	if lines := filter(s.history, pattern{"log"}); len(lines) > 3 {
		t.Errorf("got %d log lines, want at most 3:%s", len(lines), list(lines))
	}
	// It is not called again when the peer is back. After 10 s the node would ping the peer.
	s.run("join-secondary; fence-peer-exits 20; wait 9s; expect held no handler")
}

// A peer that acknowledges a barrier before it has done the next write may have flushed its disk for that barrier.
// After some such epochs the node sends each barrier at once, so that the peer can start to flush earlier.
func TestBarrierIsSentAtOnceToWhoNeedsIt(t *testing.T) {
	for delay, want := range map[string]string{"0s": "P_BARRIER number=41, P_DATA", "1us": "P_DATA, P_BARRIER number=42"} {
		t.Run(fmt.Sprint("write acknowledged ", delay, " after the barrier"), func(t *testing.T) {
			s := start(t, "start-primary; write-both sector=8; write-both sector=16")
			for i := range 41 {
				s.run("watch send P_DATA|P_BARRIER; write sector=%d; recv P_BARRIER_ACK; advance %s; recv P_WRITE_ACK", 24+8*i, delay)
			}
			s.run("expect next %s", want)
		})
	}
}
