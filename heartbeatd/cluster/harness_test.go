package cluster_test

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/tests/kit/coretrace"
	"example.org/classicha.git/tests/kit/tracehash"
)

// The harness runs a cluster in simulated time for all hand-written tests. It is in a package of its own, so it can use
// only what the daemon uses. testdata/README.md describes the language of its cases.

var epoch = time.Unix(1700000000, 0)

func init() { cluster.HashStep = coretrace.Add }

// harness is the network, the witness and the clock of one cluster, and the record of all that happened in it.
type harness struct {
	t        *testing.T
	macros   map[string][]line
	position string // of the command that is running
	output   strings.Builder
	trace    *tracehash.Trace // It may be nil.

	now      time.Time
	machines []*machine
	queue    []timed // ordered by time
	boots    uint64

	cuts     []cut
	traps    []trap
	delayed  []func()
	latency  time.Duration
	unicast  bool // A Send reaches only the machines that ha.cf names.
	witness  witness
	allowed  map[string]bool // the faults that the case expects
	record   []fact
	cursor   int // Expectations look at the record from here on.
	alertsAt int // The same for the command alerts.
}

type timed struct {
	at time.Time
	do func()
}

// cut stops the packets that match all of its fields. An empty field matches everything.
type cut struct{ from, to, link string }

// trap catches the next message that matches, and loses or delays it.
type trap struct {
	pattern pattern
	lose    bool
}

type witness struct {
	vote     quorum.Baton
	restarts int
	answer   cluster.WitnessSaid // the fields that every answer carries beside the vote
}

func newHarness(t *testing.T) *harness {
	t.Helper()
	return &harness{t: t, now: epoch, macros: commonMacros(t), allowed: map[string]bool{}}
}

// failf ends the test, and shows the last events other than keepalives.
func (h *harness) failf(format string, args ...any) {
	h.t.Helper()
	var tail []string
	for i, f := range h.record {
		if i == h.cursor {
			tail = append(tail, "-- expectations look from here on --")
		}
		if testing.Verbose() || !f.routine() {
			tail = append(tail, f.timed())
		}
	}
	if !testing.Verbose() {
		tail = tail[max(0, len(tail)-25):]
	}
	h.t.Fatalf("%s\nat %v: %s\n%s", h.position, h.now.Sub(epoch), fmt.Sprintf(format, args...), strings.Join(tail, "\n"))
}

func (h *harness) must(err error) {
	h.t.Helper()
	if err != nil {
		h.failf("%v", err)
	}
}

func (h *harness) find(name string) *machine {
	for _, m := range h.machines {
		if m.name == name {
			return m
		}
	}
	return nil
}

func (h *harness) machine(name string) *machine {
	m := h.find(name)
	if m == nil {
		h.failf("there is no machine %q", name)
	}
	return m
}

// addMachine adds a machine that is powered off.
func (h *harness) addMachine(name string, cfg model.Config) *machine {
	m := &machine{h: h, name: name, files: cfg, generation: 7, running: map[string]bool{}, checks: map[string]string{}}
	m.files.Groups, m.files.Monitors = slices.Clone(cfg.Groups), slices.Clone(cfg.Monitors)
	m.address = netip.AddrFrom4([4]byte{10, 0, 0, byte(len(h.machines) + 1)})
	h.machines = append(h.machines, m)
	return m
}

// daemons returns the machines on which a real node is running.
func (h *harness) daemons() []*machine {
	return slices.DeleteFunc(slices.Clone(h.machines), func(m *machine) bool { return m.node == nil })
}

func (h *harness) after(d time.Duration, do func()) {
	at, i := h.now.Add(d), len(h.queue)
	for i > 0 && h.queue[i-1].at.After(at) {
		i--
	}
	h.queue = slices.Insert(h.queue, i, timed{at, do})
}

// settle handles everything that is due now, and all that follows from it at once.
func (h *harness) settle() {
	for steps := 0; len(h.queue) > 0 && !h.queue[0].at.After(h.now); steps++ {
		if steps > 20000 {
			h.failf("the nodes answer each other without end")
		}
		next := h.queue[0]
		h.queue = h.queue[1:]
		next.do()
	}
}

