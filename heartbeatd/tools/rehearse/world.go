// Package rehearse plays a cluster through: what would happen if a node died, by the rules of the daemon itself.
//
// A World has as many machines as ha.cf has nodes. On each runs a cluster.Node, the very core of heartbeatd, with the
// settings of the files; links, scripts, mirrors, fence devices, watchdogs, the witness and time are simulated. Nothing outside is touched: the package is pure.
// What is worth telling becomes a Line, and what the groups did is kept for the last word.
package rehearse

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/sim"
)

// Setting is the cluster that is played.
type Setting struct {
	Config   model.Config  // of any of its nodes
	Watchdog time.Duration // after so long without a sign of the daemon a machine resets itself; 0: it has no watchdog
	// Took is how long a resource took the last time ("start" or "stop"); ok is false if nobody knows.
	Took func(resource, op string) (d time.Duration, ok bool)
	// InterfaceOf returns the interface of a virtual IP for which haresources names none; "" if it is unknown. It may be nil.
	InterfaceOf func(netip.Addr) string
	// Resources has the groups of Config with the facts from their parameter files. It may be nil.
	Resources *config.Haresources
	// Mirrors are the resources of drbd.conf. One that is missing is assumed to ask dopd if Config has TrackCopies.
	Mirrors []config.Mirror
	// LinkOf returns the interface over which a mirror replicates, or "" if that is unknown. It may be nil.
	LinkOf func(config.Mirror) string
	// Pausable has the index of each group that no_quorum_pause can pause.
	Pausable []int
}

// Line is one thing that happens.
type Line struct {
	At   time.Duration // since the first event
	Node string        // "": seen from outside
	Text string
	Bad  bool // people should read it
}

// World is the cluster and its time.
type World struct {
	*sim.World
	s       Setting
	net     *sim.Net
	nodes   []*machine
	began   time.Duration // when the story begins; before, the nodes start
	event   time.Duration // when a person's last event happened
	resets  int           // since then
	telling bool
	hurry   bool // scripts take no time: a large cluster is being set up, which is not part of the story
	lines   []Line
	saidAt  map[string]time.Duration // the time of the last line with each text
	baton   quorum.Baton
	witness bool // it answers
	broken  map[place]bool
	groups  []fate

	vips     []model.LostCarrier // all virtual IPs
	cutLinks map[string]bool     // between all nodes
	pulled   map[cable]bool
}

// place is a resource on a machine.
type place struct{ node, group, resource int }

// fate is what becomes of a group.
type fate struct {
	lost  time.Duration // since when it is away; -1: it serves
	away  time.Duration // how long it was, in all
	twice bool          // two machines had it at the same time

	touched bool          // something happened to it since this was told last
	settled time.Duration // when
}

const (
	bootTime  = time.Minute            // from a reset until heartbeat runs again
	resetTime = 2 * time.Second        // for a STONITH device
	travel    = 200 * time.Microsecond // of a packet
	moment    = time.Millisecond
)

// New starts all nodes, and waits until everything runs where it belongs.
func New(s Setting) *World {
	w := &World{World: sim.NewWorld(1), s: s, witness: true, saidAt: map[string]time.Duration{}, broken: map[place]bool{}, groups: make([]fate, len(s.Config.Groups))}
	w.vips, w.cutLinks, w.pulled = s.virtualIPs(), map[string]bool{}, map[cable]bool{}
	w.net = sim.NewNet(w.World, func(to int, medium string, frame []byte) {
		w.nodes[to].event(cluster.Packet{Link: medium, Frame: frame})
	})
	for i, name := range s.Config.Nodes {
		m := &machine{w: w, i: i, name: name, clock: sim.Clock{Start: time.Unix(1e9, 0)}, has: make([]int, len(s.Config.Groups)), mind: quorum.Mind{Word: quorum.Out}}
		m.known, m.aborts = map[string]uint64{}, map[string]int{}
		w.nodes = append(w.nodes, m)
		for _, medium := range s.Config.Links {
			for j := range s.Config.Nodes {
				w.net.Path(medium, i, j).Min, w.net.Path(medium, i, j).Max = travel, travel
			}
		}
	}
	for g := range w.groups {
		w.groups[g].lost = -1
	}
	w.addMirrors()
	for _, m := range w.nodes {
		m.boot()
	}
	_, total, _ := w.scripts()
	w.hurry = total > w.quiet()
	w.Rest()
	w.hurry = false
	w.begin()
	return w
}

