package cluster

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/internal/arbiter"
	"example.org/classicha.git/heartbeatd/message"
)

// This file claims, grants and releases groups under per-group failover.

func (k *many) timers() {
	n := k.n
	if k.state == resStarting {
		k.maybeStable()
	}
	if n.due(k.reportAt) {
		k.reportJobs()
	}
	if !n.due(k.evalAt) {
		return
	}
	k.evalAt = n.now.Add(manyEval)
	if k.state == resStarting {
		k.evalAt = n.now.Add(manyRetry)
	}
	if k.state != resStable {
		return
	}
	k.retryFences()
	k.expire()
	k.askUnknown()
	for _, p := range k.n.others {
		if p.alive() {
			k.settle(p, false) // its word may have come while scripts ran here
		}
	}
	var want []int
	asked := k.asked()
	for i := range k.groups {
		g := &k.groups[i]
		switch {
		case g.heldAtRest() && n.here[i].interrupted:
			k.completeInterrupted(i)
		case g.heldAtRest():
			k.considerFailback(i)
		case g.claim != 0 || !k.unowned(i, nil, asked) || n.now.Before(g.retryAt) || k.awaits(i):
		default:
			if to := k.reserved(i); to != nil {
				if to == n.self {
					want = append(want, i)
				}
			} else if k.retryAsLastResort(i); k.first(i) == n.self {
				want = append(want, i)
			}
		}
	}
	if len(want) > 0 && k.n.quorum.mayStart() {
		k.claim(want)
	}
}

// maybeStable: a starting node waits for the word of every living one.
func (k *many) maybeStable() {
	if !k.n.due(k.startsAt) {
		for _, p := range k.n.others {
			if p.stays() && !p.res.known {
				return
			}
		}
	}
	k.state = resStable
	k.n.log(Info, "local resource transition completed.")
	k.n.log(Info, "Initial resource acquisition complete (%s)", "all nodes reported")
	k.n.initial = true
	k.soon()
}

// retryFences: the node that was to reset a dead one died itself.
func (k *many) retryFences() {
	if k.pair() != nil {
		return
	}
	for _, p := range k.n.others {
		if !p.State().Unfenced() || k.n.returns(p) && !k.n.mutated(shootWhoReturns) {
			continue
		}
		if p.wasFenced() {
			k.n.inherit(p)
		} else if d := k.n.failoverEvidence(p).Decide(); d.Verdict == arbiter.FenceFirst {
			k.n.applyFailover(p, d)
		}
	}
}

func (k *many) expire() {
	dead := 2 * k.n.cfg.Deadtime
	for i := range k.groups {
		g := &k.groups[i]
		if g.claim != 0 && k.n.now.Sub(g.claimAt) > dead {
			k.n.complain("claims without answer", "claim "+k.names[i], Warn,
				"group %s is not started: not all live nodes have agreed to the start", k.n.cfg.Groups[i].Label())
			k.dropClaim(g)
		}
		if g.offered != nil && k.n.now.Sub(g.offerAt) > offerTimeout {
			g.offered = nil
		}
	}
}

// askUnknown asks living nodes that have not told what they hold: their report was lost
// in a partition, or they never noticed that there was one.
func (k *many) askUnknown() {
	if k.n.now.Before(k.askAt) {
		return // every report that comes in leads here
	}
	for _, p := range k.n.others {
		if p.active() && p.reportIsMissing() {
			k.askAt = k.n.now.Add(askEvery)
			k.report("partition")
			return
		}
	}
}

func (k *many) dropClaim(g *manyGroup) {
	g.claim, g.waiting = 0, nil
	g.retryAt = k.n.now.Add(manyRetry + time.Duration(k.n.dice.Intn(200))*time.Millisecond)
	if k.evalAt.After(g.retryAt) {
		k.evalAt = g.retryAt
	}
}

