// Package linkhealth measures how well the packets of one node arrive on one link, and labels a link FAULTY that goes
// down again and again. The label is only for the operator: the link carries heartbeats as before, and no group moves.
package linkhealth

import (
	"math/bits"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
)

// A link is FAULTY if it goes down FaultyDowns times within FaultyTime. It loses the label when it has been up for as long.
const (
	FaultyDowns = 3
	FaultyTime  = 10 * time.Minute
)

const (
	maxGap    = 1 << 16               // a larger gap in the sequence numbers begins a new count
	overtaken = 10 * time.Millisecond // a packet that fills a gap so soon was reordered, and not retransmitted
)

// A link is lossy if lossyGaps of the last 64 packets came after a gap, until at most soundGaps did. An outage is one
// gap, however long it lasts.
const (
	lossyGaps = 6
	soundGaps = 1
)

// Stats is what the operator sees of a link.
type Stats struct {
	FaultySince time.Time // zero if the link is not FAULTY
	Downs       int
	Sent, Lost  int64
	LateMax     time.Duration
	Lateness    model.Lateness
}

// Health is the record of one node on one link. The zero value is a link that has carried nothing.
type Health struct {
	node, link string

	stats Stats
	downs []time.Time // the last FaultyDowns
	upAt  time.Time

	generation, seq uint64    // of the newest packet
	gapAt           time.Time // when the last gap was noticed
	beat            time.Time // of the last heartbeat; zero after a gap, because what is lost is not late

	gaps  uint64 // It has a bit for each of the last packets, which is set if a gap preceded it.
	lossy bool
}

// Stats returns the counts and the label.
func (h *Health) Stats() Stats { return h.stats }

// Faulty reports whether the link has the label.
func (h *Health) Faulty() bool { return !h.stats.FaultySince.IsZero() }

// Lossy reports whether the link keeps losing packets.
func (h *Health) Lossy() bool { return h.lossy }

// CameUp records that the link is up.
func (h *Health) CameUp(now time.Time) { h.upAt = now }

// WentDown records that the link has failed while its node is heard on another one. It reports whether that makes it FAULTY.
func (h *Health) WentDown(now time.Time) (becameFaulty bool) {
	h.stats.Downs++
	if h.downs = append(h.downs, now); len(h.downs) > FaultyDowns {
		h.downs = h.downs[1:]
	}
	if h.Faulty() || len(h.downs) < FaultyDowns || now.Sub(h.downs[0]) > FaultyTime {
		return false
	}
	h.stats.FaultySince, h.stats.Downs = now, FaultyDowns
	return true
}

// Recovered reports whether a link that is up is FAULTY, and has been up for long enough to lose the label.
func (h *Health) Recovered(now time.Time) bool { return h.Faulty() && now.Sub(h.upAt) >= FaultyTime }

// ClearLabel forgets the label and the failures.
func (h *Health) ClearLabel() { h.downs, h.stats.FaultySince, h.stats.Downs = nil, time.Time{}, 0 }

// Reset forgets the counts too.
func (h *Health) Reset() { h.downs, h.stats, h.gaps, h.lossy = nil, Stats{}, 0, false }

// Packet follows the sequence numbers of the node, which sends each packet on all links. It reports whether the packet
// is the newest one.
func (h *Health) Packet(now time.Time, generation, seq uint64) (newest bool) {
	switch {
	case generation != h.generation || seq > h.seq+maxGap:
		h.generation, h.seq, h.beat = generation, seq, time.Time{}
		h.stats.Sent++
	case seq <= h.seq:
		if h.stats.Lost > 0 && now.Sub(h.gapAt) < overtaken {
			h.stats.Lost--
			if seq < h.seq {
				h.gaps &^= 1
			}
		}
		return false
	default:
		gaps := bits.OnesCount64(h.gaps)
		h.lossy = gaps >= lossyGaps || h.lossy && gaps > soundGaps
		h.gaps <<= 1
		if seq > h.seq+1 {
			h.gaps |= 1
			h.beat, h.gapAt = time.Time{}, now
		}
		h.stats.Sent += int64(seq - h.seq)
		h.stats.Lost += int64(seq - h.seq - 1)
		h.seq = seq
	}
	return true
}

// Heartbeat records that the newest packet is a heartbeat. Its lateness is not counted if this node itself was suspended.
func (h *Health) Heartbeat(now time.Time, keepalive time.Duration, suspended bool) {
	if late := now.Sub(h.beat) - keepalive; !h.beat.IsZero() && !suspended {
		h.stats.LateMax = max(h.stats.LateMax, late)
		h.stats.Lateness.Add(late)
	}
	h.beat = now
}
