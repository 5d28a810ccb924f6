package proof

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/arbiter"
)

// A report is a serial number, the words of rollout.go, and an entry for each group, separated by spaces. An entry has these fields:
//
//	INDEX,o|s,MARK,MARK,MARK,MARK,GAP,[OWN-ADDRESS][,VIP-INDEX:PORT]...[,DRILL-FACT]...[,rROUTES][,dm|dl][,sNAME=VERSION]...[,lSOCKETS][,uOWNERS]
//
// The sender is the group's owner or a standby. A mark is the first letter of a state, and the age in seconds if it has
// one. Ages need no common clock.

const (
	reportEvery = 5 * time.Second
	// reportSize keeps a status short enough for a serial line. If the groups do not fit, they take turns.
	reportSize = 500
)

// entry is what one node knows about one group.
type entry struct {
	owner   bool
	marks   [count]mark
	gap     arbiter.Gap
	address netip.Addr // See firewall.go.
	ports   []netip.AddrPort
	drill   drillFacts
	routes  Routes
	data    string // This is AllMirrored, SomeLocal or empty.
	needs   []services.Version
	sockets []cluster.SocketView
	owners  string
	heard   time.Time // This is set for the entry of a peer.
}

func missingEntry() (e entry) {
	for i := range e.marks {
		e.marks[i].state = Missing
	}
	return e
}

// saysSame reports whether two entries differ only in their times.
func (e entry) saysSame(other entry) bool {
	return e.owner == other.owner && e.gap == other.gap && e.drill == other.drill && e.routes == other.routes && e.data == other.data &&
		e.address == other.address && slices.Equal(e.ports, other.ports) && slices.Equal(e.needs, other.needs) &&
		slices.Equal(e.sockets, other.sockets) && e.owners == other.owners &&
		slices.EqualFunc(e.marks[:], other.marks[:], func(a, b mark) bool { return a.state == b.state })
}

type sender struct {
	serial  uint8
	at      time.Time
	said    []entry
	first   int  // The next report begins with this group.
	partial bool // The last report had no room for all groups.
}

// Report returns a new report for the peers, if one is due.
func (t *Tracker) Report(now time.Time, keepalive time.Duration) (report cluster.ProofReport, due bool) {
	s := &t.sender
	due = now.Sub(s.at) >= reportEvery || !slices.EqualFunc(s.said, t.own, entry.saysSame)
	if s.partial {
		due = now.Sub(s.at) > keepalive // A heartbeat has carried the last one.
	}
	if !due || !t.Enabled || len(t.own) == 0 {
		return "", false
	}
	s.serial++
	text, sent := fmt.Append(nil, s.serial, t.rollout.words()), 0
	for ; sent < len(t.own) && len(text) < reportSize; sent++ {
		text = t.appendEntry(text, now, (s.first+sent)%len(t.own))
	}
	s.at, s.said, s.first, s.partial = now, slices.Clone(t.own), (s.first+sent)%len(t.own), sent < len(t.own)
	return cluster.ProofReport(text), true
}

func (t *Tracker) appendEntry(text []byte, now time.Time, g int) []byte {
	e, role := t.own[g], 's'
	if e.owner {
		role = 'o'
	}
	text = fmt.Appendf(text, " %d,%c", g, role)
	for _, m := range e.marks {
		text = append(text, ',', m.state[0])
		if !m.at.IsZero() {
			text = strconv.AppendInt(text, int64(max(now.Sub(m.at), 0)/time.Second), 10)
		}
	}
	text = e.address.AppendTo(fmt.Appendf(text, ",%d,", e.gap))
	for _, at := range e.ports {
		text = fmt.Appendf(text, ",%d:%d", max(slices.Index(t.Groups[g].VIPs, at.Addr()), 0), at.Port())
	}
	text = e.drill.append(text, now)
	if e.routes != 0 {
		text = fmt.Appendf(text, ",r%d", e.routes)
	}
	if e.data != "" {
		text = append(text, ',', 'd', e.data[0])
	}
	for _, v := range e.needs {
		text = fmt.Appendf(text, ",s%s=%s", v.Name, v.Number)
	}
	if text = appendSockets(text, e.sockets); e.owners != "" {
		text = fmt.Append(text, ",u", e.owners)
	}
	return text
}