// claim asks every living node of ours for the groups.
func (k *many) claim(want []int) {
	k.claimID++
	asked := k.asked()
	for _, i := range want {
		g := &k.groups[i]
		g.claim, g.claimAt, g.waiting = k.claimID, k.n.now, map[*peer]bool{}
		g.sent.claimed = true // The claim says that. A report could overtake it, and it would then be refused.
		for _, p := range asked[1:] {
			g.waiting[p] = true
		}
	}
	if len(asked) > 1 {
		id := k.claimID
		m := message.New("t", "hbd_claim", "claim", hex(id), "hbd_asked", names(asked),
			"hbd_groups", k.list(func(i int) bool { return k.groups[i].claim == id }))
		if orphans := k.list(func(i int) bool {
			g := &k.groups[i]
			return g.claim == id && g.last != nil && g.last.runsNothing() && k.lacker(i) != nil
		}); orphans != "" {
			m.Set("hbd_orphans", orphans)
		}
		k.n.send(m)
	}
	k.won()
}

// answersNoMore: p has left, or is dead and gone. With no_quorum a claim that waited for it is made again: those who have
// granted it may be no majority, and p may have been the only one that knew the owner.
func (k *many) answersNoMore(p *peer) {
	for i := range k.groups {
		g := &k.groups[i]
		if g.waiting[p] && k.n.votes() {
			k.dropClaim(g)
		}
		delete(g.waiting, p)
	}
	k.won()
}

// won starts the groups that everybody granted.
func (k *many) won() {
	var got []int
	asked := k.asked()
	for i := range k.groups {
		g := &k.groups[i]
		if g.claim != 0 && len(g.waiting) == 0 {
			g.claim, g.waiting = 0, nil
			if k.state == resStable && k.unowned(i, nil, asked) {
				k.had(k.n.self, i)
				g.held, g.took, g.lost, g.away, g.offered = true, g.lost, false, false, nil
				g.pinned = k.pair() != nil && k.gaveUp(k.pair(), i)
				got = append(got, i)
			}
		}
	}
	if k.pair() != nil && len(got) > 0 {
		k.n.inBatches(got, func(groups []int) { k.acquire(groups...) })
		return
	}
	for _, i := range got {
		k.acquire(i)
	}
}

func (k *many) acquire(groups ...int) {
	taking := false
	for _, i := range groups {
		k.groups[i].busy, taking = true, taking || k.groups[i].took
	}
	k.n.jobs.gate.start(groups, taking, func(failed []int) {
		for _, i := range groups {
			k.groups[i].busy = false
		}
		for _, i := range failed {
			k.n.log(Error, "group %s could not be started on %s", k.n.cfg.Groups[i].Label(), k.n.cfg.Node)
			if !k.n.here[i].state.runs() { // a start that could not be undone keeps the claim
				k.groups[i].held, k.groups[i].took = false, false
			}
		}
		if k.state != resShutdown {
			k.jobEnded()
		}
	})
}

// release stops groups; they stay ours on the wire until the scripts have ended.
func (k *many) release(groups []int, to *peer) {
	k.n.inBatches(groups, func(groups []int) { k.releaseTogether(groups, to) })
}

func (k *many) releaseTogether(groups []int, to *peer) {
	for _, i := range groups {
		k.groups[i].busy = true
	}
	k.n.queueJob(Release, groups, false, func(stuck []int) {
		for _, i := range groups {
			g := &k.groups[i]
			g.busy, g.held, g.took = false, false, false
			if to != nil {
				g.offered, g.offerAt = to, k.n.now
			}
		}
		for _, i := range stuck {
			k.groups[i].held, k.groups[i].offered = true, nil
			k.n.log(Crit, "group %s could not be stopped: it stays with %s", k.n.cfg.Groups[i].Label(), k.n.cfg.Node)
		}
		if k.state != resShutdown {
			k.jobEnded()
		}
	})
}

func (k *many) considerFailback(i int) {
	if !k.atRest(i) || !k.failsBack(i) {
		return
	}
	home := k.n.otherNode(k.n.cfg.Groups[i].Home)
	if home == nil || !k.eligible(home, i, false) || !k.n.mayReturn(home, []int{i}) {
		return
	}
	k.n.log(Info, "group %s fails back to %s", k.n.cfg.Groups[i].Label(), home.name)
	k.release([]int{i}, home)
}

