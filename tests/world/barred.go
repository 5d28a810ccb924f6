package world

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file decides whether a Secondary is barred, for the exception barredByCluster. It looks at the simulated disk, the
// witness and the wire, and never asks a core.

// leases is what the wire has shown about the failover_lease of a node.
type leases struct {
	began     time.Duration         // Its daemon started at this time, without a lease.
	heardPeer time.Duration         // The last frame of its peer arrived at this time.
	granted   map[int]time.Duration // By group: the lease of its peer began no later than this.
	givenUp   map[int]bool          // By group: its last status said that it is barred.
	answered  map[int][2]uint64     // By group: the newest status of its peer that it has answered with a grant.
}

// barred reports whether this node could not be promoted for group g without its peer.
func (h *heart) barred(g int) bool {
	w, peer := h.m.w, h.m.peer()
	if record := h.copies[name(g)]; record != "" && record != "current" {
		return true
	}
	if w.c.Setup == Plain { // It needs a message of its peer. D5 and X1 check the promotion that follows.
		return true
	}
	if w.c.Witness {
		return w.vote.Holder == peer.name || !h.mind.MayAsk() && !h.mind.Takes()
	}
	granted := peer.heart.granted[g]
	return h.core == nil || h.givenUp[g] || granted < h.began || w.Now()-granted > w.base.FailoverLease
}

func (h *heart) delivered(frame []byte) {
	if w := h.m.w; w.base.FailoverLease > 0 && bytes.Contains(frame, []byte("src="+h.m.peer().name)) {
		h.heardPeer = w.Now()
	}
}

func (h *heart) sent(a cluster.Send) {
	w := h.m.w
	if w.base.FailoverLease == 0 || a.Type != "status" {
		return
	}
	m, _, err := message.Parse(a.Datagram, nil)
	if err != nil {
		return // checkFrame reports that.
	}
	if h.granted == nil {
		h.granted, h.givenUp, h.answered = map[int]time.Duration{}, map[int]bool{}, map[int][2]uint64{}
	}
	words := strings.Fields(m.Get("hbd_copies"))
	var own, echo [2]uint64 // Each is a generation and an uptime.
	if _, err := fmt.Sscanf(m.Get("hbd_copies"), "%x %x %x %x", &own[0], &own[1], &echo[0], &echo[1]); err != nil {
		return
	}
	for g := range w.pairs {
		has := func(reports ...string) bool {
			return slices.ContainsFunc(reports, func(r string) bool { return slices.Contains(words, r+name(g)) })
		}
		if h.givenUp[g] = has("u1", "l1", "a1"); has("l0", "l1") && (echo[0] != h.answered[g][0] || echo[1] > h.answered[g][1]) {
			// A status that is sent late, or again, grants nothing beyond the status of the peer that it answers.
			h.granted[g], h.answered[g] = h.heardPeer, echo
		}
	}
}
