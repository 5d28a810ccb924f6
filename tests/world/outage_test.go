package world

import (
	"fmt"
	"io"
	"os"
	"testing"
	"time"

	"example.org/classicha.git/internal/sim/seeds"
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
	for _, setup := range []string{"W", "FW"} {
		for _, times := range [][2]time.Duration{{}, {long, 0}, {0, long}} {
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
