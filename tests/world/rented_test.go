package world_test

import (
	"fmt"
	"testing"
	"time"

	"example.org/classicha.git/tests/world"
)

func TestRentedWorld(t *testing.T) {
	runLong(t, func(seed uint64) world.Config { return world.DrawSetup(world.Rented, seed) })
}

func TestRentedServersFollowTheirClients(t *testing.T) {
	for _, fault := range []string{"cut eth", "drop eth", "cut eth in", "cut eth out", "isolate", "break", "pause vm"} {
		for node, limit := range map[string]time.Duration{active: 20 * time.Second, standby: 10 * time.Second} {
			t.Run(fault+"/"+node, func(t *testing.T) {
				t.Parallel()
				survive(t, world.Rented, world.Progress{From: faultAt, Outage: limit}, world.Fault{At: faultAt, Do: fault, On: node, For: time.Minute})
			})
		}
	}
}

func TestALostBalancerOrWitnessMovesNothing(t *testing.T) {
	for _, fault := range []string{"stop balancer", "cut witness", "partition"} {
		stats := survive(t, world.Rented, world.Progress{From: faultAt + time.Minute, Outage: 5 * time.Second},
			world.Fault{At: faultAt, Do: fault, For: time.Minute}, world.Fault{At: faultAt + 50*time.Second, Do: "group 0 runs on", On: active})
		if stats.PowerCuts > 0 {
			t.Errorf("%s has reset a node", fault)
		}
	}
}

// A daemon that has just started announces a longer deadtime, and waits longer for its turn at the witness.
func TestAStandbyThatHasJustStartedGetsTheVoteOfACutOffNode(t *testing.T) {
	for _, fault := range []string{"cut eth", "drop eth"} {
		for after := 2 * time.Second; after <= 6*time.Second; after += time.Second {
			t.Run(fmt.Sprint(fault, " after ", after), func(t *testing.T) {
				t.Parallel()
				survive(t, world.Rented, world.Progress{From: faultAt + after, Outage: 20 * time.Second},
					world.Fault{At: faultAt, Do: "kill heartbeatd", On: standby, For: 100 * time.Millisecond},
					world.Fault{At: faultAt + after, Do: fault, On: active, For: time.Minute})
			})
		}
	}
}

// The node stops its heartbeats when it has lost its ping node. Its peer must learn first that it receives nothing.
func TestANodeThatReceivesOnlyFromTheWitnessLosesTheVote(t *testing.T) {
	var faults []world.Fault
	for _, fault := range []string{"cut eth in", "cut serial in", "cut replication in"} {
		faults = append(faults, world.Fault{At: faultAt, Do: fault, On: active, For: time.Minute})
	}
	survive(t, "W", world.Progress{From: faultAt, Outage: 20 * time.Second}, faults...)
}

// The active node cannot pause yet, and the standby does not know which of its deadtimes has arrived.
func TestAStandbyThatHasJustJoinedGetsTheVoteOfACutOffNode(t *testing.T) {
	const stopped = 8 * time.Second
	for setup, cuts := range map[string][]string{world.Rented: {"drop eth"}, "W-fast": {"cut eth", "cut serial", "cut replication"}} {
		for after := stopped + time.Second/2; after <= stopped+6*time.Second; after += time.Second / 4 {
			t.Run(fmt.Sprint(setup, " after ", after), func(t *testing.T) {
				t.Parallel()
				faults := []world.Fault{{At: faultAt, Do: "stop heartbeatd", On: standby, For: stopped}}
				for _, cut := range cuts {
					faults = append(faults, world.Fault{At: faultAt + after, Do: cut, On: active, For: time.Minute})
				}
				survive(t, setup, world.Progress{From: faultAt + after, Outage: 20 * time.Second}, faults...)
			})
		}
	}
}
