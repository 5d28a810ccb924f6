package stray

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file compares what runs on all nodes before maintenance mode ends. The end starts what this node owns and does
// not run. If the operator has started one of these resources on another node, that would be a second copy, so the
// node stays in maintenance mode and says why.

// The messages of a comparison.
const (
	TypeCompare  = "hbd_compare"  // every node probes all its resources
	TypeCompared = "hbd_compared" // and answers with its strays
)

const (
	fieldID      = "hbd_ask"
	fieldStrays  = "hbd_strays" // digests, because the words of haresources can be long and contain passwords
	fieldUnknown = "hbd_unknown"

	// CompareLimit is the time after which a node that has not answered is reported as not checked.
	CompareLimit = 30 * time.Second
	compareValid = 3 * time.Second // a result is not used later than this
)

// comparison is one round of probes on all nodes.
type comparison struct {
	id        uint64
	limit     time.Time // zero: none is under way
	doneAt    time.Time
	waiting   []int // nodes
	unchecked []string
	strays    map[string]string // the node on which each runs, by digest

	asked   []request // wait for the next probe here
	probing []request // wait for the probe that runs
}

type request struct {
	by int
	id string
}

// Verdict says whether maintenance mode may end.
type Verdict struct {
	Busy      bool     // the answers are outstanding, so the caller has to ask again
	Refused   string   // why it must not end
	Unchecked []string // nodes whose resources could not all be checked
}

func digest(word string) string { return fmt.Sprintf("%.6x", sha256.Sum256([]byte(word))) }

// usable reports whether a comparison is under way or has only just ended.
func (c *comparison) usable(now time.Time) bool {
	old := func(end time.Time) bool { return !end.IsZero() && now.Sub(end) > compareValid }
	return !c.limit.IsZero() && !old(c.doneAt) && !old(c.limit)
}

// CompareNodes begins a comparison, or returns its result.
func (f *Finder) CompareNodes() Verdict {
	c, now := &f.comparison, f.cluster.Now()
	if !c.usable(now) {
		f.beginComparison()
	}
	if model.Due(now, c.limit) {
		for _, node := range slices.Clone(c.waiting) {
			f.noteAnswer(node, "", false)
		}
	}
	if len(c.waiting) > 0 {
		return Verdict{Busy: true}
	}
	c.limit = time.Time{}
	v := Verdict{Refused: f.secondCopy(), Unchecked: c.unchecked}
	if v.Refused != "" {
		f.out.Logf(model.Crit, "%s", v.Refused)
	} else if len(c.unchecked) > 0 {
		f.out.Logf(model.Warn, "maintenance mode ends, but the resources on %s could not all be checked", strings.Join(c.unchecked, " and "))
	}
	return v
}

func (f *Finder) beginComparison() {
	c := &f.comparison
	c.id++
	c.limit, c.doneAt, c.waiting, c.unchecked, c.strays = f.cluster.Now().Add(CompareLimit), time.Time{}, nil, nil, map[string]string{}
	for _, node := range f.Others {
		switch {
		case f.cluster.AnswersProbes(node):
			c.waiting = append(c.waiting, node)
		case f.cluster.MachineUp(node):
			c.unchecked = append(c.unchecked, f.Nodes[node])
		}
	}
	if len(c.waiting) > 0 {
		c.waiting = append(c.waiting, f.Self)
		f.out.Send(message.New("t", TypeCompare, fieldID, f.comparisonID()))
	}
}

func (f *Finder) comparisonID() string {
	return fmt.Sprintf("%s.%x", f.cluster.Nonce(), f.comparison.id)
}

// CompareRequested handles TypeCompare, also our own. A probe that is already running may be too old.
func (f *Finder) CompareRequested(from int, m *message.Message) {
	c := &f.comparison
	c.asked = slices.DeleteFunc(c.asked, func(r request) bool { return r.by == from })
	c.asked = append(c.asked, request{from, m.Get(fieldID)})
	f.next = probeAll
}

func (f *Finder) answerComparisons(complete bool) {
	var digests []string
	for _, r := range f.strays {
		digests = append(digests, digest(f.Word(r)))
	}
	for _, r := range f.comparison.probing {
		m := message.New("t", TypeCompared, "dest", f.Nodes[r.by], fieldID, r.id)
		if len(digests) > 0 {
			m.Set(fieldStrays, strings.Join(digests, " "))
		}
		if !complete {
			m.Set(fieldUnknown, "1")
		}
		f.out.Send(m)
	}
	f.comparison.probing = nil
}

// Compared handles TypeCompared, also our own.
func (f *Finder) Compared(from int, m *message.Message) {
	if m.Get(fieldID) == f.comparisonID() && slices.Contains(f.comparison.waiting, from) {
		f.noteAnswer(from, m.Get(fieldStrays), m.Get(fieldUnknown) == "")
	}
}

func (f *Finder) noteAnswer(node int, strays string, complete bool) {
	c := &f.comparison
	c.waiting = slices.DeleteFunc(c.waiting, func(o int) bool { return o == node })
	if len(c.waiting) == 0 {
		c.doneAt = f.cluster.Now()
	}
	if node == f.Self {
		return
	}
	if !complete {
		c.unchecked = append(c.unchecked, f.Nodes[node])
	}
	for sum := range strings.FieldsSeq(strays) {
		c.strays[sum] = f.Nodes[node]
	}
}

// secondCopy names a resource that the end of maintenance mode would start here although it runs on another node.
func (f *Finder) secondCopy() string {
	for g, group := range f.Groups {
		if f.disowns(g) && f.cluster.OwnedElsewhere(g) {
			continue
		}
		for i, word := range group.Resources {
			node := f.comparison.strays[digest(word)]
			if node != "" && !slices.Contains(f.active, model.ResourceAt{Group: g, Resource: i}) {
				return fmt.Sprintf("%s stays in maintenance mode: it would start %s, which is running on %s. Stop it on %s and try again; hb standby then moves group %s",
					f.Node(), word, node, node, group.Label())
			}
		}
	}
	return ""
}
