// Package editsim simulates a cluster whose files are edited. It runs the real parser, planner, ledger, core and verdict,
// and models single resources, where the simulation of package cluster models whole groups.
package editsim

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/cluster/plan"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon"
	"example.org/classicha.git/heartbeatd/daemon/internal/scripts"
	"example.org/classicha.git/heartbeatd/daemon/reload"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/internal/sim"
	"example.org/classicha.git/tests/kit/coretrace"
	"example.org/classicha.git/tests/kit/tracehash"
)

type world struct {
	*sim.World
	net    *sim.Net
	nodes  []*node
	fenced bool
	mtu    int                      // Larger frames are lost, unless it is 0.
	slow   map[string]time.Duration // The key is "start WORD" or "stop WORD".
	steady map[string]bool          // These resources must not stop.
	barred map[string]bool          // These resources must not start.
	votes  map[string]string        // Each witness has given its vote to this node.
	// twice allows two owners, as in a partition without fencing.
	twice bool
	// tamper changes the configuration of each core. It may be nil.
	tamper func(*model.Config)
	errs   []error
	trace  []string
	hashes *tracehash.Trace // It may be nil.
}

// files are a node's configuration files.
type files struct{ ha, resources, keys, ext string }

type node struct {
	w    *world
	i    int
	name string
	disk files

	powered            bool
	active             map[string]bool
	broken             string   // The start of this resource fails.
	entries            []string // This is the ledger in /run.
	left               []model.LeftRunning
	generation         uint64
	quorum, nextQuorum model.Quorum // These are the settings in force with the persisted state, and those of the file.
	confirmed          time.Time
	mirrors            []model.MirrorView

	core      *cluster.Node // It is nil while no daemon runs.
	loaded    files         // The daemon has accepted these last.
	model     plan.Model
	monitors  []model.Monitor
	ledger    *scripts.Ledger
	leftovers []plan.Resource
	tick      *sim.Timer
}

func newWorld(seed uint64, nodes int, failback, ext, lines string) *world {
	w := &world{World: sim.NewWorld(seed), slow: map[string]time.Duration{}, votes: map[string]string{}}
	w.net = sim.NewNet(w.World, func(to int, link string, frame []byte) { w.nodes[to].step(cluster.Packet{Link: link, Frame: frame}) })
	names := []string{"a", "b", "c"}[:nodes]
	ha := "keepalive 1\ndeadtime 6\ninitdead 30\nbcast eth0\nauto_failback " + failback + "\nnode " + strings.Join(names, " ") + "\n"
	for i, name := range names {
		n := &node{w: w, i: i, name: name, active: map[string]bool{}, disk: files{ha, lines, "auth 1\n1 sha1 first\n", ext}}
		n.tick = w.NewTimer(func() { n.step(cluster.Tick{}) })
		w.nodes = append(w.nodes, n)
	}
	w.setPaths(0, nil)
	return w
}

func (w *world) setPaths(loss float64, cutOff *node) {
	for _, from := range w.nodes {
		for _, to := range w.nodes {
			*w.net.Path("eth0", from.i, to.i) = sim.Path{Loss: loss, Cut: (from == cutOff) != (to == cutOff), Min: time.Millisecond, Max: 5 * time.Millisecond}
		}
	}
}

func (w *world) wait(d time.Duration) { w.RunUntil(w.Now() + d) }

func (w *world) notef(format string, args ...any) {
	w.trace = append(w.trace, fmt.Sprintf("%8.3f ", w.Now().Seconds())+fmt.Sprintf(format, args...))
}

func (w *world) failf(format string, args ...any) {
	w.notef("VIOLATION "+format, args...)
	w.errs = append(w.errs, errors.New(w.trace[len(w.trace)-1]))
}

// owners returns the names of the nodes on which a resource is active.
func (w *world) owners(word string) string {
	var names []string
	for _, n := range w.nodes {
		if n.active[word] {
			names = append(names, n.name)
		}
	}
	return strings.Join(names, "")
}

// load reads files in which a | separates lines.
func (n *node) load(f files) (*config.Config, plan.Model) {
	file := func(name, text string) config.File {
		return config.File{Name: name, Data: []byte(strings.ReplaceAll(text, "|", "\n") + "\n"), Mode: fs.FileMode(0o600)}
	}
	installed := func(name string) (string, bool) {
		return name, slices.Contains([]string{"S", "IPaddr", "Filesystem"}, name)
	}
	c, found := config.Load(config.Files{HA: file("ha.cf", f.ha), Haresources: file("haresources", f.resources),
		Authkeys: file("authkeys", f.keys), Ext: file("haext.cf", f.ext)}, config.Env{Hostname: n.name, Script: installed})
	if found.Refused() {
		panic(fmt.Sprint(f, found))
	}
	return c, reload.Model(c, found)
}

// boot powers the node on, and starts its daemon.
func (n *node) boot() {
	if n.powered = true; n.core == nil {
		n.loaded = n.disk
		n.start(nil)
	}
}

