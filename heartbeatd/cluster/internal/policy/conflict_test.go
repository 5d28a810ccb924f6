package policy

import "testing"

// everyClaim lists the claims that a heartbeatd node of this rank can have.
func everyClaim(rank int) (list []Claim) {
	for bits := range 1 << 5 {
		set := func(bit int) bool { return bits>>bit&1 == 1 }
		list = append(list, Claim{Maintenance: set(0), Runs: set(1), Leftovers: set(2), Failed: set(3), Took: set(4), Rank: rank})
	}
	return list
}

func TestExactlyOneNodeGivesWay(t *testing.T) {
	for _, a := range everyClaim(0) {
		for _, b := range everyClaim(1) {
			aYields, bYields := GivesWay(a, b), GivesWay(b, a)
			if a.Maintenance && a.Runs && aYields {
				t.Errorf("%+v stops a group in maintenance mode, for %+v", a, b)
			}
			if aYields == bYields && (!a.Maintenance || !b.Maintenance) {
				t.Errorf("%+v and %+v both decide that they give way: %v", a, b, aYields)
			}
		}
	}
}

func TestWhoGivesWay(t *testing.T) {
	for name, c := range map[string]struct{ loser, winner Claim }{
		"the preferred node wins a tie":            {Claim{Rank: 1}, Claim{}},
		"a failover yields to the earlier owner":   {Claim{Took: true}, Claim{Rank: 1}},
		"a failed start counts more than that":     {Claim{Failed: true}, Claim{Took: true, Rank: 1}},
		"maintenance mode keeps what runs":         {Claim{}, Claim{Maintenance: true, Runs: true, Failed: true, Took: true, Rank: 1}},
		"maintenance mode drops what does not run": {Claim{Maintenance: true}, Claim{Failed: true, Took: true, Rank: 1}},
	} {
		if !GivesWay(c.loser, c.winner) || GivesWay(c.winner, c.loser) {
			t.Errorf("%s: the wrong node gives way", name)
		}
	}
	heartbeat := Claim{Heartbeat: true}
	if GivesWay(Claim{Took: true, Rank: 1}, heartbeat) || !GivesWay(Claim{Leftovers: true}, heartbeat) {
		t.Error("only leftovers must be given up to Heartbeat 3.0.6, which stops its own resources")
	}
}
