package world_test

import (
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/seeds"
	"example.org/classicha.git/tests/world"
)

const (
	active, standby = "serv-a", "serv-b"
	faultAt         = 25 * time.Second
)

// survive runs faults on a setup, with and without heartbeats on the management network. WORLD_TRACE=1 prints the runs.
func survive(t *testing.T, setup string, p world.Progress, faults ...world.Fault) (total world.Stats) {
	t.Helper()
	var out io.Writer
	if os.Getenv("WORLD_TRACE") == "1" {
		out = os.Stdout
	}
	first, count, _ := seeds.Chosen("WORLD", seeds.Quick)
	for seed := first; seed < first+max(count/250, seeds.Size("WORLD", 1, 2)); seed++ {
		c := world.Arbitrated(setup, seed)
		c.Serial, c.Faults, c.Progress, c.Chaos = seed%2 == 0, faults, p, p.From+max(p.Outage, 30*time.Second)+5*time.Second
		c.Timed = p.Outage > 0
		stats, err := world.Run(c, out)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		total.Add(stats)
	}
	return total
}

func TestNetworkOutageResetsNoNode(t *testing.T) {
	step := time.Second
	if _, count, _ := seeds.Chosen("WORLD", seeds.Quick); count <= seeds.Quick {
		step = 8 * time.Second
	}
	for _, setup := range world.Setups {
		for length := 2 * time.Second; length <= 42*time.Second; length += step {
			t.Run(fmt.Sprint(setup, "/", length), func(t *testing.T) {
				t.Parallel()
				stats := survive(t, setup, world.Progress{From: faultAt + length, Outage: 15 * time.Second}, world.Fault{At: faultAt, Do: "cut switch", For: length})
				if stats.PowerCuts > 0 {
					t.Errorf("%d nodes were fenced, and %d have reset themselves", stats.Resets, stats.Reboots)
				}
			})
		}
	}
}

// In each case the active node writes alone, and dies later. The standby must then stay a standby.
func TestStaleCopyIsNotPromoted(t *testing.T) {
	const s, death = time.Second, 90 * time.Second
	for name, faults := range map[string][]world.Fault{
		"hung drbdd":              {{At: faultAt, Do: "hang drbdd", On: standby, For: 66 * s}},
		"hung drbdd and a reboot": {{At: faultAt, Do: "hang drbdd", On: standby, For: 66 * s}, {At: death, Do: "power off", On: standby, For: s}},
		"no disk and a reboot": {{At: faultAt, Do: "hang drbdd", On: standby, For: 66 * s}, {At: faultAt, Do: "fail state disk", On: standby, For: 66 * s},
			{At: death, Do: "power off", On: standby, For: s}},
		"isolation":              {{At: faultAt, Do: "isolate", On: standby, For: 66 * s}, {At: faultAt, Do: "cut bmc", On: standby, For: 66 * s}},
		"only heartbeats return": {{At: faultAt, Do: "isolate", On: standby, For: 45 * s}, {At: faultAt, Do: "cut bmc", On: standby, For: 66 * s}, {At: faultAt, Do: "cut replication", For: 80 * s}},
	} {
		for _, setup := range world.Setups {
			t.Run(setup+"/"+name, func(t *testing.T) {
				t.Parallel()
				end := []world.Fault{{At: death, Do: "break", On: active, For: 80 * s}, {At: death + 70*s, Do: "group 0 runs nowhere"}}
				survive(t, setup, world.Progress{From: death + 40*s}, slices.Concat(faults, end)...)
			})
		}
	}
}

// TestArbitratedWorld checks safety under several faults at once. Its runs are long, so it has a third of the seeds.
func TestArbitratedWorld(t *testing.T) { runLong(t, world.DrawArbitrated) }

func TestPlainWorld(t *testing.T) {
	runLong(t, func(seed uint64) world.Config { return world.DrawSetup(world.Plain, seed) })
}

