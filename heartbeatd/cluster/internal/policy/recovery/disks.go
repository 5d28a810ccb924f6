package recovery

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/policy/fitness"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/groups"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// ReleaseStale releases a group that this node has got before it knew of its stale copy, or while the peer was down.
func (rr *Rules) ReleaseStale() {
	for _, g := range rr.groups.Deferred() {
		if resource := rr.storage.LeftToPeer(g); resource != "" && rr.roster.Other().Available() && rr.policy.MayGiveUp(g) {
			rr.log.Infof("group %s is left to %s, because this node cannot promote its copy of %s", rr.cfg.Groups[g].Label(), rr.roster.Other().Name, resource)
			rr.policy.GiveUp(g)
			return // The policy has to see its own request first.
		}
	}
}

// StopSuperseded stops a group whose clients were at the peer during a partition, if the peer no longer runs it. The start
// that follows is deferred, so the group waits for that peer, for DRBD or for the operator.
func (rr *Rules) StopSuperseded() {
	for _, g := range rr.groups.Running() {
		together := rr.policy.Together(g)
		if own, peers := rr.storage.Clients(together...); own >= peers || !rr.Watched(g) || slices.ContainsFunc(together, rr.storage.PeerUsesAlone) {
			continue
		}
		rr.log.Critf("group %s is stopped, because only the copy of %s has what its clients have written", rr.cfg.Groups[g].Label(), rr.roster.Other().Name)
		rr.storage.GiveWay(together...)
		rr.groups.Enqueue(model.Release, together, false, func([]int) {
			rr.policy.StopEnded()
			rr.gate.Start(together, false, rr.policy.StartEnded)
		})
	}
}

// Evacuate moves groups away from a node whose disks have failed. It needs track_copies: without that, a node cannot know what
// its peer has, and a classic configuration expects no such switchover. It needs no deadline, because each heartbeat of either
// node leads here.
func (rr *Rules) Evacuate() {
	rr.selfstop.ExpireGiveWay()
	for g := range rr.groups.Here {
		rr.recallStandby(g)
		state := &rr.groups.Here[g].Evacuation
		e, resource := rr.storageEvidence(g)
		if e.DiskHangs || e.Recovering {
			rr.storage.Copies.TestDisk(rr.clock.Now)
		}
		d, wait := e.Decide()
		if d.Reason != state.Reason {
			state.ReasonChanged(rr.clock.Now, d.Reason)
		}
		if state.Retry.Failures > 0 && rr.storage.MirrorsWith(g).InSync() {
			state.Retry.Reset()
		}
		if d.Verdict == arbiter.Stay || rr.clock.Now.Sub(state.Since) < wait || rr.roster.PeerLate() && !e.CableFlaps {
			continue
		}
		why := d.Reason.AboutMirror(rr.roster.Other().Name, resource)
		if d.Verdict == arbiter.GiveWay {
			rr.selfstop.GiveWay(why)
		} else if !rr.clock.Now.Before(state.Retry.At) {
			rr.evacuateGroup(g, why)
			return // The policy has to see its own request first.
		}
	}
}

func (rr *Rules) evacuateGroup(g int, why string) {
	rr.log.Warnf("group %s fails over to %s: %s", rr.cfg.Groups[g].Label(), rr.roster.Other().Name, why)
	for _, o := range rr.policy.Together(g) {
		rr.groups.Here[o].Evacuation.Retry.Failed(rr.clock.Now)
	}
	rr.policy.SuppressFailback(g) // Otherwise auto_failback would follow each readmission of an unreliable disk.
	rr.policy.SwitchOver(g, rr.roster.Other())
}

// KillTimes returns Run.KillAfter. No check runs during a stop, so a job that follows a failure of the storage must
// bound the stop of a service that has not failed yet. That service gets twice the time. A guest has its own shutdown timeout.
func (rr *Rules) KillTimes(j *groups.Job, failed []int, hasFailedMount func(g int) bool) map[int]time.Duration {
	times := map[int]time.Duration{}
	for i, m := range rr.cfg.Monitors {
		evacuates := j.Kind == model.Release && rr.clock.Now.Before(rr.groups.Here[m.Group].Evacuation.Retry.At)
		cannotSave := (evacuates || hasFailedMount(m.Group)) && slices.Contains(j.Groups, m.Group)
		if slices.Contains(failed, i) {
			times[i] = m.Kill
		} else if cannotSave && !catalog.DescribeWord(rr.cfg.Groups[m.Group].Resources[m.Resource]).Has(catalog.Guest) {
			times[i] = 2 * m.Kill
		}
	}
	return times
}

