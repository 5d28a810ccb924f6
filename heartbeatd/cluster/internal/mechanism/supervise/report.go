package supervise

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file has the fields in which heartbeatd nodes report their monitors to each other.

// The fields of a status or a resource report.
const (
	FieldHealth = "hbd_health" // a letter for each group, then a second one for each (secondchance.go)
	FieldFails  = "hbd_fails"  // the services that have failed on the sender
)

// The letters in the first half of FieldHealth.
const (
	healthNone   = '-'
	healthMarked = 'm' // the sender has given the group up because a service failed
	healthWell   = 'w' // the group runs there, and has been healthy for so long that earlier failures do not count
)

// report is what one peer has sent.
type report struct {
	health  string // as FieldHealth
	results Results
	fails   []model.CheckView
}

func (r *report) letter(at int) byte {
	if at < len(r.health) {
		return r.health[at]
	}
	return healthNone
}

// Receive takes the fields of a peer's message. Their indices mean nothing unless both nodes have the same haresources.
func (s *Supervisor) Receive(node int, m *message.Message, sameGroups bool) {
	r := report{results: Results(m.Get(FieldChecks))}
	if sameGroups {
		r.health, r.fails = m.Get(FieldHealth), s.parseFails(node, m.Get(FieldFails))
	}
	s.peers[node] = r
}

// PeerRestarted discards what the previous incarnation of a node has sent.
func (s *Supervisor) PeerRestarted(node int) { s.peers[node] = report{} }

func (s *Supervisor) healthLetter(g int) byte {
	h := &s.groups[g]
	recent := func(i int) bool { return !s.services[i].Recovered(s.cluster.Now()) }
	switch {
	case len(h.monitors) > 0 && !slices.ContainsFunc(h.monitors, recent):
		return healthWell
	case h.marked:
		return healthMarked
	}
	return healthNone
}

// Health returns the value of FieldHealth, or "" if there are no monitors.
func (s *Supervisor) Health() string {
	if len(s.services) == 0 {
		return ""
	}
	b := make([]byte, 2*len(s.groups))
	for g := range s.groups {
		b[g], b[len(s.groups)+g] = s.healthLetter(g), s.chanceLetter(g)
	}
	return string(b)
}

// Fails returns the value of FieldFails: entries GROUP.RESOURCE:STATE:COUNT:LEFT:RESTARTS:TIME:REASON with a | between them.
func (s *Supervisor) Fails() string {
	var list []string
	for i := range s.services {
		if c, m := s.view(i), &s.Monitors[i]; c.FailCount > 0 && len(list) < model.MaxTroubles {
			list = append(list, fmt.Sprintf("%d.%d:%s:%d:%d:%d:%x:%s",
				m.Group, m.Resource, c.State, c.FailCount, c.RestartsLeft, c.Restarts, uint64(c.Failed.Unix()), model.OneField(c.Reason)))
		}
	}
	return strings.Join(list, "|")
}

// parseFails skips malformed entries.
func (s *Supervisor) parseFails(node int, field string) (list []model.CheckView) {
	for entry := range strings.SplitSeq(field, "|") {
		if c, ok := s.parseFail(entry); ok && len(list) < model.MaxTroubles {
			c.Node = s.Nodes[node]
			list = append(list, c)
		}
	}
	return list
}

func (s *Supervisor) parseFail(entry string) (c model.CheckView, ok bool) {
	f := strings.SplitN(entry, ":", 7)
	if len(f) < 7 {
		return c, false
	}
	at, err := strconv.ParseInt(f[5], 16, 64)
	ok = err == nil
	number := func(text string) int {
		v, err := strconv.ParseUint(text, 10, 20)
		ok = ok && err == nil
		return int(v)
	}
	group, resource, _ := strings.Cut(f[0], ".")
	g, r := number(group), number(resource)
	c = model.CheckView{State: model.OneField(f[1]), FailCount: number(f[2]), RestartsLeft: number(f[3]), Restarts: number(f[4]),
		Failed: time.Unix(at, 0), Reason: model.OneField(f[6])}
	if !ok || g >= len(s.Groups) || r >= len(s.Groups[g].Resources) {
		return c, false
	}
	c.Resource, c.Group = s.Groups[g].Resources[r], s.Groups[g].Key
	for _, i := range s.groups[g].monitors { // The peer should have the same monitors.
		if s.Monitors[i].Resource == r {
			c.IntervalMS = s.Monitors[i].Interval.Milliseconds()
		}
	}
	return c, true
}