// harmless lists the exceptions that excuse neither a second owner nor the loss of a synced write.
var harmless = []string{
	"barredByCluster", "unflushedWrite", "failedWrite", "failedDisk", "diskWasAway", "abandonedIO", "diskLostInPromotion", "stoppedInMaintenance",
	"clusterWithoutFencing", "splitBrainAllowed", // They follow a command of the operator, and X1 still checks each synced write.
}

// checkPlain allows no other exception in a cluster of plain hb init.
func checkPlain(used map[string]int) error {
	for _, name := range slices.Sorted(maps.Keys(used)) {
		if !slices.Contains(harmless, name) {
			return fmt.Errorf("a cluster of plain hb init needs the exception %s", name)
		}
	}
	return nil
}

func TestClassicWorld(t *testing.T) { runLong(t, world.DrawClassic) }

func runLong(t *testing.T, draw func(seed uint64) world.Config) {
	t.Helper()
	first, count, show := seeds.Chosen("WORLD", seeds.Quick)
	var out io.Writer
	if show {
		out, count = os.Stdout, 1
	}
	results := make([]world.Stats, max(count/3, 1))
	for _, f := range seeds.Run(first, uint64(len(results)), 25, func(seed uint64) (err error) {
		c := draw(seed)
		if results[seed-first], err = world.Run(c, out); err == nil && c.Setup == world.Plain {
			err = checkPlain(results[seed-first].Exceptions)
		}
		return err
	}) {
		t.Errorf("seed %d: %v\nrepeat: WORLD_SEED=%d go test -v -run %s ./tests/world", f.Seed, f.Err, f.Seed, t.Name())
	}
	var total world.Stats
	for _, stats := range results {
		total.Add(stats)
	}
	reportExceptions(t, total)
}

// The group is only partly stopped, and systemd does not restart a unit that is stopping. The peer relies on the
// watchdog, which F does not have.
func TestDaemonDiesDuringItsStop(t *testing.T) {
	for _, setup := range []string{"FW", "W", "B"} {
		t.Run(setup, func(t *testing.T) {
			t.Parallel()
			survive(t, setup, world.Progress{From: faultAt, Outage: 45 * time.Second},
				world.Fault{At: faultAt, Do: "stop heartbeatd", On: active, For: time.Minute},
				world.Fault{At: faultAt, Do: "kill heartbeatd", On: active, For: time.Minute})
		})
	}
}

// While the timings change, one node has the fast ones, and its peer the normal, plain or slow ones.
func TestMixedTimingsDisturbNothing(t *testing.T) {
	const s = time.Second
	for _, setup := range []string{"F-fast", "W-fast", "FW-fast"} {
		for _, other := range [][2]time.Duration{{s / 2, 3 * s}, {s, 10 * s}, {s, 20 * s}} {
			for node := range 2 {
				c := world.Arbitrated(setup, uint64(1+node))
				c.Beats[node].Keepalive, c.Beats[node].Deadtime = other[0], other[1]
				c.Timed, c.Progress, c.Chaos = true, world.Progress{From: faultAt, Outage: s}, faultAt+time.Minute
				if stats, err := world.Run(c, nil); err != nil || stats.PowerCuts > 0 {
					t.Errorf("%s with %v on node %d: %d resets, %v", setup, other, node, stats.PowerCuts, err)
				}
			}
		}
	}
}

// The active node writes alone, loses its disk, and restarts heartbeatd before the standby hears it. Only drbdd still knows
// that the standby is behind.
func TestNewerDiskIsAwaitedAfterARestart(t *testing.T) {
	const s = time.Second
	for _, setup := range world.Setups {
		t.Run(setup, func(t *testing.T) {
			t.Parallel()
			survive(t, setup, world.Progress{From: 240 * s},
				world.Fault{At: faultAt, Do: "power off", On: standby, For: 15 * s}, world.Fault{At: faultAt, Do: "isolate", On: standby, For: 55 * s},
				world.Fault{At: 60 * s, Do: "fail disk", On: active, For: 60 * s}, world.Fault{At: 65 * s, Do: "stop heartbeatd", On: active, For: 20 * s})
		})
	}
}
