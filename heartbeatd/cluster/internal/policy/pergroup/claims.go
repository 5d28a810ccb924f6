package pergroup

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/groups"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file claims, grants and releases groups under per-group failover.

func (k *Policy) Timers() {
	if k.state == policy.Starting {
		k.maybeStable()
	}
	if k.clock.Due(k.reportAt) {
		k.reportJobs()
	}
	if !k.clock.Due(k.evalAt) {
		return
	}
	k.evalAt = k.clock.Now.Add(evalEvery)
	if k.state == policy.Starting {
		k.evalAt = k.clock.Now.Add(retryDelay)
	}
	if k.state != policy.Stable {
		return
	}
	k.retryFences()
	k.expire()
	k.askUnknown()
	for _, p := range k.roster.Others {
		if p.Alive() {
			k.settle(p, false) // Its report may have arrived while scripts ran here.
		}
	}
	var want []int
	asked := k.grantors()
	for i := range k.placed {
		g := &k.placed[i]
		switch {
		case g.heldAtRest() && k.groups.Here[i].Interrupted:
			k.completeInterrupted(i)
		case g.heldAtRest():
			k.considerFailback(i)
		case g.claim != 0 || !k.unowned(i, nil, asked) || k.clock.Now.Before(g.retryAt) || k.awaits(i):
		default:
			if to := k.reserved(i); to != nil {
				if to == k.roster.Self {
					want = append(want, i)
				}
			} else if k.retryAsLastResort(i); k.first(i) == k.roster.Self {
				want = append(want, i)
			}
		}
	}
	if len(want) > 0 && k.votes.MayStart() {
		k.claim(want)
	}
}

// maybeStable ends the startup once every live peer has reported, or settleTime has passed.
func (k *Policy) maybeStable() {
	if !k.clock.Due(k.startsAt) {
		for _, p := range k.roster.Others {
			if p.Stays() && !p.Claims.Known {
				return
			}
		}
	}
	k.state = policy.Stable
	k.log.Infof("local resource transition completed.")
	k.log.Infof("Initial resource acquisition complete (%s)", "all nodes reported")
	k.life.CompleteInitialStart()
	k.soon()
}

// retryFences reconsiders the dead nodes that are still unfenced, because the node that was to fence them may have died.
func (k *Policy) retryFences() {
	if k.pair() != nil {
		return
	}
	for _, p := range k.roster.Others {
		if !p.State().Unfenced() || k.votes.Returning(p) && !k.cfg.Mutated(mutation.FenceReturningPeer) {
			continue
		}
		if p.FencedByOther() {
			k.failover.PeerFenced(p)
		} else if d := k.failover.Evidence(p).Decide(); d.Verdict == arbiter.FenceFirst {
			k.failover.Apply(p, d)
		}
	}
}

func (k *Policy) expire() {
	dead := 2 * k.cfg.Deadtime
	for i := range k.placed {
		g := &k.placed[i]
		if g.claim != 0 && k.clock.Now.Sub(g.claimAt) > dead {
			k.log.Rarely("claims without answer", "claim "+k.names[i], model.Warn,
				"group %s is not started: not all live nodes have agreed to the start", k.cfg.Groups[i].Label())
			k.dropClaim(g)
		}
		if g.offered != nil && k.clock.Now.Sub(g.offerAt) > offerTimeout {
			g.offered = nil
		}
	}
}

// askUnknown requests the missing reports of live peers. A report may have been lost in a partition, or the peer may not have
// noticed the partition.
func (k *Policy) askUnknown() {
	if k.clock.Now.Before(k.askAt) {
		return // every report that comes in leads here
	}
	for _, p := range k.roster.Others {
		if p.Active() && p.ReportIsMissing() {
			k.askAt = k.clock.Now.Add(policy.AskEvery)
			k.report("partition")
			return
		}
	}
}

func (k *Policy) dropClaim(g *group) {
	g.claim, g.waiting = 0, nil
	g.retryAt = k.clock.Now.Add(retryDelay + time.Duration(k.dice.Intn(200))*time.Millisecond)
	if k.evalAt.After(g.retryAt) {
		k.evalAt = g.retryAt
	}
}