// begin: the story is told from now on.
func (w *World) begin() {
	w.began, w.telling = w.Now(), true
	for g := range w.groups {
		w.groups[g] = fate{lost: -1}
		if w.owner(g) == nil {
			w.groups[g].lost = w.Now()
		}
	}
}

func (w *World) tell(m *machine, bad bool, format string, args ...any) {
	if !w.telling {
		return
	}
	l := Line{At: w.Now() - w.began, Text: fmt.Sprintf(format, args...), Bad: bad}
	if m != nil {
		l.Node = m.name
	}
	if at, said := w.saidAt[l.Text]; bad && said && l.At-at < moment {
		return // another node says the same
	}
	w.saidAt[l.Text] = l.At
	w.lines = append(w.lines, l)
}

// Rest lets time pass until nothing happens any more; false: something always does.
func (w *World) Rest() bool {
	// A resource may be stopped and started a few times before the cluster comes to rest, and each step is a line.
	const moves = 5
	scripts, total, longest := w.scripts()
	quiet, most := max(w.quiet(), 2*longest), len(w.lines)+max(enough, moves*(scripts+2*len(w.groups)))
	for end, told := w.Now()+patience+moves*total, len(w.lines); w.Now() < end && told < most; {
		before, state := w.Now(), w.state()
		w.RunUntil(before + quiet)
		if len(w.lines) == told && w.state() == state {
			return true
		}
		told = len(w.lines)
	}
	return false
}

const (
	patience = 4 * time.Hour
	enough   = 60 // lines after one event: people have understood
)

// scripts counts the start and the stop of each resource, and adds up their durations.
func (w *World) scripts() (count int, total, longest time.Duration) {
	for _, g := range w.s.Config.Groups {
		for _, r := range g.Resources {
			for _, op := range []string{"start", "stop"} {
				d, _ := w.nodes[0].took(r, op)
				count, total, longest = count+1, total+d, max(longest, d)
			}
		}
	}
	return count, total, longest
}

// quiet is so long that nothing can be about to happen when nothing has happened.
func (w *World) quiet() time.Duration {
	c := &w.s.Config
	d := 2*c.Initdead + 4*c.Deadtime + c.FailbackDelay + c.FenceDelay + c.FailoverLease + (c.Deadtime+c.Quorum.Time)*11/10 + bootTime + 30*time.Second
	for _, m := range c.Monitors {
		d = max(d, m.Grace+time.Duration(m.Fall+1)*(m.Interval+m.Timeout))
	}
	return d
}

// state is who has what, in one word.
func (w *World) state() string {
	var b strings.Builder
	for _, m := range w.nodes {
		fmt.Fprint(&b, m.on, m.core != nil, m.has)
	}
	return b.String()
}

// owner is a machine that has all of a group, and is not standing still.
func (w *World) owner(g int) *machine {
	i := slices.IndexFunc(w.nodes, func(m *machine) bool { return m.serves(g) })
	if i < 0 {
		return nil
	}
	return w.nodes[i]
}

// changed is called when a machine has more or less of a group than before.
func (w *World) changed(g int) {
	f, owner := &w.groups[g], w.owner(g)
	f.touched, f.settled = true, w.Now()
	switch {
	case owner == nil && f.lost < 0:
		f.lost = w.Now()
	case owner != nil && f.lost >= 0:
		f.away += w.Now() - f.lost
		f.lost = -1
	}
	var both []string
	for _, m := range w.nodes {
		if m.has[g] > 0 && !slices.Contains(m.paused, g) {
			both = append(both, m.name)
		}
	}
	if len(both) > 1 && w.telling && !f.twice {
		f.twice = true
		w.tell(nil, true, "%s is on %s at the same time", w.s.Config.Groups[g].Label(), strings.Join(both, " and "))
	}
}
