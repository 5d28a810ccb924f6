package cluster

import "testing"

// everyClaim lists the claims that a heartbeatd node of this rank can have.
func everyClaim(rank int) (list []claim) {
	for bits := range 1 << 5 {
		set := func(bit int) bool { return bits>>bit&1 == 1 }
		list = append(list, claim{maintenance: set(0), runs: set(1), leftovers: set(2), failed: set(3), took: set(4), rank: rank})
	}
	return list
}

func TestExactlyOneNodeGivesWay(t *testing.T) {
	for _, a := range everyClaim(0) {
		for _, b := range everyClaim(1) {
			aYields, bYields := givesWay(a, b), givesWay(b, a)
			if a.maintenance && a.runs && aYields {
				t.Errorf("%+v stops a group in maintenance mode, for %+v", a, b)
			}
			if aYields == bYields && (!a.maintenance || !b.maintenance) {
				t.Errorf("%+v and %+v both decide that they give way: %v", a, b, aYields)
			}
		}
	}
}

func TestWhoGivesWay(t *testing.T) {
	for name, c := range map[string]struct{ loser, winner claim }{
		"the preferred node wins a tie":            {claim{rank: 1}, claim{}},
		"a failover yields to the earlier owner":   {claim{took: true}, claim{rank: 1}},
		"a failed start counts more than that":     {claim{failed: true}, claim{took: true, rank: 1}},
		"maintenance mode keeps what runs":         {claim{}, claim{maintenance: true, runs: true, failed: true, took: true, rank: 1}},
		"maintenance mode drops what does not run": {claim{maintenance: true}, claim{failed: true, took: true, rank: 1}},
	} {
		if !givesWay(c.loser, c.winner) || givesWay(c.winner, c.loser) {
			t.Errorf("%s: the wrong node gives way", name)
		}
	}
	heartbeat := claim{heartbeat: true}
	if givesWay(claim{took: true, rank: 1}, heartbeat) || !givesWay(claim{leftovers: true}, heartbeat) {
		t.Error("only leftovers must be given up to Heartbeat 3.0.6, which stops its own resources")
	}
}
