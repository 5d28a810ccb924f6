package world

import (
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/seeds"
)

// TestOutageLengths cuts off the active node or all hosts for each length of time. The nodes have the stop time of
// hb init, or one has the long time. It runs a sample, unless WORLD_SEEDS is set.
func TestOutageLengths(t *testing.T) {
	const long = 18 * second
	step := 6700 * time.Millisecond
	if os.Getenv("WORLD_SEEDS") != "" {
		step = second / 4
	}
	seed, _ := seeds.Number("WORLD_SEED", 1)
	for _, setup := range []string{"W", "FW", "B", "B-slow", "W-fast", "FW-fast"} {
		pairs := [][2]time.Duration{{}, {long, 0}, {0, long}}
		if strings.Contains(setup, "-") { // The variants repeat the rules of their setup.
			pairs = pairs[:1]
		}
		for _, times := range pairs {
			for _, fault := range []string{"cut switch", "isolate"} {
				for length := step; length < 27*second; length += step {
					seed++
					config := Arbitrated(setup, seed)
					config.Direct, config.Timed, config.StopTime = true, true, times
					t.Run(fmt.Sprintf("%s/%v,%v/%s/%v", setup, times[0], times[1], fault, length), func(t *testing.T) {
						t.Parallel()
						playOutage(t, config, fault, length)
					})
				}
			}
		}
	}
}

func playOutage(t *testing.T, config Config, fault string, length time.Duration) {
	var out io.Writer
	if os.Getenv("WORLD_TRACE") == "1" {
		out = os.Stdout
	}
	w := newWorld(config, out)
	_, err := w.play(func() {
		w.unaided = true
		w.firstStart()
		w.awaitOK()
		nodes, client := w.byRole(w.machines), w.clients[0]
		w.healthy[nodes[standby].i], w.healthy[nodes[active].i] = true, fault == "cut switch"
		idle := config.Seed%2 == 0 // An idle mirror notices the loss of its peer later.
		client.gone = idle
		w.wait(3*second + w.Between(0, 4*second))
		w.inflict(fault, nodes[active], length)
		w.wait(length)
		if idle {
			client.gone = false
			client.think()
		}
		w.wait(shortestFault)
		if w.Now()-client.committed > 2*second {
			w.miss("X2", "the service has not returned: %s", w.status())
		}
		w.heal()
	})
	if err == nil && w.missed != nil {
		err = w.missed
	}
	if err != nil {
		t.Fatal(err)
	}
}

// isResetWithoutAPause reports whether the active node is reset if it needs the vote of the slowest store while it cannot pause.
func isResetWithoutAPause(t *testing.T, seed uint64, stopTime time.Duration) (reset bool) {
	t.Helper()
	config := Arbitrated("B-slow", seed)
	config.Direct, config.Timed, config.StopTime = true, true, [2]time.Duration{stopTime, stopTime}
	w := newWorld(config, nil)
	w.base.PauseWithoutQuorum = false // A script that runs at that moment has the same effect.
	if _, err := w.play(func() {
		w.unaided = true
		w.firstStart()
		w.awaitOK()
		nodes := w.byRole(w.machines)
		w.healthy[nodes[active].i] = true
		w.wait(w.Between(0, 20*second))
		w.inflict("unplug", nodes[standby], shortestFault)
		w.wait(shortestFault)
		w.heal()
	}); err != nil {
		t.Fatal(err)
	}
	return w.missed != nil
}

// One second less fails only if a routine request delays the vote, so the sample compares with three seconds less.
func TestTheStopTimeOfABucketIsTheShortestThatIsSafe(t *testing.T) {
	t.Parallel()
	runs, less := uint64(10), 3*second
	if os.Getenv("WORLD_SEEDS") != "" {
		runs, less = 350, second
	}
	chosen, shorterFails := settingsOfInit()["B-slow"].core.Quorum.Time, false
	for seed := range runs {
		if isResetWithoutAPause(t, seed, chosen) {
			t.Errorf("seed %d: the active node is reset with a stop time of %s", seed, chosen)
		}
		shorterFails = shorterFails || isResetWithoutAPause(t, seed, chosen-less)
	}
	if !shorterFails {
		t.Errorf("a stop time of %s would do", chosen-less)
	}
}

// A standby without clients has sent only two requests to a bucket when its turn comes, 9 s after the loss of its peer.
func TestNetworkReturnsAtTheTurnOfTheStandby(t *testing.T) {
	for seed := range uint64(40) {
		length := 8500*time.Millisecond + time.Duration(seed%10)*50*time.Millisecond
		t.Run(fmt.Sprint(seed, "/", length), func(t *testing.T) {
			t.Parallel()
			config := Arbitrated("B", seed)
			config.Direct, config.Timed = true, true
			playOutage(t, config, "cut switch", length)
		})
	}
}