// received is what a live peer has reported.
type received struct {
	last    cluster.ProofReport
	words   []string
	entries map[int]entry
}

func (t *Tracker) receive(now time.Time, v *cluster.View) {
	old := t.peers
	t.peers = map[string]*received{}
	for _, n := range v.Nodes {
		if n.ProofReport == "" {
			continue
		}
		peer := old[n.Name]
		if peer == nil {
			peer = &received{entries: map[int]entry{}}
		}
		t.peers[n.Name] = peer
		if peer.last == n.ProofReport {
			continue
		}
		peer.last, peer.words = n.ProofReport, strings.Fields(string(n.ProofReport))
		for _, word := range peer.words {
			if g, e, ok := t.parseEntry(now, word); ok {
				peer.entries[g] = e
			}
		}
	}
}

// parseEntry takes a mark that it does not know for missing. A port can only be on a virtual IP of this node's own files,
// or, if those files say so, on the sender's own address.
func (t *Tracker) parseEntry(now time.Time, word string) (g int, e entry, ok bool) {
	const fixed = 4 + count
	fields := strings.Split(word, ",")
	g, err := strconv.Atoi(fields[0])
	if err != nil || g < 0 || g >= len(t.Groups) || len(fields) < fixed {
		return 0, e, false
	}
	e = missingEntry()
	e.owner, e.heard = fields[1] == "o", now
	for proof, field := range fields[2 : 2+count] {
		i := slices.IndexFunc(states, func(state string) bool { return state != Off && strings.HasPrefix(field, state[:1]) })
		if i < 0 {
			continue
		}
		e.marks[proof].state = states[i]
		if age, err := strconv.ParseUint(field[1:], 10, 31); err == nil {
			e.marks[proof].at = now.Add(-time.Duration(age) * time.Second)
		}
	}
	gap, _ := strconv.ParseUint(fields[fixed-2], 10, 8)
	e.address, _ = netip.ParseAddr(fields[fixed-1])
	e.gap, e.drill, e.needs = arbiter.Gap(gap), parseDrillFacts(fields[fixed:], now), parseNeeds(fields[fixed:])
	e.sockets, e.owners = parseSockets(fields[fixed:]), parseOwners(fields[fixed:])
	for _, field := range fields[fixed:] {
		switch field {
		case "r1", "r2", "r3":
			e.routes = Routes(field[1] - '0')
		case "dm":
			e.data = AllMirrored
		case "dl":
			e.data = SomeLocal
		}
	}
	vips := t.Groups[g].VIPs
	if t.Groups[g].AtNode && e.address.IsGlobalUnicast() {
		vips = []netip.Addr{e.address}
	}
	for _, field := range fields[fixed:min(len(fields), fixed+maxPorts)] {
		var vip, port uint16
		if _, err := fmt.Sscanf(field, "%d:%d", &vip, &port); err == nil && int(vip) < len(vips) {
			e.ports = append(e.ports, netip.AddrPortFrom(vips[vip], port))
		}
	}
	return g, e, true
}

// entryOf returns what a node knows about group g in its present role.
func (t *Tracker) entryOf(now time.Time, node string, g int) entry {
	if node == t.node {
		return t.own[g]
	}
	peer := t.peers[node]
	if peer == nil {
		return missingEntry()
	}
	e, found := peer.entries[g]
	if !found || e.owner != (node == t.groups[g].Owner) {
		return missingEntry()
	}
	for i, m := range e.marks {
		if m.state == Passed && now.Sub(e.heard) > maxAge {
			e.marks[i].state = Stale
		}
	}
	return e
}