// storageEvidence also returns the name of the mirror that the evidence is about.
func (rr *Rules) storageEvidence(g int) (e arbiter.Storage, resource string) {
	p := rr.roster.Other()
	if !rr.groups.MayRun(g) || rr.life.InMaintenance() || rr.cfg.FailedStay {
		return e, ""
	}
	for _, m := range rr.storage.Mirrors {
		if m.Group != rr.cfg.Groups[g].Key {
			continue
		}
		blocksScripts := m.Slow != "" && m.WaitsFor == "" && m.Problem == "" && rr.groups.Jobs.Pending(g)
		if blocksScripts && !m.Primary {
			e.RoleHangs, resource = true, m.Name
		}
		if blocksScripts || m.DiskHangs() {
			e.DiskHangs, resource = true, m.Name
		}
		if m.Primary && arbiter.NoCopy(m.Disk) {
			e.NoCopy, resource = true, m.Name
			e.Disconnected = e.Disconnected || !m.Connected()
			e.Suspended = e.Suspended || m.Suspended != ""
			e.Unrecorded = e.Unrecorded || m.WaitsFor == arbiter.WaitsForRecord
		}
	}
	e.CableFlaps = rr.storage.CableFlaps(g)
	e.Recovering = rr.services.Failing(g) && rr.groups.Jobs.Pending(g)
	if e == (arbiter.Storage{}) || rr.clock.Now.Before(p.GraceUntil) { // After a pause of this machine, the evidence is old.
		return e, resource
	}
	e.Failing, e.Unwritable, e.PeerReplaces = rr.services.Failing(g), rr.storage.Copies.Unwritten(), rr.PeerCanReplace()
	_, movable := rr.SwitchTarget(g, func(int) bool { return p.Available() && rr.roster.Allowed(p, g) })
	e.PeerTakes = movable && rr.Watched(g) && rr.PeerHasData(g) && rr.storage.PeerReachesClients()
	e.PeerFit = e.PeerTakes && !e.Suspended && rr.groups.JobsAllow(g) && rr.policy.CanLeave(g) && rr.fitness.Of(p, rr.policy.Together(g)...).Grade == fitness.Fit
	return e, resource
}

func evictedPeer(m model.MirrorView) bool {
	return m.Primary && m.Evicted != "" && m.Disk == "UpToDate" && !m.Connected()
}

// recallStandby reconnects an evicted standby when the active node cannot serve. The drbdd of each node delays that connection,
// so each node gives its own hint, and repeats it after each deadtime. The usual rules then decide about the failover.
func (rr *Rules) recallStandby(g int) {
	p, state := rr.roster.Other(), &rr.groups.Here[g].Evacuation
	if rr.roster.Recent(state.RecalledAt) || rr.life.InMaintenance() || rr.cfg.FailedStay || !p.Available() || p.InMaintenance() {
		return
	}
	failsHere := rr.services.Failing(g) || rr.carriers.Lacks(rr.roster.Self.Index, g) || !rr.ipfail.Next().IsZero() && !rr.clientnet.ReachesAll()
	failsThere := rr.services.Results(p.Index).At(g) == model.CheckFailed || !rr.storage.Copies.PeerCanServe()
	failsThere = failsThere && rr.storage.Copies.PeerHasDisks() && rr.roster.MayRunOn(p, g) && rr.clientnet.ReachesAll()
	if !failsHere && !failsThere {
		return
	}
	for _, m := range rr.storage.MirrorsWith(g) {
		c := rr.storage.Copies.Find(m.Resource())
		if failsHere && evictedPeer(m) || failsThere && m.Slow != "" && !m.Connected() && c != nil && c.Record == arbiter.Stale {
			state.Recalled(rr.clock.Now)
			rr.out.RecallStandby(m.Resource())
		}
	}
}

// awaitsRecall reports whether the peer could start none of the running groups, because it is evicted.
func (rr *Rules) awaitsRecall() bool {
	groups := rr.groups.Running()
	return rr.storage.Copies != nil && len(groups) > 0 && !slices.ContainsFunc(groups, func(g int) bool {
		return !slices.ContainsFunc(rr.storage.Mirrors.Of(rr.cfg.Layout, func(o int) bool { return o == g }), evictedPeer)
	})
}
