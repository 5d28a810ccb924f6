package clone

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/transport"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file makes and answers the challenges, and decides which machine keeps a name.

// ageSlack makes two machines that started together both withdraw, rather than neither.
const ageSlack = time.Second

// challenge challenges the machines with the name of a node, at most once in a keepalive interval.
func (d *Detector) challenge(node int) {
	s, now := &d.names[node], d.cluster.Now()
	canAnswer := s.host != "" || slices.ContainsFunc(s.list, func(c *claimant) bool { return c.host != "" })
	if canAnswer && now.Sub(s.askedAt) >= d.cfg.Keepalive {
		s.round, s.askedAt = s.round+1, now
		d.sendChallenge(node)
	}
}

func (d *Detector) askPrefix(node int) string { return d.cluster.Nonce() + "." + d.Nodes[node] + "." }

func (d *Detector) age() uint64 { return uint64(max(d.cluster.Uptime().Milliseconds(), 0)) }

func (d *Detector) sendChallenge(node int) {
	s := &d.names[node]
	m := message.New("t", TypeWho, "dest", d.Nodes[node], fieldAsk, d.askPrefix(node)+hex(s.round),
		fieldRole, string(d.cluster.Role()), fieldAge, hex(d.age()))
	if losers := d.losers(node); len(losers) > 0 {
		m.Set(fieldClone, strings.Join(losers, " "))
	}
	d.addRestored(node, m)
	var routes []Route
	if s.route.Addr.IsValid() { // The machine that we follow may be the clone.
		routes = append(routes, s.route)
	}
	for _, c := range s.list {
		if c.route.Addr.IsValid() && c.host != "" && !d.follows(node, c) {
			routes = append(routes, c.route)
		}
	}
	d.out.SendAlsoTo(m, routes)
}

// losers lists the machines that must give up the name of a node. A member wins against a machine that is still joining;
// otherwise the one that we follow wins. Machines with our own name decide for themselves in losesName.
func (d *Detector) losers(node int) (ids []string) {
	own := d.followed(node)
	for _, c := range d.names[node].list {
		switch {
		case d.follows(node, c) || c.host == "" || c.role == Withdrawn:
		case node == d.Self:
			ids = append(ids, claimantID(c.host, c.gen))
		case own == nil || own.answered < c.round || own.role == Withdrawn:
		case own.role == Member || c.role == Joining:
			ids = append(ids, claimantID(c.host, c.gen))
		case c.role == Member && c.answered >= own.round:
			return []string{claimantID(own.host, own.gen)}
		}
	}
	return ids
}

// answeredRound returns the round of the challenge that m answers, if that is a recent one of ours.
func (d *Detector) answeredRound(node int, m *message.Message) (round uint64, ok bool) {
	digits, ours := strings.CutPrefix(m.Get(fieldAsk), d.askPrefix(node))
	round, err := strconv.ParseUint(digits, 16, 64)
	return round, ours && err == nil && round+2 >= d.names[node].round
}

// receiveAnswer handles an answer, or the message by which a withdrawn machine stays visible.
func (d *Detector) receiveAnswer(node int, c *claimant, m *message.Message) {
	round, ok := d.answeredRound(node, m)
	if !ok || round <= c.answered {
		if m.Get(fieldAsk) == "" {
			d.challenge(node)
		}
		return
	}
	c.answered, c.answeredAt, c.role = round, d.cluster.Now(), Role(m.Get(fieldRole))
	if !c.logged && !d.follows(node, c) && d.overlaps(node, c) {
		c.logged = true
		d.out.Logf(model.Crit, "a second machine%s uses the node name %s: shut down the clone, or give it its own name", c.place(), d.Nodes[node])
	}
	if node == d.Self {
		return
	}
	d.replaceWithdrawn(node)
	if len(d.losers(node)) > 0 {
		d.sendChallenge(node)
	}
}

// replaceWithdrawn makes room for the winner when the machine that we followed has withdrawn. The winner's generation
// may be lower, so that its next status would be dropped as a replay.
func (d *Detector) replaceWithdrawn(node int) {
	if own := d.followed(node); own == nil || own.role != Withdrawn || !d.cluster.Incarnation(node).Alive {
		return
	}
	for _, c := range d.names[node].list {
		winner := c.role == Member && d.recent(c.answeredAt)
		if winner && c.gen > 0 && c.gen <= d.cluster.Generation(node) {
			d.out.ExpectGeneration(node, c.gen)
			return
		}
	}
}

// answerChallenge answers a challenge from a machine with the name of a node, and withdraws if the challenge says so.
func (d *Detector) answerChallenge(node int, from Route, gen uint64, m *message.Message) {
	if m.Get("dest") != d.Node() {
		return
	}
	named := slices.Contains(strings.Fields(m.Get(fieldClone)), claimantID(d.cfg.Host, d.cfg.Generation))
	if named && d.cluster.Role() != Withdrawn && d.losesName(node, m) {
		d.out.Withdraw()
	}
	role := d.cluster.Role()
	d.out.Send(message.New("t", TypeHere, "dest", d.Nodes[node], fieldAsk, m.Get(fieldAsk), fieldRole, string(role)))
	if node == d.Self && role != Withdrawn {
		d.note(node, from, gen, m)
		d.challenge(node)
	}
	d.catchUp(node, m)
}

// losesName decides about a challenge that names this incarnation as a clone.
func (d *Detector) losesName(node int, m *message.Message) bool {
	joining := d.cluster.Role() == Joining
	if host := d.names[node].host; node != d.Self {
		// A member ignores a clone of its peer, which may be following a clone of this node.
		return joining || host == "" || host == m.Get(FieldHost)
	}
	age, err := transport.HexField(m, fieldAge)
	older := err == nil && age+uint64(ageSlack.Milliseconds()) >= d.age()
	return joining && (Role(m.Get(fieldRole)) == Member || older)
}

// StayVisible sends the message by which the other nodes go on reporting a machine that has withdrawn.
func (d *Detector) StayVisible() {
	d.out.Send(message.New("t", TypeHere, "dest", d.Node(), fieldRole, string(Withdrawn)))
}

// MayBeClone reports whether this machine has neither joined nor had the time to be challenged. It must not contact the
// witness yet, which would from then on ignore the real node's lower generation.
func (d *Detector) MayBeClone() bool {
	return d.cfg.Host != "" && d.cluster.Role() == Joining && d.cluster.Uptime() < 2*d.cfg.Keepalive
}
