package cluster_test

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// scriptedPeer is a node whose messages the case writes. By itself it only sends keepalives, answers challenges and
// grants claims.
type scriptedPeer struct {
	heartbeatd bool // false: Heartbeat 3.0.6
	generation uint64
	seq        uint64
	nextBeat   time.Time // zero while it is silent
	spoke      bool

	ignoresChallenges bool
	challenge         *message.Message // the last one
}

func hex(n uint64) string { return strconv.FormatUint(n, 16) }

// compose returns the peer's next message. The given fields override the usual ones.
func (m *machine) compose(typ string, fields ...string) *message.Message {
	p := m.peer
	p.seq, p.spoke = p.seq+1, true
	msg := message.New("t", typ, "src", m.name, "seq", hex(p.seq), "hg", hex(p.generation), "ts", "655a1a00", "ttl", "3")
	if p.heartbeatd {
		fields = append([]string{"hbd", "1"}, fields...)
	}
	if typ == "status" {
		fields = append([]string{"st", "active", "dt", hex(uint64(m.files.Deadtime.Milliseconds())), "protocol", "1"}, fields...)
	}
	for i := 0; i+1 < len(fields); i += 2 {
		msg.Set(fields[i], fields[i+1])
	}
	return msg
}

func (m *machine) say(typ string, fields ...string) {
	msg := m.compose(typ, fields...)
	m.noteHoldings(msg)
	m.h.send(m, msg.AppendNetstring(nil, m.files.Keys, true))
}

// noteHoldings takes a scripted peer at its word: it runs the groups of its last report.
func (m *machine) noteHoldings(msg *message.Message) {
	switch msg.Get("t") {
	case "shutdone":
		clear(m.running)
	case "resource":
		class, _ := model.ParseClass(msg.Get("rsc_hold"))
		named, byGroup := msg.Lookup("hbd_groups")
		for _, g := range m.files.Groups {
			holds := class&model.HoldForeign != 0
			if g.Home == m.name {
				holds = class&model.HoldLocal != 0
			}
			if byGroup {
				holds = slices.Contains(strings.Fields(named), g.Home+"/"+g.Key)
			}
			m.running[g.Key] = holds
		}
	}
}

// beat sends a keepalive. The next one follows at a multiple of the keepalive time.
func (m *machine) beat() {
	m.peer.nextBeat = m.h.now.Truncate(m.files.Keepalive).Add(m.files.Keepalive)
	m.say("status")
}

func (m *machine) receive(msg *message.Message) {
	p := m.peer
	switch msg.Get("t") {
	case "query-cstatus":
		if msg.Get("dest") != m.name {
			return
		}
		if p.challenge = msg; p.spoke && !p.ignoresChallenges {
			m.answerChallenge()
		}
	case "hbd_claim":
		if p.heartbeatd && !p.nextBeat.IsZero() {
			m.say("hbd_grant", "dest", msg.Get("src"), "claim", msg.Get("claim"), "hbd_yes", msg.Get("hbd_groups"))
		}
	}
}

// answerChallenge sends what every release answers when it is asked for a client that it does not have.
func (m *machine) answerChallenge() {
	if ask := m.peer.challenge; ask != nil {
		m.say("respond-cstatus", "dest", ask.Get("src"), "result", "OK", "cn", ask.Get("cn"), "to_id", ask.Get("from_id"), "cs", "offline")
	}
}

var peerCommands = map[string]func(m *machine, a args){
	"sends": func(m *machine, a args) { m.say(a.word(0), a.pairs()...) },
	"reports": func(m *machine, a args) {
		m.say("resource", append([]string{"rsc_hold", a.word(0), "rtype", "full", "isstable", "1"}, a.pairs()...)...)
	},
	"beats": func(m *machine, a args) { m.beat(); m.h.wait(a.optionalDuration()) },
	"silent": func(m *machine, a args) { // The harness cannot know what a silent peer runs.
		m.powerOff()
		m.h.wait(a.optionalDuration())
	},
	"restarts":           func(m *machine, _ args) { m.powerOff(); m.peer.generation, m.peer.seq = m.peer.generation+1, 0 },
	"becomes-heartbeat":  func(m *machine, _ args) { m.peer.heartbeatd = false },
	"generation":         func(m *machine, a args) { m.peer.generation = a.hex(0) },
	"sequence":           func(m *machine, a args) { m.peer.seq = a.hex(0) },
	"skips":              func(m *machine, a args) { m.peer.seq += a.hex(0) },
	"ignores-challenges": func(m *machine, _ args) { m.peer.ignoresChallenges = true },
	"answers-challenges": func(m *machine, _ args) { m.peer.ignoresChallenges = false },
	"answers-challenge":  func(m *machine, _ args) { m.answerChallenge() },
}

// inject signs a message and hands it to node1. Unlike say, it accepts a message that no parser would.
func (h *harness) inject(msg *message.Message) {
	node1 := h.machine("node1")
	node1.step(cluster.Packet{Link: "eth0", Frame: msg.AppendNetstring(nil, node1.cfg.Keys, true)})
	h.settle()
}