func (k *many) message(p *peer, t string, m *message.Message) bool {
	switch t {
	case "hbd_claim":
		if p != k.n.self {
			k.judge(p, m)
		}
		return true
	case "hbd_grant":
		if p != k.n.self {
			k.granted(p, m)
		}
		return true
	case typeMove:
		if wanted := k.parse(m.Get("hbd_groups")); p.Proved() {
			k.handTo(p, func(i int) bool { return wanted[i] })
		}
		return true
	case "ip-request", "ip-request-resp":
		return true
	}
	return false
}

// judge answers a claim.
func (k *many) judge(p *peer, m *message.Message) {
	wanted := k.parse(m.Get("hbd_groups"))
	if !p.Proved() || !k.n.newestReport(p, m) {
		wanted = nil // it has gone on since; and an older report would say nothing about a claim
	}
	yes := make([]bool, len(k.groups))
	asked := k.peersOf(m.Get("hbd_asked"))
	for i, w := range wanted {
		if !w || k.state == resInit || k.n.beingFenced(p) || !k.unowned(i, p, asked) {
			continue
		}
		g := &k.groups[i]
		if to := k.reserved(i); to != nil && to != p {
			continue
		}
		if g.claim != 0 {
			if k.rank(k.n.self, i) < k.rank(p, i) && k.reserved(i) != p {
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
		if _, known := k.index[name]; !known && wanted != nil && !slices.ContainsFunc(k.n.others, func(o *peer) bool { return !o.runsNothing() && !slices.Contains(asked, o) }) {
			granted += " " + name
		}
	}
	k.n.send(message.New("t", "hbd_grant", "dest", p.name, "claim", m.Get("claim"), "hbd_yes", granted))
}

func (k *many) granted(p *peer, m *message.Message) {
	id, err := strconv.ParseUint(m.Get("claim"), 16, 64)
	if err != nil || id == 0 {
		return
	}
	yes := k.parse(m.Get("hbd_yes"))
	for i := range k.groups {
		g := &k.groups[i]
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

// ask: hb_standby here. The groups go to whoever is next.
func (k *many) ask(p *peer, m *message.Message) {
	class, ok := ParseClass(m.Get("rsc_hold"))
	if p == k.n.self && ok && m.Get("info") == "me" {
		k.standBy(class.String(), func(i int) bool { return class&k.n.classAt(p, i) != 0 })
	}
}

// takeoverRequest: hb_takeover on p. Whoever has the groups hands them to it; p itself
// forgets what kept it from running them.
func (k *many) takeoverRequest(p *peer, m *message.Message) {
	if class, ok := ParseClass(m.Get("rsc_hold")); ok {
		k.handTo(p, func(i int) bool { return class&k.n.classAt(p, i) != 0 })
	}
}

// handTo releases the chosen groups for p, which has asked for them.
func (k *many) handTo(p *peer, chosen func(i int) bool) {
	if !k.acceptsSwitchover() || p.inMaintenance() || k.n.refusesTarget(p) {
		return
	}
	var give []int
	for i := range k.groups {
		g := &k.groups[i]
		if !chosen(i) || k.keepsUnknown(i) {
			continue
		}
		if p == k.n.self {
			g.away = false
			if k.n.here[i].state == GroupFailed {
				k.n.here[i].moves(GroupStopped)
			}
		} else if g.held && !k.n.allowed(p, i) {
			k.n.log(Warn, "group %s stays on this node: haext.cf does not allow it to run on %s", k.n.cfg.Groups[i].Label(), p.name)
		} else if g.heldAtRest() && p.active() && !k.stays(i) {
			g.away = true
			give = append(give, i)
		}
	}
	if p == k.n.self {
		k.soon()
	} else if len(give) > 0 {
		if k.pair() != nil { // As with classic. hb_timeline takes the cause of the switchover from this line.
			k.n.log(Info, "%s wants to go standby [%s]", k.n.cfg.Node, strings.ReplaceAll(k.n.cfg.groupLabels(give), ", ", ","))
		}
		k.release(give, p)
	}
}

// stays: group i cannot move since a dead node that is not reset had to do with it.
func (k *many) stays(i int) bool {
	if !k.frozen(i) {
		return false
	}
	k.n.log(Warn, "group %s stays on this node: a dead node that may claim it has not been fenced yet, so no other node could start it", k.n.cfg.Groups[i].Label())
	return true
}

func (k *many) stop() {
	k.state = resShutdown
	for i := range k.groups {
		k.groups[i].claim, k.groups[i].waiting, k.groups[i].offered = 0, nil, nil
	}
	k.report("shutdown")
	var stuck []int
	pending := 0
	release := func(groups []int) *job {
		pending++
		return k.n.queueJob(Release, groups, false, func(failed []int) {
			stuck = append(stuck, failed...)
			if pending--; pending == 0 {
				k.stopped(stuck)
			} else if len(groups) == 1 && len(failed) == 0 {
				k.releaseEarly(groups[0])
			}
		})
	}
	k.n.inBatches(k.n.allGroups(), func(groups []int) { release(groups) })
	if pending == 0 || k.n.leftovers != nil { // These belong to no group, and must have stopped too.
		release(nil).alone = true
	}
}

func (k *many) stopped(stuck []int) {
	for i := range k.groups {
		k.groups[i].held = false
	}
	k.reportAt = time.Time{}
	k.n.released(stuck)
}

// releaseEarly lets a peer start group i while this node is still stopping other groups for its shutdown.
func (k *many) releaseEarly(i int) {
	if g := &k.groups[i]; g.held && !k.n.shutdown.halt {
		g.held = false
		k.jobEnded()
	}
}

// jobEnded reports the result of a job. While others run, one report serves all that end within reportDelay.
func (k *many) jobEnded() {
	switch {
	case !k.n.independent() || k.n.jobs.idle():
		k.reportJobs()
	case k.reportAt.IsZero():
		k.reportAt = k.n.now.Add(reportDelay)
	}
}

func (k *many) reportJobs() {
	k.report("") // It also has the new states of the groups.
	k.soon()
}

func (k *many) idle() bool { return k.state == resStable }

func (k *many) saved() Saved {
	s := Saved{PerGroup: k.pair() != nil}
	for i := range k.groups {
		if k.groups[i].held && k.groups[i].pinned {
			s.Pinned = append(s.Pinned, k.n.cfg.Groups[i].Key)
		}
		if k.groups[i].away && !k.groups[i].held && k.pair() == nil {
			s.Away = append(s.Away, k.n.cfg.Groups[i].Key)
		}
		switch key := k.n.cfg.Groups[i].Key; {
		case !k.groups[i].held:
		case k.n.here[i].state != GroupStopped:
			s.Groups = append(s.Groups, key)
		case k.n.handsOff(): // else it was stopped by hand
			s.Idle = append(s.Idle, key)
		}
	}
	return s
}

func (k *many) next() time.Time {
	var t earliest
	t.add(k.evalAt)
	t.add(k.reportAt)
	if k.state == resStarting {
		t.add(k.startsAt)
	}
	return t.at
}

func (k *many) view(v *View) {
	v.ResState, v.Holds, v.Stable = k.state.String(), k.class().String(), k.state == resStable
	for i := range v.Nodes {
		nv := &v.Nodes[i]
		if p := k.n.byName[nv.Name]; p == k.n.self {
			nv.Holds, nv.Stable = v.Holds, v.Stable
		} else if p != nil && p.res.known {
			nv.Holds = p.res.holds.String()
		}
	}
	for i := range v.Groups {
		for _, p := range k.n.others {
			if p.alive() && k.has(p, i) && v.Groups[i].Owner == "" {
				v.Groups[i].Owner, v.Groups[i].State = p.name, "running"
			}
		}
	}
}