func (n *node) start(held *state.Held) {
	c, loaded := n.load(n.loaded)
	cfg := daemon.CoreConfig(c)
	n.generation++
	cfg.Generation, cfg.UUID[0], cfg.Fencing, cfg.Left, cfg.InPlace, cfg.Host = n.generation, byte(n.i+1), n.w.fenced, n.left, held != nil, n.name
	cfg.FindStrays = true
	if n.nextQuorum = cfg.Quorum; held == nil {
		n.takeQuorum()
	} else if !n.quorum.SameLines(cfg.Quorum) {
		cfg.NextQuorum = &n.nextQuorum
	}
	cfg.Quorum = n.quorum
	if n.w.tamper != nil {
		n.w.tamper(&cfg)
	}
	var saved model.Saved
	if record := scripts.Parse(n.entries); held != nil {
		record.Mark(held)
		saved, n.leftovers = reload.Resume(*held, loaded.Lines)
		saved.Confirmed = n.confirmed
	} else {
		saved, n.leftovers = record.Recover(loaded.Lines, n.status)
	}
	n.w.notef("%s: daemon starts with %s; has %v, stops %d", n.name, n.loaded.resources, saved.Groups, len(n.leftovers))
	n.model, n.monitors, n.ledger = loaded, cfg.Monitors, scripts.NewLedger(loaded.Lines, saved, n.leftovers)
	n.entries, n.core = n.ledger.Entries(), cluster.New(cfg, n.w.Uint64(), saved)
	n.step(cluster.Tick{})
	if n.mirrors != nil {
		n.step(cluster.Mirrors{List: n.mirrors})
	}
}

func (n *node) takeQuorum() {
	mind := n.quorum.Mind
	if n.quorum = n.nextQuorum; n.quorum.Policy != quorum.Ignore {
		n.quorum.Mind = mind
	}
}

func (n *node) askWitness(a cluster.AskWitness) {
	votes, host := n.w.votes, n.quorum.Witness
	if a.Do == quorum.Take && votes[host] == "" {
		votes[host] = n.name
	} else if a.Do == quorum.Free && votes[host] == n.name {
		delete(votes, host)
	}
	n.answer(cluster.WitnessSaid{ID: a.ID, Holder: votes[host]})
}

func (n *node) answer(ev cluster.Event) { n.after(time.Millisecond, func() { n.step(ev) }) }

func (n *node) status(g state.HeldGroup) (some, all bool) {
	all = true
	for _, r := range g.Resources {
		some, all = some || n.active[r.Word], all && n.active[r.Word]
	}
	return some, all
}

// kill ends the daemon and its scripts.
func (n *node) kill() {
	n.core = nil
	n.generation++
}

func (n *node) powerOff() {
	n.w.notef("%s: power off", n.name)
	n.kill()
	n.powered, n.entries = false, nil
	clear(n.active)
}

func (n *node) reload() error {
	if n.core == nil {
		return errors.New("heartbeat is not running")
	}
	_, next := n.load(n.disk)
	_, err := plan.Change(n.model, next, n.core.EditState())
	if n.w.notef("%s: reload with %q %q: %v", n.name, n.disk.resources, n.disk.keys, err); err != nil {
		return err
	}
	newKeys := n.loaded.keys != n.disk.keys
	if n.loaded = n.disk; newKeys {
		n.model.Keys = next.Keys
		n.step(cluster.NewKeys{Keys: next.Keys})
	} else {
		n.step(cluster.Reload{})
	}
	return nil
}

// after calls f unless the daemon has ended meanwhile.
func (n *node) after(d time.Duration, f func()) {
	generation := n.generation
	n.w.After(d, func() {
		if n.generation == generation {
			f()
		}
	})
}

func (w *world) clock() time.Time { return time.Unix(1_700_000_000, 0).Add(w.Now()) }

func (n *node) step(ev cluster.Event) {
	if n.core == nil {
		return
	}
	core := n.core
	actions := core.Step(n.w.clock(), ev)
	coretrace.Add(n.w.hashes, n.i+1, n.w.clock(), core, actions)
	for _, a := range actions {
		n.perform(a)
	}
	if n.tick.Stop(); !core.Next().IsZero() {
		n.tick.Reset(max(core.Next().Sub(n.w.clock()), 100*time.Microsecond))
	}
}

