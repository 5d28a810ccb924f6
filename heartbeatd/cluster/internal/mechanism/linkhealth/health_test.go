package linkhealth

import (
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
)

var t0 = time.Unix(1_700_000_000, 0)

func TestLatenessIsCountedInSteps(t *testing.T) {
	var l model.Lateness
	for _, d := range []time.Duration{-time.Second, 0, model.LateSteps[0], model.LateSteps[0] + 1, time.Minute} {
		l.Add(d)
	}
	if l.Counts[0] != 3 || l.Counts[1] != 1 || l.Counts[len(model.LateSteps)] != 1 || l.SumUS != (time.Minute+2*model.LateSteps[0]).Microseconds() {
		t.Errorf("%+v", l)
	}
}

func TestOnlyFrequentFailuresMakeALinkFaulty(t *testing.T) {
	for every, want := range map[time.Duration]bool{FaultyTime / 2: true, FaultyTime/2 + time.Second: false} {
		var h Health
		got := false
		for i := range FaultyDowns {
			got = h.WentDown(t0.Add(time.Duration(i) * every))
		}
		if got != want || h.Faulty() != want {
			t.Errorf("a link that fails every %s: FAULTY is %v, want %v", every, got, want)
		}
		h.CameUp(t0.Add(time.Hour))
		if h.Recovered(t0.Add(time.Hour+FaultyTime-1)) || h.Recovered(t0.Add(time.Hour+FaultyTime)) != want {
			t.Errorf("a link that fails every %s recovers at the wrong time", every)
		}
	}
}

func TestReorderedPacketIsNotLostButRetransmittedOneIs(t *testing.T) {
	for delay, want := range map[time.Duration]int64{time.Millisecond: 0, time.Second: 1} {
		var h Health
		h.Packet(t0, 1, 1)
		h.Packet(t0, 1, 3)
		if h.Packet(t0.Add(delay), 1, 2) {
			t.Error("an older packet counts as the newest one")
		}
		if s := h.Stats(); s.Sent != 3 || s.Lost != want {
			t.Errorf("a gap that is filled after %s: %d sent and %d lost, want 3 and %d", delay, s.Sent, s.Lost, want)
		}
	}
}

func TestOnlyRepeatedLossesMakeALinkLossy(t *testing.T) {
	var h Health
	var seq uint64
	for i, phase := range []struct {
		packets, step uint64
		want          bool
	}{{10, 1, false}, {1, 500, false}, {10, 1, false}, {10, 2, true}, {60, 1, true}, {10, 1, false}} {
		for range phase.packets {
			seq += phase.step
			h.Packet(time.Unix(int64(seq), 0), 1, seq)
		}
		if h.Lossy() != phase.want {
			t.Errorf("phase %d: lossy is %v", i, h.Lossy())
		}
	}
}
