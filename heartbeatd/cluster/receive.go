package cluster

import (
	"bytes"
	"errors"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/internal/clone"
	"example.org/classicha.git/heartbeatd/cluster/internal/linkhealth"
	"example.org/classicha.git/heartbeatd/cluster/internal/member"
	"example.org/classicha.git/heartbeatd/cluster/internal/silence"
	"example.org/classicha.git/heartbeatd/cluster/internal/transport"
	"example.org/classicha.git/heartbeatd/internal/seal"
	"example.org/classicha.git/heartbeatd/message"
)

// receive is the pipeline of heartbeat-wire 9. Nothing before the signature check
// changes any state but counters.
func (n *Node) receive(linkName string, frame []byte) {
	n.counters["frames received"]++
	m, info, err := n.parse(frame, n.cfg.Keys)
	if err != nil && n.mutated(believeUnsigned) {
		m, _, err = message.Parse(frame, nil)
	}
	if err != nil {
		n.badFrame(linkName, frame, err)
		return
	}
	t, src := m.Get("t"), m.Get("src")
	if _, ok := m.Lookup("ts"); t == "" || src == "" || !ok {
		n.complain("dropped: incomplete", "incomplete", Error, "process_clustermsg: missing from/ts/type: iface %s, from %s", linkName, orUnknown(src))
		return
	}
	ts, err := strconv.ParseUint(m.Get("ts"), 16, 64)
	if err != nil || ts == 0 {
		n.counters["dropped: bad ts"]++
		return
	}
	if pn := n.byName[src]; pn != nil && pn.ping {
		n.members.pingReply(pn, linkName, t, m)
		return
	}
	var seq uint64
	if s, ok := m.Lookup("seq"); ok {
		if seq, err = strconv.ParseUint(s, 16, 64); err != nil {
			n.complain("dropped: bad seq", "badseq", Error, "process_clustermsg: %s: iface %s, bad cseq %.40q", src, linkName, s)
			return
		}
	} else if !isNS(t) {
		n.complain("dropped: no seq", "noseq", Error, "process_clustermsg: %s: iface %s, missing seqno", src, linkName)
		return
	}
	if t == "status" {
		n.encryption.Receive(src, seq, m)
	}
	if n.screenClones(linkName, src, m) {
		return
	}
	p := n.sender(m, src)
	if p == nil {
		n.complain("dropped: unknown node", "unknown", Error, "process_status_message: bad node [%.64s] in message", src)
		return
	}
	if p == n.self {
		n.heardOurselves(linkName, m)
		return
	}
	// A generation that is too low never touches a link or a time stamp.
	gen, err := hexField(m, "hg")
	if err != nil {
		n.counters["dropped: bad generation"]++
		return
	}
	if !p.Proved() && n.transport.IsProof(m) && n.forUs(m) {
		n.members.proven(p, gen, seq)
	}
	if n.mutated(believeRecordings) && !p.Proved() {
		p.Prove()
	}
	if gen < p.LowestGeneration() && !n.mutated(believeOldRuns) {
		n.transport.Challenge(n.now, &p.Peer) // its generation may really have gone back
		n.complain("dropped: replay", "replay "+p.name, Error,
			"should_drop_message: attempted replay attack [%s]? [gen = %d, curgen = %d]", p.name, gen, p.LowestGeneration())
		return
	}
	if isNS(t) {
		if d := m.Get("dest"); d != "" && d != n.cfg.Node {
			return
		}
		p.Apply(member.Heard)
		n.members.linkHeard(p, linkName)
		n.control(p, linkName, m)
		return
	}
	if t != "status" && p.IsNewGeneration(gen) {
		// A new run is announced by a status; what overtakes it is asked for again
		// by sequence number once the new run is known.
		n.counters["held back: generation not announced"]++
		return
	}
	if t == "status" {
		n.members.acceptGeneration(p, gen, m)
	}
	if !p.wasHeard() && !n.commUp && len(n.members.join.asked) == 0 {
		n.members.join.at = n.now // perhaps it is the last one that we wait for
	}
	p.Apply(member.Heard)
	if bytes.Equal(m.Bin("srcuuid"), p.uuid[:]) || !p.hasUUID {
		n.learnUUID(p, m.Bin("srcuuid"))
	}
	if _, ok := m.Lookup(extension); ok {
		p.ours = true
	}
	n.transport.Challenge(n.now, &p.Peer)
	n.links.Packet(p.name, linkName, linkhealth.Packet{Generation: p.Generation(), Seq: seq, Heartbeat: t == "status", AfterPause: n.now.Before(p.graceUntil)})
	verdict := n.transport.Accept(n.now, &p.Peer, seq)
	if n.mutated(believeOldNumbers) {
		verdict = transport.Deliver
	}
	if verdict == transport.Ancient && p.status == StatusDead {
		n.complain("packets of the past", "past "+p.name, Error,
			"node %s sends old packets (sequence number %d after %d): it was restored from a snapshot, or its packets are being replayed; restart heartbeat on that node", p.name, seq, p.LastReceived())
	}
	if verdict == transport.Old || verdict == transport.Ancient {
		return
	}
	n.members.linkHeard(p, linkName)
	if verdict == transport.Duplicate {
		return
	}
	p.heardAt = n.now
	if t == "status" && seq > p.statusSeq {
		p.noteKey(n.cfg.Keys, info)
	}
	n.clones.Follow(p.index, m, clone.Route{Link: linkName, Addr: n.from})
	n.transport.Acknowledge(&p.Peer, seq)
	if !n.forUs(m) {
		if t == "ip-request-resp" && m.Get("dest") == p.name && p.Proved() {
			n.policy.message(p, overheard, m)
		}
		return
	}
	if n.members.tooEarly(p, t, m) {
		return
	}
	deferred := n.quorum.deferReport(p, t, m)
	if !deferred && !n.quorum.deaf(p, t) {
		n.dispatch(p, m)
	}
}