// claim requests the groups from every live heartbeatd peer.
func (k *Policy) claim(want []int) {
	k.claimID++
	asked := k.grantors()
	for _, i := range want {
		g := &k.placed[i]
		g.claim, g.claimAt, g.waiting = k.claimID, k.clock.Now, map[*roster.Peer]bool{}
		g.sent.claimed = true // The claim says that. A report could overtake it, and it would then be refused.
		for _, p := range asked[1:] {
			g.waiting[p] = true
		}
	}
	if len(asked) > 1 {
		id := k.claimID
		m := message.New("t", "hbd_claim", "claim", model.Hex(id), "hbd_asked", roster.Names(asked),
			"hbd_groups", k.list(func(i int) bool { return k.placed[i].claim == id }))
		if orphans := k.list(func(i int) bool {
			g := &k.placed[i]
			return g.claim == id && g.last != nil && g.last.RunsNothing() && k.peerWithout(i) != nil
		}); orphans != "" {
			m.Set("hbd_orphans", orphans)
		}
		k.out.Send(m)
	}
	k.won()
}

// stopAwaiting stops waiting for grants from p, which has left or is down. With no_quorum such a claim is made again: the nodes
// that have granted it may not be a majority, and p may have been the only one that knew the owner.
func (k *Policy) stopAwaiting(p *roster.Peer) {
	for i := range k.placed {
		g := &k.placed[i]
		if g.waiting[p] && k.votes.Enforced() {
			k.dropClaim(g)
		}
		delete(g.waiting, p)
	}
	k.won()
}

// won starts the groups that everybody granted.
func (k *Policy) won() {
	var got []int
	asked := k.grantors()
	for i := range k.placed {
		g := &k.placed[i]
		if g.claim != 0 && len(g.waiting) == 0 {
			g.claim, g.waiting = 0, nil
			if k.state == policy.Stable && k.unowned(i, nil, asked) {
				k.noteOwner(k.roster.Self, i)
				g.held, g.took, g.lost, g.away, g.offered = true, g.lost, false, false, nil
				g.pinned = k.pair() != nil && k.gaveUp(k.pair(), i)
				got = append(got, i)
			}
		}
	}
	if k.pair() != nil && len(got) > 0 {
		k.groups.InBatches(got, func(groups []int) { k.acquire(groups...) })
		return
	}
	for _, i := range got {
		k.acquire(i)
	}
}

func (k *Policy) acquire(groups ...int) {
	taking := false
	for _, i := range groups {
		k.placed[i].busy, taking = true, taking || k.placed[i].took
	}
	k.gate.Start(groups, taking, func(failed []int) {
		for _, i := range groups {
			k.placed[i].busy = false
		}
		for _, i := range failed {
			k.log.Errorf("group %s could not be started on %s", k.cfg.Groups[i].Label(), k.cfg.Node)
			if !k.groups.Here[i].State.Runs() { // a start that could not be undone keeps the claim
				k.placed[i].held, k.placed[i].took = false, false
			}
		}
		if k.state != policy.Shutdown {
			k.jobEnded()
		}
	})
}

// release stops groups. They are reported as held until the scripts have ended.
func (k *Policy) release(groups []int, to *roster.Peer) {
	k.groups.InBatches(groups, func(groups []int) { k.releaseTogether(groups, to) })
}

func (k *Policy) releaseTogether(groups []int, to *roster.Peer) {
	for _, i := range groups {
		k.placed[i].busy = true
	}
	k.groups.Enqueue(model.Release, groups, false, func(stuck []int) {
		for _, i := range groups {
			g := &k.placed[i]
			g.busy, g.held, g.took = false, false, false
			if to != nil {
				g.offered, g.offerAt = to, k.clock.Now
			}
		}
		for _, i := range stuck {
			k.placed[i].held, k.placed[i].offered = true, nil
			k.log.Critf("group %s could not be stopped: it stays with %s", k.cfg.Groups[i].Label(), k.cfg.Node)
		}
		if k.state != policy.Shutdown {
			k.jobEnded()
		}
	})
}

func (k *Policy) Message(p *roster.Peer, t string, m *message.Message) bool {
	switch t {
	case "hbd_claim":
		if p != k.roster.Self {
			k.answerClaim(p, m)
		}
		return true
	case "hbd_grant":
		if p != k.roster.Self {
			k.granted(p, m)
		}
		return true
	case typeMove:
		if wanted := k.parse(m.Get("hbd_groups")); p.Proved() {
			k.releaseFor(p, func(i int) bool { return wanted[i] })
		}
		return true
	case "ip-request", "ip-request-resp":
		return true
	}
	return false
}

