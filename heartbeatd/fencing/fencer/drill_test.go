package fencer

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
)

func TestDrill(t *testing.T) {
	const offOn = "off fence_a node2, on fence_a node2"
	for _, c := range []struct{ name, ext, types, broken, peer, calls, result string }{
		{"a BMC", inSteps, "fence_a fence_b", "", "dies", offOn, "[fence_a] <nil>"},
		{"a quick reboot", "", "fence_a", "", "reboots", "reset fence_a node2", "[fence_a] <nil>"},
		{"another machine", inSteps, "fence_a", "", "runs", offOn, "node2 kept running"},
		{"the fallback", inSteps, "fence_b fence_a", "fence_b", "dies", "off fence_b node2, " + offOn, "[fence_a] <nil>"},
		{"no operator is asked", inSteps, "fence_kdump fence_a meatware", "fence_a", "runs", "off fence_a node2", "fence_a: login refused"},
		{"two supplies", inSteps + "stonith_need all\n", "fence_a fence_b", "", "dies",
			"off fence_a node2, off fence_b node2, on fence_a node2, on fence_b node2", "[fence_a fence_b] <nil>"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var r room
			f, peer := r.withBMCs(t, "", c.ext, strings.Fields(c.types)...)
			r.broken[c.broken] = "login refused"
			if c.peer == "dies" {
				peer.end()
			}
			began := time.Now()
			f.Observe(func() *cluster.View {
				v := peer.status()
				if c.peer == "reboots" && time.Now().After(began) {
					v.Nodes[0].Generation++
				}
				return v
			})
			var result string
			f.Drill(t.Context(), "node2", func(used []string, err error) { result = fmt.Sprint(used, err) })
			if calls := strings.Join(r.told, ", "); calls != c.calls || !strings.Contains(result, c.result) || critical(f) != (c.name == "another machine") {
				t.Errorf("%s: %s after %s, with the troubles %v", c.name, result, calls, f.Troubles())
			}
		})
	}
}

func TestDrillCountsUntilItsDeviceChanges(t *testing.T) {
	const lines = "node a b\nstonith_host a fence_x ip=bmc-b\nstonith_host b fence_x ip=bmc-a\n"
	for _, self := range []string{"a", "b"} {
		file := filepath.Join(t.TempDir(), FileName)
		open := func(text string) *Fencer {
			ha, _ := config.ParseHA("ha.cf", []byte(text), config.Env{Hostname: self})
			return New(&config.Config{HA: ha}, &room{}, logger{t}, file, nil)
		}
		open(lines).NoteDrill("b", true)
		for text, want := range map[string]bool{
			lines: true, "deadtime 9\n" + lines: true,
			strings.Replace(lines, "bmc-a", "other", 1): true,
			strings.Replace(lines, "bmc-b", "other", 1): false,
		} {
			if got := open(text).Drills(); !got[0].Proved.IsZero() || got[1].Proved.IsZero() == want {
				t.Errorf("%s shows %v with\n%s", self, got, text)
			}
		}
		open(lines).NoteDrill("b", false)
		if got := open(lines).Drills(); !got[1].Proved.IsZero() {
			t.Errorf("%s shows %v after a failed drill", self, got)
		}
	}
}
