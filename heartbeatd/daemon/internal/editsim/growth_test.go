package editsim

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/status/health"
)

func (n *node) setMirror(connection, peerDisk string) {
	n.mirrors = []model.MirrorView{{Group: "10.0.0.1", Name: "r0", Connection: connection, Disk: "UpToDate", PeerDisk: peerDisk, Primary: n.active["S::db"]}}
	n.step(cluster.Mirrors{List: n.mirrors})
}

func TestASingleNodeGetsAPeer(t *testing.T) {
	for _, c := range [][2]string{{"off", perGroup + "|encrypt require"}, {"on", "encrypt yes"}, {"legacy", ""}} {
		for _, delay := range []time.Duration{0, 5 * time.Second, 2 * time.Minute} {
			t.Run(c[0]+delay.String(), func(t *testing.T) {
				s := coldScene(t, c[0], c[1]+monitored, "a 10.0.0.1 S::db")
				s.a.disk.ha = strings.Replace(s.a.disk.ha, "node a b", "node a", 1)
				s.a.boot()
				s.runs(1, "S::db", "a")
				s.a.setMirror("StandAlone", "DUnknown")
				s.wait(3 * time.Second)
				s.says(health.OK, "")
				s.configure(s.b.disk.ext+stopDB, s.a)
				s.runs(0, "S::db", "")
				s.configure(s.b.disk.ext, s.a)
				s.runs(0, "S::db", "a")

				s.steady, s.fenced = map[string]bool{"S::db": true}, true
				s.tamper = func(c *model.Config) {
					c.TrackCopies, c.FailoverLease, c.FenceDelay = true, 30*time.Second, 5*time.Second
				}
				if s.a.disk = s.b.disk; s.a.reload() != nil {
					t.Fatal("the reload was refused")
				}
				s.wait(delay)
				s.b.boot()
				s.wait(5 * time.Second)
				s.a.setMirror("Connected", "UpToDate")
				s.b.setMirror("Connected", "UpToDate")
				s.runs(20, "S::db", "a")
				if s.says(health.OK, ""); s.count("power off") > 0 {
					t.Fatal("the new node was fenced")
				}
				s.a.powerOff()
				s.b.setMirror("WFConnection", "DUnknown")
				s.runs(20, "S::db", "b")
			})
		}
	}
}

func TestAWitnessComesAndGoesWithoutAnInterruption(t *testing.T) {
	const witness = "|no_quorum stop 10|no_quorum_pause yes|track_copies yes|witness "
	for _, ext := range []string{monitored, perGroup} {
		for _, pause := range []time.Duration{0, time.Second, time.Minute} {
			for first := range 2 {
				s := newScene(t, "off", ext, twoLines)
				s.steady = map[string]bool{"S::db": true, "S::web": true}
				s.a.setMirror("Connected", "UpToDate")
				s.b.setMirror("Connected", "UpToDate")
				for _, lines := range []string{witness + "w1", witness + "w2", "", witness + "w1"} {
					for _, n := range []*node{s.nodes[first], s.nodes[1-first]} {
						if n.disk.ext = ext + lines; n.reload() != nil {
							t.Fatal("the reload was refused")
						}
						s.wait(pause)
					}
					s.wait(20 * time.Second)
					s.says(health.OK, "")
				}
				s.a.powerOff()
				s.b.setMirror("WFConnection", "DUnknown")
				s.runs(40, "S::db", "b")
			}
		}
	}
}
