package cluster

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/message"
)

// This file compares what runs on all nodes before maintenance mode ends. The end starts what this node owns and does
// not run. If the operator has started one of these resources on another node, that would be a second copy, so the
// node stays in maintenance mode and says why.

const (
	typeCompare  = "hbd_compare"  // every node probes all its resources
	typeCompared = "hbd_compared" // and answers with its strays

	fieldStrays  = "hbd_strays" // digests, because the words of haresources can be long and contain passwords
	fieldUnknown = "hbd_unknown"

	compareLimit = 30 * time.Second // a node that has not answered by then is reported as not checked
	compareValid = 3 * time.Second  // a result is not used later than this
)

// comparison is one round of probes on all nodes.
type comparison struct {
	id        uint64
	limit     time.Time // zero: none is under way
	doneAt    time.Time
	waiting   []*peer
	unchecked []string
	strays    map[string]string // the node on which each runs, by digest

	asked   []compareRequest // wait for the next probe here
	probing []compareRequest // wait for the probe that runs
}

type compareRequest struct {
	by *peer
	id string
}

func wordDigest(word string) string { return fmt.Sprintf("%.6x", sha256.Sum256([]byte(word))) }

// compareBeforeEnd reports whether maintenance mode may end now. If not, done says why, or that the caller has to ask again.
func (n *Node) compareBeforeEnd(done *MaintainDone) bool {
	c := &n.comparison
	if !n.cfg.FindStrays || !n.commUp {
		return true
	}
	if c.limit.IsZero() || !c.doneAt.IsZero() && n.now.Sub(c.doneAt) > compareValid || n.now.Sub(c.limit) > compareValid {
		n.beginComparison()
	}
	if n.due(c.limit) {
		for _, p := range slices.Clone(c.waiting) {
			n.noteCompared(p, "", false)
		}
	}
	if len(c.waiting) > 0 {
		done.Busy = true
		return false
	}
	c.limit, done.Unchecked = time.Time{}, c.unchecked
	if done.Refused = n.secondCopy(); done.Refused != "" {
		n.log(Crit, "%s", done.Refused)
		return false
	}
	if len(c.unchecked) > 0 {
		n.log(Warn, "maintenance mode ends, but the resources on %s could not all be checked", strings.Join(c.unchecked, " and "))
	}
	return true
}

func (n *Node) beginComparison() {
	c := &n.comparison
	c.id++
	c.limit, c.doneAt, c.waiting, c.unchecked, c.strays = n.now.Add(compareLimit), time.Time{}, nil, nil, map[string]string{}
	for _, p := range n.others {
		switch {
		case p.alive() && !p.shutDown() && !p.isLeft() && p.claimants.host != "": // older releases send no host and do not answer
			c.waiting = append(c.waiting, p)
		case p.alive() || p.isLeft() || p.shutDown():
			c.unchecked = append(c.unchecked, p.name)
		}
	}
	if len(c.waiting) > 0 {
		c.waiting = append(c.waiting, n.self)
		n.send(message.New("t", typeCompare, fieldAsk, n.comparisonID()))
	}
}

func (n *Node) comparisonID() string { return n.transport.Nonce() + "." + hex(n.comparison.id) }

// compareRequested handles typeCompare, also our own. A probe that is already running may be too old.
func (n *Node) compareRequested(p *peer, m *message.Message) {
	c := &n.comparison
	c.asked = slices.DeleteFunc(c.asked, func(r compareRequest) bool { return r.by == p })
	c.asked = append(c.asked, compareRequest{p, m.Get(fieldAsk)})
	n.finder.next = probeAll
}

func (n *Node) probedForComparison(complete bool) {
	var digests []string
	for _, r := range n.finder.strays {
		digests = append(digests, wordDigest(n.word(r)))
	}
	for _, r := range n.comparison.probing {
		m := message.New("t", typeCompared, "dest", r.by.name, fieldAsk, r.id)
		if len(digests) > 0 {
			m.Set(fieldStrays, strings.Join(digests, " "))
		}
		if !complete {
			m.Set(fieldUnknown, "1")
		}
		n.send(m)
	}
	n.comparison.probing = nil
}

// compared handles typeCompared, also our own.
func (n *Node) compared(p *peer, m *message.Message) {
	if m.Get(fieldAsk) == n.comparisonID() && slices.Contains(n.comparison.waiting, p) {
		n.noteCompared(p, m.Get(fieldStrays), m.Get(fieldUnknown) == "")
	}
}

func (n *Node) noteCompared(p *peer, strays string, complete bool) {
	c := &n.comparison
	c.waiting = slices.DeleteFunc(c.waiting, func(q *peer) bool { return q == p })
	if len(c.waiting) == 0 {
		c.doneAt = n.now
	}
	if p == n.self {
		return
	}
	if !complete {
		c.unchecked = append(c.unchecked, p.name)
	}
	for digest := range strings.FieldsSeq(strays) {
		c.strays[digest] = p.name
	}
}

// secondCopy names a resource that the end of maintenance mode would start here although it runs on another node.
func (n *Node) secondCopy() string {
	for g, group := range n.cfg.Groups {
		if !n.owns(g) && n.ownedElsewhere(g) {
			continue
		}
		for i, word := range group.Resources {
			node := n.comparison.strays[wordDigest(word)]
			if node != "" && !slices.Contains(n.finder.active, ResourceAt{g, i}) {
				return fmt.Sprintf("%s stays in maintenance mode: it would start %s, which is running on %s. Stop it on %s and try again; hb_standby then moves group %s",
					n.cfg.Node, word, node, node, group.Key)
			}
		}
	}
	return ""
}

// ownedElsewhere reports whether a live peer has group g, so that this node will not start it.
func (n *Node) ownedElsewhere(g int) bool {
	return slices.ContainsFunc(n.others, func(p *peer) bool {
		switch policy := n.policy.(type) {
		case *classic:
			return p.alive() && policy.otherHas(policy.classOf(g))
		case *many:
			return p.alive() && policy.has(p, g)
		}
		return p.alive()
	})
}