// overheard is the type under which a policy gets what a node of legacy mode told itself:
// that it starts a group of its own.
const overheard = "ip-request-resp to itself"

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
		n.encryption.Undecryptable(silence.Sender(n.from), linkName)
		if slices.Contains(n.cfg.PeerAddrs, n.from.WithZone("").Unmap()) {
			n.peerWait.otherSecret()
		}
		return
	}
	var pe *message.ParseError
	if !errors.As(err, &pe) {
		n.counters["dropped: garbage"]++
		return
	}
	n.refusedFrame(linkName, pe)
	counter := "dropped: " + pe.Reason.String()
	lines, _ := pe.LogLines()
	if !n.cfg.LogBadPack || len(lines) == 0 {
		n.counters[counter]++
		return
	}
	text, level := strings.TrimPrefix(lines[0], "WARN: "), Warn
	if strings.HasPrefix(text, "ERROR: ") {
		text, level = strings.TrimPrefix(text, "ERROR: "), Error
	}
	n.complain(counter, counter+linkName, level, "%s", text)
}

// sender finds the member by uuid, then by name exactly.
func (n *Node) sender(m *message.Message, src string) *peer {
	if u := m.Bin("srcuuid"); len(u) == 16 {
		for _, p := range n.peers {
			if p.hasUUID && bytes.Equal(p.uuid[:], u) {
				if p.name == src || strings.EqualFold(p.name, src) {
					return p
				}
			}
		}
	}
	p := n.byName[src]
	if p == nil {
		p = n.byName[strings.ToLower(src)] // seen from real peers; ours are lower case
	}
	if p != nil && !p.ping {
		if u := m.Bin("srcuuid"); len(u) == 16 && p.hasUUID && !bytes.Equal(p.uuid[:], u) {
			if p == n.self {
				n.complain("dropped: our name from another machine", "twin", Error,
					"another machine uses the node name %s: every node needs a unique name", src)
				return nil
			}
			n.log(Info, "node %s changed its uuid to %x", p.name, u)
			p.hasUUID = false
		}
		return p
	}
	return nil
}

func (n *Node) learnUUID(p *peer, u []byte) {
	if len(u) == 16 {
		copy(p.uuid[:], u)
		p.hasUUID = true
	}
}

// heardOurselves: a broadcast comes back to its sender, which shows that the link works.
func (n *Node) heardOurselves(linkName string, m *message.Message) {
	if g, err := hexField(m, "hg"); err == nil && g == n.cfg.Generation && !n.carriers.LinkDown(linkName) {
		n.members.linkHeard(n.self, linkName)
	}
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
		n.complain("dropped: bad FIFO message", "fifo", Error, "a message in the FIFO is malformed and was dropped: %v", err)
		return
	}
	if t := m.Get("t"); isNS(t) || t == "status" {
		n.complain("dropped: bad FIFO message", "fifo type", Error, "a message of type %.40s in the FIFO was dropped: only the daemon may send this type", t)
		return
	}
	if n.speaksForUs(m) && !n.mutated(obeyScripts) {
		return
	}
	for _, f := range []string{"seq", "hg", "ts", "ld", "ttl", "auth", "srcuuid", "destuuid", "src"} {
		m.Del(f)
	}
	if m.Get("t") == "hb_takeover" && n.shutdown.phase != running {
		n.log(Warn, "hb_takeover ignored: this node is shutting down")
		return
	}
	if m.Get("t") == "ask_resources" && m.Get("info") == "me" && !n.policy.mayAsk() {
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
		if l, ok := n.policy.(*legacy); ok && (t == "ip-request" || m.Get("dest") == n.cfg.Node) {
			l.wanted(m.Get("ipaddr"))
		}
	case "resource", "starting", "shutdone":
	case "ask_resources":
		if m.Get("info") == "me" {
			return false // hb_standby; the answers are ours
		}
	default:
		return false
	}
	n.log(Debug, "a script's message of type %s is not sent: heartbeat sends such reports and requests itself", m.Get("t"))
	return true
}
