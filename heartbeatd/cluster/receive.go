package cluster

import (
	"bytes"
	"errors"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/clone"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/linkhealth"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/silence"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/transport"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/heartbeatd/wire/seal"
)

// This file checks the received frames, and dispatches their messages.

// receive is the pipeline of heartbeat-wire 9. Nothing before the signature check
// changes any state but counters.
func (n *Node) receive(linkName string, frame []byte) {
	n.log.Count("frames received")
	m, info, err := n.parse(frame, n.cfg.Keys)
	if err != nil && n.cfg.Mutated(mutation.BelieveUnsigned) {
		m, _, err = message.Parse(frame, nil)
	}
	if err != nil {
		n.badFrame(linkName, frame, err)
		return
	}
	t, src := m.Get("t"), m.Get("src")
	if _, ok := m.Lookup("ts"); t == "" || src == "" || !ok {
		n.log.Rarely("dropped: incomplete", "incomplete", model.Error, "process_clustermsg: missing from/ts/type: iface %s, from %s", linkName, orUnknown(src))
		return
	}
	ts, err := strconv.ParseUint(m.Get("ts"), 16, 64)
	if err != nil || ts == 0 {
		n.log.Count("dropped: bad ts")
		return
	}
	if pn := n.roster.ByName[src]; pn != nil && pn.Ping {
		n.links.PingReply(pn, linkName, t, m)
		return
	}
	var seq uint64
	if s, ok := m.Lookup("seq"); ok {
		if seq, err = strconv.ParseUint(s, 16, 64); err != nil {
			n.log.Rarely("dropped: bad seq", "badseq", model.Error, "process_clustermsg: %s: iface %s, bad cseq %.40q", src, linkName, s)
			return
		}
	} else if !transport.IsControl(t) {
		n.log.Rarely("dropped: no seq", "noseq", model.Error, "process_clustermsg: %s: iface %s, missing seqno", src, linkName)
		return
	}
	if t == "status" {
		n.encryption.Receive(src, seq, m)
	}
	if n.screenClones(linkName, src, m) {
		return
	}
	p := n.roster.Sender(m, src)
	if p == nil {
		n.log.Rarely("dropped: unknown node", "unknown", model.Error, "process_status_message: bad node [%.64s] in message", src)
		return
	}
	if p == n.roster.Self {
		n.links.HeardSelf(linkName, m)
		return
	}
	if n.failover.Suppresses(p) {
		n.log.Rarely("dropped: flapping node", "flapping "+p.Name, model.Warn, "node %s is heard again, but has been lost repeatedly: it stays dead until the failover has ended", p.Name)
		return
	}
	// A generation that is too low never touches a link or a time stamp.
	gen, err := transport.HexField(m, "hg")
	if err != nil {
		n.log.Count("dropped: bad generation")
		return
	}
	if !p.Proved() && n.transport.IsProof(m) && n.forUs(m) {
		n.proven(p, gen, seq)
	}
	if n.cfg.Mutated(mutation.BelieveRecordings) && !p.Proved() {
		p.Prove()
	}
	if gen < p.LowestGeneration() && !n.cfg.Mutated(mutation.AcceptOldGenerations) {
		n.transport.Challenge(n.clock.Now, &p.Peer) // its generation may really have gone back
		n.log.Rarely("dropped: replay", "replay "+p.Name, model.Error,
			"should_drop_message: attempted replay attack [%s]? [gen = %d, curgen = %d]", p.Name, gen, p.LowestGeneration())
		return
	}
	if transport.IsControl(t) {
		if d := m.Get("dest"); d != "" && d != n.cfg.Node {
			return
		}
		p.Apply(member.Heard)
		n.links.Heard(p, linkName)
		n.control(p, linkName, m)
		return
	}
	if t != "status" && p.IsNewGeneration(gen) {
		// A new run is announced by a status; what overtakes it is asked for again
		// by sequence number once the new run is known.
		n.log.Count("held back: generation not announced")
		return
	}
	if t == "status" {
		n.acceptGeneration(p, gen, m)
	}
	if !p.WasHeard() && !n.life.Joined && len(n.join.asked) == 0 {
		n.join.at = n.clock.Now // perhaps it is the last one that we wait for
	}
	p.Apply(member.Heard)
	if bytes.Equal(m.Bin("srcuuid"), p.UUID[:]) || !p.HasUUID {
		n.roster.LearnUUID(p, m.Bin("srcuuid"))
	}
	if _, ok := m.Lookup(model.FieldHeartbeatd); ok {
		p.NoteHeartbeatd()
	}
	n.transport.Challenge(n.clock.Now, &p.Peer)
	n.linkHealth.Packet(p.Name, linkName, linkhealth.Packet{Generation: p.Generation(), Seq: seq, Heartbeat: t == "status", AfterPause: n.clock.Now.Before(p.GraceUntil)})
	verdict := n.transport.Accept(n.clock.Now, &p.Peer, seq)
	if n.cfg.Mutated(mutation.BelieveOldNumbers) {
		verdict = transport.Deliver
	}
	if verdict == transport.Ancient && p.Status == model.StatusDead {
		n.log.Rarely("packets of the past", "past "+p.Name, model.Error,
			"node %s sends old packets (sequence number %d after %d): it was restored from a snapshot, or its packets are being replayed; restart heartbeat on that node", p.Name, seq, p.LastReceived())
	}
	if verdict == transport.Old || verdict == transport.Ancient {
		return
	}
	n.links.Heard(p, linkName)
	if verdict == transport.Duplicate {
		return
	}
	p.PacketArrived(n.clock.Now)
	if t == "status" && seq > p.StatusSeq {
		p.NoteKey(n.cfg.Keys, info)
	}
	n.clones.Follow(p.Index, m, clone.Route{Link: linkName, Addr: n.links.Sender})
	n.transport.Acknowledge(&p.Peer, seq)
	if !n.forUs(m) {
		if t == "ip-request-resp" && m.Get("dest") == p.Name && p.Proved() {
			n.policy.Message(p, policy.TypeOverheard, m)
		}
		return
	}
	if n.roster.TooEarly(p, t, m) {
		return
	}
	if n.votes.DeferReport(p, t, m) {
		n.hearPicture(p, m)
	} else if !n.votes.Ignores(p, t) {
		n.dispatch(p, m)
	}
}

