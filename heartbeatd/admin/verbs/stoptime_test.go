package verbs

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/admin/hosttest"
	"example.org/classicha.git/heartbeatd/admin/storage"
)

const shortStop, longStop = "no_quorum stop 5s", "no_quorum stop 18s"

func witnessedWithProxy(t *testing.T) *hosttest.World {
	w := witnessed(t)
	for _, name := range []string{"a", "b"} {
		w.Nodes[name].Units["proxy.service"] = &hosttest.Unit{}
	}
	return w
}

func TestAddRaisesTheStopTime(t *testing.T) {
	scenario{world: witnessedWithProxy, node: "a", line: "add proxy --vip=192.0.2.77/24 -y", check: uses(longStop)}.explore(t)
}

func TestStopTimeFollowsTheGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := witnessedWithProxy(t)
		uses(shortStop)(t, w)
		out := hb(t, w, "a", "add proxy --vip=192.0.2.77/24 -y")
		if before, _, _ := strings.Cut(out, "which starts the group"); !strings.Contains(before, "Raise the stop time") {
			t.Errorf("the time is not raised first:\n%s", out)
		}
		hb(t, w, "a", "tune -y")
		uses(longStop)(t, w)
		hb(t, w, "a", "remove proxy -y")
		hb(t, w, "a", "tune -y")
		uses(shortStop)(t, w)

		w.Nodes["a"].Files[hosttest.Dir+"/haresources"] += "a 192.0.2.78/24\n"
		if out := hb(t, w, "a", "apply -y"); !strings.Contains(out, `Run "hb tune" to get `+longStop) {
			t.Errorf("an edit by hand gives no warning:\n%s", out)
		}
	})
}

func TestShortStopTimeNeedsAFitPeer(t *testing.T) {
	for name, spoil := range map[string]func(*hosttest.Node){
		"slow watchdog":      func(n *hosttest.Node) { n.WatchdogDriver.Least = 15 * time.Second },
		"watchdog rounds up": func(n *hosttest.Node) { n.WatchdogDriver.Running = 16 * time.Second },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := pairAndWitnessHost(t)
				b := w.Nodes["b"]
				spoil(b)
				hb(t, w, "a", "witness w -y")
				uses(longStop)(t, w)
				hb(t, w, "a", "tune -y")
				uses(longStop)(t, w)
				b.WatchdogDriver = storage.Watchdog{}
				replaceOnPair(t, w)
				hb(t, w, "a", "tune -y")
				uses(shortStop)(t, w)
			})
		})
	}
}

func TestWitnessNamesTheHolderOfTheWatchdog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := pairAndWitnessHost(t)
		w.Nodes["b"].WatchdogDriver.Holder = "systemd"
		refused(t, w, "a", "witness w -y", "b: /dev/watchdog is in use by systemd; remove RuntimeWatchdogSec")
	})
}