func (n *node) perform(action cluster.Action) {
	w := n.w
	switch a := action.(type) {
	case cluster.Send:
		for _, to := range w.nodes {
			if to != n && (w.mtu == 0 || len(a.Datagram) <= w.mtu) {
				w.net.Send("eth0", n.i, to.i, a.Datagram)
			}
		}
	case cluster.Log:
		w.notef("%s: %s", n.name, a.Text)
	case cluster.Run:
		n.ledger.Begin(a)
		n.entries = n.ledger.Entries()
		n.execute(a, n.operations(a), cluster.JobDone{Job: a.Job})
	case cluster.Ask:
		m, answer := n.monitors[a.Monitor], monitor.Bad
		if n.active[n.model.Lines[m.Group].Resources[m.Resource].Word] {
			answer = monitor.Good
		}
		n.answer(cluster.Answered{Monitor: a.Monitor, ID: a.ID, Answer: answer})
	case cluster.Probe:
		stopped := func(at model.ResourceAt) bool {
			return !n.active[n.model.Lines[at.Group].Resources[at.Resource].Word]
		}
		n.answer(cluster.Probed{ID: a.ID, Running: slices.DeleteFunc(slices.Clone(a.Resources), stopped)})
	case cluster.AskWitness:
		n.askWitness(a)
	case cluster.KeepMind:
		n.quorum.Mind = a.Mind
		n.answer(cluster.MindKept{ID: a.ID, OK: true})
	case cluster.QuorumTaken:
		n.takeQuorum()
	case cluster.StoreCopies:
		n.answer(cluster.CopiesStored{OK: true})
	case cluster.Emergency, cluster.PauseGroups:
		w.failf("%s: unexpected %#v", n.name, a)
	case cluster.Fence:
		n.after(w.Between(100*time.Millisecond, time.Second), func() {
			w.nodes[a.Node[0]-'a'].powerOff()
			n.step(cluster.FenceDone{Node: a.Node, ID: a.ID, OK: true, Result: "OK"})
		})
	case cluster.RememberLeft:
		n.left = a.List
	case cluster.Exit:
		n.kill()
	case cluster.Reexec:
		held := reload.Save(n.model.Lines, a.Saved, n.leftovers)
		n.confirmed = a.Saved.Confirmed
		n.kill()
		n.after(w.Between(20*time.Millisecond, 200*time.Millisecond), func() { n.start(&held) })
	}
}

type operation struct {
	verb, word string
	at         model.ResourceAt
}

func (n *node) operations(run cluster.Run) (list []operation) {
	if run.Kind == model.Adapt && len(run.Start) == 0 {
		for _, r := range slices.Backward(n.leftovers) {
			list = append(list, operation{verb: "stop", word: r.Word})
		}
		return list
	}
	for _, g := range run.Groups {
		var stops, starts []operation
		for i, r := range n.model.Lines[g].Resources {
			at := model.ResourceAt{Group: g, Resource: i}
			meant := !slices.Contains(run.Absent, at) && i >= run.From && (run.Kind != model.Adapt || slices.Contains(run.Start, i))
			if run.Kind == model.Release || run.Kind == model.Restart && meant {
				stops = slices.Insert(stops, 0, operation{"stop", r.Word, at})
			}
			if run.Kind != model.Release && meant {
				starts = append(starts, operation{"start", r.Word, at})
			}
		}
		list = slices.Concat(list, stops, starts)
	}
	return list
}

// execute runs the operations in order. A resource is active from the beginning of its start to the end of its stop.
func (n *node) execute(run cluster.Run, list []operation, done cluster.JobDone) {
	w := n.w
	if len(list) == 0 {
		n.after(0, func() {
			n.ledger.End(w.clock(), done, done.Reason)
			n.entries = n.ledger.Entries()
			n.step(done)
		})
		return
	}
	op, rest := list[0], list[1:]
	switch owners := w.owners(op.word); {
	case (op.verb == "start") == n.active[op.word]:
		n.execute(run, rest, done)
		return
	case op.verb == "stop" && w.steady[op.word]:
		w.failf("E2: %s interrupts %s, which the edit has not changed", n.name, op.word)
	case op.verb == "start" && w.barred[op.word]:
		w.failf("E6: %s starts %s in spite of a stopped line", n.name, op.word)
	case op.verb == "start" && op.word == n.broken:
		done.Failed, done.Reason, done.Exit, rest = []int{op.at.Group}, "start of "+op.word+": exit code 1", 1, nil
		if run.Kind == model.Adapt {
			done.Absent = run.Start[slices.Index(run.Start, op.at.Resource):]
		} else {
			rest = n.operations(cluster.Run{Kind: model.Release, Groups: run.Groups})
		}
	case op.verb == "start":
		if n.active[op.word] = true; owners != "" && !w.twice {
			w.failf("E1: %s starts %s, which runs on %s", n.name, op.word, owners)
		}
	}
	w.notef("%s: %s %s (%s)", n.name, op.verb, op.word, run.Kind)
	n.after(w.slow[op.verb+" "+op.word]+w.Between(time.Millisecond, 50*time.Millisecond), func() {
		if op.verb == "stop" {
			delete(n.active, op.word)
		}
		n.execute(run, rest, done)
	})
}

func (n *node) verdict() cluster.Health {
	if n.core == nil {
		return cluster.Health{Summary: "heartbeat is not running"}
	}
	return health.Judge(n.core.View(), health.History{})
}

// unserved returns a resource of the node's haresources that runs nowhere, or "".
func (n *node) unserved() string {
	for _, l := range n.model.Lines {
		for _, r := range l.Resources {
			if n.w.owners(r.Word) == "" && !l.Disabled {
				return r.Word
			}
		}
	}
	return ""
}