func orUnknown(s string) string {
	if s == "" {
		return "<?>"
	}
	if len(s) > 64 {
		s = s[:64]
	}
	return strings.ToValidUTF8(s, "?")
}

// badFrame counts and, once, logs a frame that did not parse or verify, in the words
// of the original (heartbeat-wire 6).
func (n *Node) badFrame(linkName string, frame []byte, err error) {
	if seal.IsSealed(frame) {
		n.encryption.Undecryptable(silence.Sender(n.links.Sender), linkName)
		if slices.Contains(n.cfg.PeerAddrs, n.links.Sender.WithZone("").Unmap()) {
			n.failover.NoteWrongSecret()
		}
		return
	}
	var pe *message.ParseError
	if !errors.As(err, &pe) {
		n.log.Count("dropped: garbage")
		return
	}
	n.refusedFrame(linkName, pe)
	counter := "dropped: " + pe.Reason.String()
	lines, _ := pe.LogLines()
	if !n.cfg.LogBadPack || len(lines) == 0 {
		n.log.Count(counter)
		return
	}
	text, level := strings.TrimPrefix(lines[0], "WARN: "), model.Warn
	if strings.HasPrefix(text, "ERROR: ") {
		text, level = strings.TrimPrefix(text, "ERROR: "), model.Error
	}
	n.log.Rarely(counter, counter+linkName, level, "%s", text)
}

// forUs: destuuid decides alone if present, else dest (heartbeat-wire 9, step 10).
func (n *Node) forUs(m *message.Message) bool {
	if u := m.Bin("destuuid"); len(u) == 16 {
		return bytes.Equal(u, n.cfg.UUID[:])
	}
	d := m.Get("dest")
	return d == "" || d == n.cfg.Node
}

// fromScript takes a frame from the FIFO: its fields are trusted, the header is ours.
func (n *Node) fromScript(frame []byte) {
	m, _, err := message.Parse(frame, nil)
	if err != nil || m.Get("t") == "" {
		n.log.Rarely("dropped: bad FIFO message", "fifo", model.Error, "a message in the FIFO is malformed and was dropped: %v", err)
		return
	}
	if t := m.Get("t"); transport.IsControl(t) || t == "status" {
		n.log.Rarely("dropped: bad FIFO message", "fifo type", model.Error, "a message of type %.40s in the FIFO was dropped: only the daemon may send this type", t)
		return
	}
	if n.speaksForUs(m) && !n.cfg.Mutated(mutation.ObeyScripts) {
		return
	}
	for _, f := range []string{"seq", "hg", "ts", "ld", "ttl", "auth", "srcuuid", "destuuid", "src"} {
		m.Del(f)
	}
	if m.Get("t") == "hb_takeover" && n.life.Stopping() {
		n.log.Warnf("hb takeover ignored: this node is shutting down")
		return
	}
	if m.Get("t") == "ask_resources" && m.Get("info") == "me" && !n.policy.MayAsk() {
		return
	}
	n.send(m)
}

