package world_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/seeds"
	"example.org/classicha.git/tests/world"
)

// A rhythm is how long a cable that has both the clients and the replication is out, and then in again.
type rhythm struct{ down, up time.Duration }

// flaps returns a fault so many times.
func (r rhythm) flaps(times int, do, on string) (list []world.Fault) {
	for i := range time.Duration(times) {
		list = append(list, world.Fault{At: faultAt + i*(r.down+r.up), Do: do, On: on, For: r.down})
	}
	return list
}

// within returns how many flaps fit into a time.
func (r rhythm) within(d time.Duration) int { return int(d / (r.down + r.up)) }

func eachRhythm(t *testing.T, test func(t *testing.T, setup string, r rhythm)) {
	t.Helper()
	const ms = time.Millisecond
	setups := []string{"W", world.Rented, "F", "FW", "B"}
	rhythms := []rhythm{
		{2000 * ms, 1000 * ms}, {5200 * ms, 1500 * ms}, {3500 * ms, 1000 * ms}, {4300 * ms, 800 * ms}, {700 * ms, 700 * ms}, {2500 * ms, 3000 * ms}, {4000 * ms, 6000 * ms},
	}
	if _, count, _ := seeds.Chosen("WORLD", seeds.Quick); count <= seeds.Quick {
		setups, rhythms = setups[:1], rhythms[:2]
	}
	for _, setup := range setups {
		for _, r := range rhythms {
			t.Run(fmt.Sprint(setup, "/", r.down, "-", r.up), func(t *testing.T) {
				t.Parallel()
				test(t, setup, r)
			})
		}
	}
}

func TestFlappingCableCausesAFailover(t *testing.T) {
	const limit = 50 * time.Second
	eachRhythm(t, func(t *testing.T, setup string, r rhythm) {
		moved := world.Fault{At: faultAt + limit, Do: "group 0 runs on", On: standby}
		survive(t, setup, world.Progress{From: faultAt + limit, Outage: 15 * time.Second}, append(r.flaps(r.within(limit+25*time.Second), "cut data", active), moved)...)
	})
}

// A failover would not help in any of these cases. A loss that outlasts deadtime still gets a node fenced.
func TestOtherFlapsResetNoNode(t *testing.T) {
	const limit = 40 * time.Second
	eachRhythm(t, func(t *testing.T, setup string, r rhythm) {
		n := r.within(limit)
		cases := map[string][]world.Fault{
			"the switch":  r.flaps(n, "cut switch", active),
			"both cables": slices.Concat(r.flaps(n, "cut data", active), r.flaps(n, "cut data", standby)),
			"the standby": r.flaps(n, "cut data", standby),
		}
		if r.down < world.Arbitrated(setup, 1).Deadtime { // A longer loss can cost the active node the vote.
			cases["only twice"] = r.flaps(2, "cut data", active)
		}
		for name, faults := range cases {
			if stats := survive(t, setup, world.Progress{From: faultAt + limit, Outage: 15 * time.Second}, faults...); stats.Reboots > 0 {
				t.Errorf("%s: %d nodes have reset themselves", name, stats.Reboots)
			}
		}
	})
}

// Its standby would wait for the operator.
func TestFlapsDoNotResetANodeOfAPlainCluster(t *testing.T) {
	faults := rhythm{2 * time.Second, time.Second}.flaps(12, "cut data", active)
	if stats := survive(t, world.Plain, world.Progress{From: faultAt + 40*time.Second, Outage: 15 * time.Second}, faults...); stats.PowerCuts > 0 {
		t.Error("a node was reset")
	}
}
