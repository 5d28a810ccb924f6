package linkhealth

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
)

// Clock gives the time of the current step.
type Clock interface{ Now() time.Time }

// Outlet is what a Tracker makes the node do.
type Outlet interface {
	model.Logger
	// AlertLink reports that a link has become FAULTY, or healthy again.
	AlertLink(faulty bool, node, link, reason string)
}

// Tracker holds the records of all links, and reports each change of a label.
type Tracker struct {
	self      string
	keepalive time.Duration
	clock     Clock
	out       Outlet
	records   []*Health
}

// NewTracker returns a Tracker without links for the node named self.
func NewTracker(self string, keepalive time.Duration, clock Clock, out Outlet) *Tracker {
	return &Tracker{self: self, keepalive: keepalive, clock: clock, out: out}
}

// Add creates the record of a node on a link.
func (t *Tracker) Add(node, link string) *Health {
	h := &Health{node: node, link: link}
	t.records = append(t.records, h)
	return h
}

// Packet describes a packet that has arrived.
type Packet struct {
	Generation, Seq uint64
	Heartbeat       bool
	AfterPause      bool // This node was suspended, so a delay is not the link's fault.
}

// Packet counts a packet of a node on the link on which it has arrived.
func (t *Tracker) Packet(node, link string, p Packet) {
	for _, h := range t.records {
		if h.node != node || h.link != link {
			continue
		}
		if now := t.clock.Now(); h.Packet(now, p.Generation, p.Seq) && p.Heartbeat {
			h.Heartbeat(now, t.keepalive, p.AfterPause)
		}
		return
	}
}

// Failed records that a link has gone down while its node is heard on another one.
func (t *Tracker) Failed(h *Health) {
	if !h.WentDown(t.clock.Now()) {
		return
	}
	minutes := int(FaultyTime.Minutes())
	t.out.Logf(model.Warn, "Link %s:%s is FAULTY: it went down %d times in %d minutes. It stays in use, but its state changes are not logged until it has been up for %d minutes or you run \"hb link reset\"",
		h.node, h.link, FaultyDowns, minutes, minutes)
	t.alert(h, true, "is faulty: it went down repeatedly")
}

// StillUp clears the label of a link that has been up for FaultyTime.
func (t *Tracker) StillUp(h *Health) {
	if h.Recovered(t.clock.Now()) {
		h.ClearLabel()
		t.reportHealthy(h, "it has been up for "+FaultyTime.String())
	}
}

// Reset clears the labels and counts of a link, or of all links if the name is empty. It returns the number of labels.
func (t *Tracker) Reset(link string) (faulty int) {
	for _, h := range t.records {
		if link != "" && h.link != link {
			continue
		}
		if h.Faulty() {
			faulty++
			t.reportHealthy(h, "hb link reset")
		}
		h.Reset()
	}
	return faulty
}

func (t *Tracker) reportHealthy(h *Health, why string) {
	t.out.Logf(model.Info, "Link %s:%s is no longer FAULTY: %s", h.node, h.link, why)
	t.alert(h, false, "is healthy again: "+why)
}

func (t *Tracker) alert(h *Health, faulty bool, text string) {
	t.out.AlertLink(faulty, h.node, h.link, "link "+h.link+" between "+t.self+" and "+h.node+" "+text)
}