// answerClaim grants p those of the claimed groups that have no owner and no better claimant.
func (k *Policy) answerClaim(p *roster.Peer, m *message.Message) {
	wanted := k.parse(m.Get("hbd_groups"))
	if !p.Proved() || !k.roster.AcceptReport(p, m) {
		wanted = nil // The claim may be stale. Accepting one also rules out older reports, which would not list it.
	}
	yes := make([]bool, len(k.placed))
	asked := k.peersOf(m.Get("hbd_asked"))
	for i, w := range wanted {
		if !w || k.state == policy.Init || k.failover.BeingFenced(p) || !k.unowned(i, p, asked) {
			continue
		}
		g := &k.placed[i]
		if to := k.reserved(i); to != nil && to != p {
			continue
		}
		if g.claim != 0 {
			if k.rank(k.roster.Self, i) < k.rank(p, i) && k.reserved(i) != p {
				continue
			}
			k.dropClaim(g)
		}
		g.grantee = p
		yes[i] = true
	}
	granted := k.list(func(i int) bool { return yes[i] })
	for name := range strings.FieldsSeq(m.Get("hbd_orphans")) {
		// A failover must not wait for this node's reload. The claimant's start gate asks about each resource.
		if _, known := k.index[name]; !known && wanted != nil && !slices.ContainsFunc(k.roster.Others, func(o *roster.Peer) bool { return !o.RunsNothing() && !slices.Contains(asked, o) }) {
			granted += " " + name
		}
	}
	k.out.Send(message.New("t", "hbd_grant", "dest", p.Name, "claim", m.Get("claim"), "hbd_yes", granted))
}

func (k *Policy) granted(p *roster.Peer, m *message.Message) {
	id, err := strconv.ParseUint(m.Get("claim"), 16, 64)
	if err != nil || id == 0 {
		return
	}
	yes := k.parse(m.Get("hbd_yes"))
	for i := range k.placed {
		g := &k.placed[i]
		if g.claim != id {
			continue
		}
		if yes[i] {
			delete(g.waiting, p)
		} else {
			k.dropClaim(g)
		}
	}
	k.won()
}

func (k *Policy) Stop() {
	k.state = policy.Shutdown
	for i := range k.placed {
		k.placed[i].claim, k.placed[i].waiting, k.placed[i].offered = 0, nil, nil
	}
	k.report("shutdown")
	var stuck []int
	pending := 0
	release := func(list []int, alone bool) {
		pending++
		k.groups.Submit(groups.Job{Kind: model.Release, Groups: list, Alone: alone, Done: func(failed []int) {
			stuck = append(stuck, failed...)
			if pending--; pending == 0 {
				k.stopped(stuck)
			} else if len(list) == 1 && len(failed) == 0 {
				k.releaseEarly(list[0])
			}
		}})
	}
	k.groups.InBatches(k.groups.All(), func(groups []int) { release(groups, false) })
	if pending == 0 || k.groups.Leftovers != nil { // These belong to no group, and must have stopped too.
		release(nil, true)
	}
}

func (k *Policy) stopped(stuck []int) {
	for i := range k.placed {
		k.placed[i].held = false
	}
	k.reportAt = time.Time{}
	k.out.Released(stuck)
}

// releaseEarly lets a peer start group i while this node is still stopping other groups for its shutdown.
func (k *Policy) releaseEarly(i int) {
	if g := &k.placed[i]; g.held && !k.life.Halting {
		g.held = false
		k.jobEnded()
	}
}

func (k *Policy) Idle() bool { return k.state == policy.Stable }

func (k *Policy) Saved() model.Saved {
	s := model.Saved{PerGroup: k.pair() != nil}
	for i := range k.placed {
		if k.placed[i].held && k.placed[i].pinned {
			s.Pinned = append(s.Pinned, k.cfg.Groups[i].Key)
		}
		if k.placed[i].away && !k.placed[i].held && k.pair() == nil {
			s.Away = append(s.Away, k.cfg.Groups[i].Key)
		}
		switch key := k.cfg.Groups[i].Key; {
		case !k.placed[i].held:
		case k.groups.Here[i].State != model.GroupStopped:
			s.Groups = append(s.Groups, key)
		case k.life.InMaintenance(): // else it was stopped by hand
			s.Idle = append(s.Idle, key)
		}
	}
	return s
}

func (k *Policy) Next() time.Time {
	var t model.Earliest
	t.Add(k.evalAt)
	t.Add(k.reportAt)
	if k.state == policy.Starting {
		t.Add(k.startsAt)
	}
	return t.At
}

func (k *Policy) Describe() policy.Summary {
	s := policy.Summary{Phase: k.state.String(), Stable: k.state == policy.Stable, Holds: map[string]model.Class{k.cfg.Node: k.class()}, Owners: map[int]string{}}
	for _, p := range k.roster.Others {
		if p.Claims.Known {
			s.Holds[p.Name] = p.Claims.Holds
		}
		for i := range k.placed {
			if p.Alive() && k.has(p, i) && s.Owners[i] == "" {
				s.Owners[i] = p.Name
			}
		}
	}
	return s
}

// typeMove asks the owner of the groups in hbd_groups to hand them to the sender.
const typeMove = "hbd_move"
