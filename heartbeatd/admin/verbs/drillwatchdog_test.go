package verbs

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/admin/hosttest"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

func pairWithWatchdogs(t *testing.T) *hosttest.World {
	w := hosttest.Pair(t)
	for name, n := range w.Nodes {
		n.Timer = hosttest.WatchdogTimer{Fires: 4 * time.Second, State: cluster.WatchdogDrill{Node: name, Device: "/dev/watchdog", TimeoutMS: 4000, TakeoverMS: 9100}}
	}
	return w
}

func TestWatchdogDrill(t *testing.T) {
	type node = *hosttest.Node
	fires := func(after time.Duration, backstop bool) func(a, b node) {
		return func(_, b node) { b.Timer.Fires, b.Timer.State.Backstop = after*time.Second, backstop }
	}
	for _, c := range []struct {
		on, options string
		change      func(a, b node)
		code        int
		text        string
		record      cluster.WatchdogResult // It is empty if the drill must not begin.
	}{
		{"a", "-y", nil, 0, "its timeout is 4 s, and the peer takes over after 9.1 s.\nIf the watchdog of a", "passed"},
		{"a", "-y", fires(7, true), 0, "softdog is its backstop", "passed"},
		{"a", "-y", fires(7, false), 3, "too late", "late"},
		{"a", "-y", fires(10, true), 3, "too late", "late"},
		{"a", "-y", fires(0, true), 3, "did not reset it in 14 s", "no_reset"},
		{"a", "-y", func(_, b node) { b.Timer.Cancels = true }, 3, "has cancelled", "unfinished"},
		{"a", "-n", nil, 0, "MAY NOT COME BACK", ""},
		{"a", "", nil, 1, "no terminal", ""},
		{"b", "-y", nil, 1, "a runs db", ""},
		{"b", "--active -y", nil, 2, "can only be combined", ""},
		{"a", "--fence -y", nil, 2, "can only be combined", ""},
		{"a", "-y", func(a, _ node) { a.Mirrors["r0"].Diskless = true }, 1, "r0 is not in sync", ""},
		{"a", "-y", func(_, b node) { b.StopDaemon() }, 1, "has not become OK", ""},
		{"a", "-y", func(_, b node) { b.Timer.State.Device = "" }, 1, "no watchdog is open", ""},
	} {
		inBubble(t, pairWithWatchdogs, func(t *testing.T, w *hosttest.World) {
			a, b := w.Nodes["a"], w.Nodes["b"]
			if c.change != nil {
				c.change(a, b)
			}
			out, err := hbWith(w, c.on, hosttest.Fault{}, "drill --watchdog "+c.options)
			code := Program{Err: io.Discard}.exit("hb", err)
			began := slices.ContainsFunc(w.Trace, func(request string) bool { return strings.HasSuffix(request, ".StarveWatchdog") })
			if code != c.code || !strings.Contains(fmt.Sprint(out, err), c.text) || began != (c.record != "") || a.Timer.Records["b"] != c.record {
				t.Errorf("%+v: exit code %d, records %v: %v\n%s", c, code, a.Timer.Records, err, out)
			}
			if b.Timer.Records["b"] != c.record {
				t.Errorf("%+v: b has the records %v", c, b.Timer.Records)
			}
		})
	}
}

func TestInterruptedWatchdogDrill(t *testing.T) {
	scenario{world: pairWithWatchdogs, node: "a", line: "drill --watchdog -y"}.disturb(t, hosttest.FaultKinds, func(t *testing.T, w *hosttest.World, finished bool) {
		passed, boots := w.Nodes["a"].Timer.Records["b"] == cluster.WatchdogPassed, w.Nodes["b"].Boots
		if boots > 1 || passed && boots == 0 || finished && !passed {
			t.Errorf("passed is %v after %d boots", passed, boots)
		}
		runs("db", "a")(t, w)
		wantNoInterruption(t, w)
	})
}

// A virtual machine can boot within deadtime, so that only its generation shows the reset. The verb reads the status as JSON.
func TestWatchdogDrillNoticesAQuickBoot(t *testing.T) {
	d := watchdogDrill{peerDrill: peerDrill{peer: "b"}, result: cluster.WatchdogDrill{TimeoutMS: 60_000}}
	check := d.measure(time.Now())
	for _, generation := range []uint64{7, 8} {
		var v cluster.View
		data, _ := json.Marshal(cluster.View{Nodes: []cluster.NodeView{{Name: "b", Status: "active", Generation: generation}}})
		if err := json.Unmarshal(data, &v); err != nil {
			t.Fatal(err)
		}
		if waiting, err := check(v); err != nil || (waiting == "") != (generation == 8) {
			t.Errorf("generation %d: waiting for %q, %v", generation, waiting, err)
		}
	}
}

// A status that arrives late makes the last heartbeat seem later than it was.
func TestASlowStatusDoesNotMakeAWatchdogLate(t *testing.T) {
	for reset, want := range map[time.Duration]cluster.WatchdogResult{4 * time.Second: cluster.WatchdogPassed, 5 * time.Second: cluster.WatchdogLate} {
		for slow := range 16 {
			synctest.Test(t, func(t *testing.T) {
				d := watchdogDrill{peerDrill: peerDrill{peer: "b"}, result: cluster.WatchdogDrill{TimeoutMS: 4000}}
				fed := time.Now()
				check := d.measure(fed)
				for i, waiting := 0, "start"; waiting != "" && i < 100; i++ {
					time.Sleep(500 * time.Millisecond)
					peer := cluster.NodeView{Name: "b", Status: "active", Generation: 1, LastMS: max(time.Since(fed)-reset, 0).Milliseconds()}
					if peer.LastMS >= 3000 {
						peer.Status = model.StatusDead.String()
					}
					if i == slow {
						time.Sleep(time.Second)
					}
					waiting, _ = check(cluster.View{Nodes: []cluster.NodeView{peer}})
				}
				if d.result.Result != want {
					t.Errorf("a reset after %s, with a delay of status %d: got %+v", reset, slow, d.result)
				}
			})
		}
	}
}