// wait lets time pass. As in the daemon, a node gets a Tick only when Next asks for one.
func (h *harness) wait(d time.Duration) {
	h.settle()
	for end := h.now.Add(d); h.now.Before(end); {
		next := end
		for _, m := range h.machines {
			if at := m.wakesAt(); !at.IsZero() && at.Before(next) {
				next = at
			}
		}
		if len(h.queue) > 0 && h.queue[0].at.Before(next) {
			next = h.queue[0].at
		}
		h.now = h.now.Add(max(next.Sub(h.now), time.Millisecond))
		for _, m := range h.machines {
			if at := m.wakesAt(); !at.IsZero() && !at.After(h.now) {
				m.wake()
			}
		}
		h.settle()
	}
}

// send records a message and puts it on every link, unless a trap catches it.
func (h *harness) send(from *machine, frame []byte) {
	msg, _, err := message.Parse(frame, from.files.Keys)
	if err != nil {
		h.failf("%s sends a bad frame: %v", from.name, err)
	}
	if from.edit != nil {
		from.edit(msg)
		frame = msg.AppendNetstring(nil, from.files.Keys, true)
	}
	f := from.note(messageFact(msg))
	from.sent = append(from.sent, frame)
	transmit := func() { h.broadcast(from, frame, msg) }
	i := slices.IndexFunc(h.traps, func(t trap) bool { return h.matches(t.pattern, f) })
	if i < 0 {
		transmit()
		return
	}
	if !h.traps[i].lose {
		h.delayed = append(h.delayed, transmit)
	}
	h.traps = slices.Delete(h.traps, i, i+1)
}

// broadcast also reaches the sender, as on a real network. Scripted peers get only a parsed message.
func (h *harness) broadcast(from *machine, frame []byte, msg *message.Message) {
	for _, to := range h.machines {
		switch {
		case h.unicast && (to.name != to.files.Node || to.name == from.files.Node):
		case to.peer == nil:
			for _, link := range from.files.Links {
				h.transmit(from, to, link, frame)
			}
		case from.peer == nil && msg != nil && h.connected(from, to, from.files.Links[0]):
			h.after(h.latency, func() { to.receive(msg) })
		}
	}
}

func (h *harness) transmit(from, to *machine, link string, frame []byte) {
	if h.connected(from, to, link) {
		packet := cluster.PacketFrom{Packet: cluster.Packet{Link: link, Frame: frame}, From: from.address}
		h.after(h.latency, func() { to.step(packet) })
	}
}

func (h *harness) connected(from, to *machine, link string) bool {
	is := func(want, name string) bool { return want == "" || want == name }
	return from == to || !slices.ContainsFunc(h.cuts, func(c cut) bool { return is(c.from, from.name) && is(c.to, to.name) && is(c.link, link) })
}

// checkSingleOwner fails if m starts a group that runs on another machine.
func (h *harness) checkSingleOwner(m *machine, group string) {
	for _, other := range h.machines {
		if other != m && other.running[group] && !h.allowed["two-owners"] {
			h.failf("%s starts group %s, which is running on %s", m.name, group, other.name)
		}
	}
}

// owners returns the machines with a real node on which the group is running.
func (h *harness) owners(group string) (names []string) {
	for _, m := range h.machines {
		if m.peer == nil && m.running[group] {
			names = append(names, m.name)
		}
	}
	return names
}

func (w *witness) ask(asker *quorum.Asker, a cluster.AskWitness) cluster.WitnessSaid {
	incarnation := fmt.Sprint("run", w.restarts)
	asker.Word, asker.StateCounter = a.Word, a.StateCounter
	said := w.vote.Handle(asker.Ask(a.ID, a.Do), incarnation)
	id, again := asker.Hear(said)
	if again != nil {
		said = w.vote.Handle(*again, incarnation)
		id, _ = asker.Hear(said)
	}
	answer := w.answer
	answer.ID = id
	if !answer.Refused {
		answer.Holder, answer.Waiting, answer.StateCounter = said.Holder, said.Waiting, said.StateCounter
	}
	return answer
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