// speaksForUs: the original's scripts report what they took over (mach_down), and ask for
// groups (req_resource). Only the daemon knows what it holds: such a report would be wrong as
// soon as the group has moved on, and a real node would act on such a request.
func (n *Node) speaksForUs(m *message.Message) bool {
	switch t := m.Get("t"); t {
	case "ip-request", "ip-request-resp":
		if t == "ip-request" || m.Get("dest") == n.cfg.Node {
			n.policy.ScriptRequest(m.Get("ipaddr"))
		}
	case "resource", "starting", "shutdone":
	case "ask_resources":
		if m.Get("info") == "me" {
			return false // hb_standby; the answers are ours
		}
	default:
		return false
	}
	n.log.Logf(model.Debug, "a script's message of type %s is not sent: heartbeat sends such reports and requests itself", m.Get("t"))
	return true
}

// transportOutput turns what the transport sends and logs into actions of the node.
type transportOutput struct{ n *Node }

var transportLevels = [...]model.Level{transport.Info: model.Info, transport.Warn: model.Warn, transport.Error: model.Error}

func (o transportOutput) Send(m *message.Message)       { o.n.send(m) }
func (o transportOutput) Resend(f transport.Frame)      { o.n.do(Send(f)) }
func (o transportOutput) Count(counter string, n int64) { o.n.log.Add(counter, n) }

func (o transportOutput) Log(level transport.Level, text string) {
	o.n.log.Logf(transportLevels[level], "%s", text)
}

func (o transportOutput) Complain(counter, key string, level transport.Level, text string) {
	o.n.log.Rarely(counter, key, transportLevels[level], "%s", text)
}

// control handles a message without a sequence number. A heartbeatd peer that has missed a large frame gets it in pieces
// too, because its size may be the reason. A serial line needs none.
func (n *Node) control(p *roster.Peer, linkName string, m *message.Message) {
	if m.Get("t") == transport.TypePiece {
		if frame := p.Pieces.Add(m); frame != nil {
			n.receive(linkName, frame)
		}
		return
	}
	before := len(n.acts)
	n.transport.Control(n.clock.Now, &p.Peer, m)
	if !p.Heartbeatd || slices.ContainsFunc(n.cfg.Ways, func(w model.Way) bool { return w.Kind == "serial" && p.Link(w.Link) != nil && p.Link(w.Link).Up }) {
		return
	}
	for _, a := range slices.Clone(n.acts[before:]) {
		if resent, ok := a.(Send); ok {
			for _, piece := range transport.Split(resent.Datagram, p.Name) {
				n.send(piece)
			}
		}
	}
}

// acceptGeneration handles the generation of a status (heartbeat-wire 9, step 8).
func (n *Node) acceptGeneration(p *roster.Peer, gen uint64, m *message.Message) {
	_, heartbeatd := m.Lookup(model.FieldHeartbeatd)
	switch p.AdvanceByStatus(n.clock.Now, gen, heartbeatd) {
	case transport.First:
		p.Apply(member.OtherIncarnation) // A fence before the peer was ever heard hit another generation.
	case transport.Restarted:
		n.log.Infof("Heartbeat restart on node %s", p.Name)
		if p.Proved() {
			n.do(Remember{Node: p.Name, Generation: gen})
		}
		n.peerRestarted(p)
	case transport.Same, transport.Older:
	}
}

// proven handles the peer's answer to the challenge, which has the generation gen and the sequence number seq.
// This node has heard an unknown part of what the peer sent before, so the policy asks again what the peer holds.
//
// Until a peer has answered the replay challenge, its statuses count as signs of life, which can only make this node wait.
// Nothing else that it sends is believed, it does not end initdead, and if it falls silent it may hold every group.
func (n *Node) proven(p *roster.Peer, gen, seq uint64) {
	switch p.AdvanceByAnswer(gen) {
	case transport.First:
		p.Apply(member.OtherIncarnation) // The reason is the same as in acceptGeneration.
	case transport.Restarted:
		n.peerRestarted(p)
	case transport.Older:
		seq = 0 // The peer restarted while the answer was on its way. The later generation is live too.
	case transport.Same:
	}
	held := p.Prove()
	n.do(Remember{Node: p.Name, Generation: p.Generation()})
	for _, m := range held {
		n.dispatch(p, m)
	}
	p.SkipReportsBefore(seq)
	n.policy.PeerProved(p)
	if !n.life.Joined {
		n.join.at = n.clock.Now
	}
}
