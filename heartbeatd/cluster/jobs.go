package cluster

import (
	"cmp"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/groups"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/lifecycle"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/plan"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file starts the queued jobs and handles their results. Package failedops keeps failed starts and stops visible.

// startJob begins the jobs whose turn has come. A job without groups ends at once.
func (n *Node) startJob() {
	if n.life.Exiting {
		return
	}
	defer n.gate.LogReasons()
	if n.groups.Jobs.Idle() || n.groups.Independent() {
		n.gate.StartDeferred()
	}
	for !n.life.Exiting {
		j := n.groups.NextJob(n.gate.HoldsBack)
		if j == nil {
			return
		}
		if n.life.Phase == lifecycle.Lingering && j.Kind == model.Release {
			// The end has stopped what it could, and said so. The rest is not free for being asked for again.
			j.Done(slices.DeleteFunc(slices.Clone(j.Groups), func(g int) bool { return !n.groups.Here[g].State.Runs() }))
			n.drainLoop()
			continue
		}
		j.TakeTurn()
		switch {
		case n.life.JobsSuspended():
			n.groups.Skip(j)
		case len(j.Groups) == 0 && (j.Kind != model.Adapt || j.Admit != nil):
			j.Done(nil)
		default:
			n.runJob(j)
			continue
		}
		n.drainLoop()
	}
}

func (n *Node) runJob(j *groups.Job) {
	n.groups.Begin(j)
	if !n.cfg.Mutated(mutation.WatchWhatMoves) && !n.cfg.Mutated(mutation.RestartUnasked) {
		n.services.JobBegins(j.Groups)
	}
	n.strays.JobBegins(j.Groups)
	if p := n.roster.Partner(); p != nil && j.Kind == model.Acquire {
		n.votes.Of(p).StartedAfter(p.LastReceived())
	}
	run := Run{Job: j.ID, Kind: j.Kind, Groups: j.Groups, Taking: j.Failover, Direct: j.Direct, From: j.From, Only: j.Only,
		Kill: n.services.Killable(j.Groups), Start: j.Start, Absent: n.groups.AbsentIn(j.Groups)}
	if j.Kind == model.Acquire {
		run.More = j.Failover && n.groups.Independent() && slices.ContainsFunc(n.groups.Jobs.Queue, func(q *groups.Job) bool { return q.Failover })
		run.Keep = n.recovery.MayRunInPart(j.Groups)
	}
	run.KillAfter = n.recovery.KillTimes(j, run.Kill, n.services.HasFailedMount)
	run.KillJobs = n.services.BesideFailed(j.Groups)
	n.do(run)
}

func (n *Node) jobDone(ev JobDone) {
	j := n.groups.Jobs.WithID(ev.Job)
	if j == nil {
		return
	}
	n.groups.End(j, ev.Exit)
	defer n.noteStarts(j, ev)
	if j.Kind == model.Restore { // whatever came of it, the group runs
		n.addresses.Restored(j.Groups[0], len(ev.Failed) == 0, ev.Reason)
		return
	}
	if j.Kind == model.Restart { // and so it does after this one
		n.services.Restarted(j.Monitor, j.From, len(ev.Failed) == 0, ev.Reason)
		return
	}
	if n.cfg.Mutated(mutation.StuckIsReleased) && j.Kind == model.Release {
		ev.Failed = nil
	}
	for _, g := range j.Groups {
		n.groups.Here[g].JobEnded(j.Kind)
		if j.Kind != model.Adapt {
			n.services.Completed(g)
		}
	}
	for _, g := range ev.Failed {
		if g < 0 || g >= len(n.groups.Here) {
			continue
		}
		if counts := n.groups.Failed(g, j.Kind, ev.Reason); counts {
			n.services.StartFailed(g)
		}
	}
	for _, g := range ev.Stuck {
		n.groups.Here[g].StopFailed(ev.Reason)
	}
	for _, p := range ev.Parts {
		n.services.StartedInPart(p.Group, p.From, ev.Reason)
	}
	n.noteStops(j, ev)
	n.groups.NoteAbsent(j, ev.Absent, ev.Exit, ev.Reason)
	j.Done(ev.Failed)
}

// initHere takes over the groups that run already.
func (n *Node) initHere(saved model.Saved) {
	for i, g := range n.cfg.Groups {
		var line plan.LineState
		if saved.Lines != nil {
			line = saved.Lines[i]
		}
		if line.Parked {
			n.groups.Here[i].Park()
		} else if line.Stopped {
			n.groups.StoppedByHand([]int{i})
		}
		if !saved.Runs(i, g.Key) || n.cfg.NoResources {
			continue
		}
		n.groups.Here[i].RecallRunning(slices.Clone(line.Absent))
		for _, s := range saved.Stuck {
			if s.Group == g.Key {
				n.groups.Here[i].RecallFailedStop(groups.Failure{At: s.Time, Reason: s.Reason})
			}
		}
	}
}

// savedStuck is what initHere has to be told of failed stops.
func (n *Node) savedStuck() (list []model.SavedStuck) {
	if n.cfg.Mutated(mutation.ForgetStuck) {
		return nil
	}
	for _, g := range n.groups.InState(model.GroupStuck) {
		list = append(list, model.SavedStuck{Group: n.cfg.Groups[g].Key, Time: n.groups.Here[g].Failed.At, Reason: n.groups.Here[g].Reason})
	}
	return list
}

// initInterrupted marks the groups of Saved.Interrupted. A failed stop is the more specific state, and stays.
func (n *Node) initInterrupted(saved model.Saved) {
	for g, group := range n.cfg.Groups {
		if h := &n.groups.Here[g]; h.State == model.GroupRunning && slices.Contains(saved.Interrupted, group.Key) {
			h.RecallInterrupted()
		}
	}
}

// noteStarts records the results of the starts in a job that has ended.
func (n *Node) noteStarts(j *groups.Job, ev JobDone) {
	for _, g := range j.Groups {
		switch inPart := n.services.InPart(g); {
		case j.Kind == model.Acquire && (slices.Contains(ev.Failed, g) || inPart):
			n.failedOps.StartFailed(n.clock.Now, g, ev.Reason)
			n.groups.Here[g].NotePrecondition(n.recovery.PreconditionOf(g, ev.Faulty))
		case j.Kind == model.Acquire, n.groups.Here[g].State == model.GroupRunning && !inPart:
			n.groups.Here[g].NotePrecondition(groups.PreconditionMet)
			n.failedOps.Started(g)
		}
	}
}

// noteStops records the results of the stops in a job that has ended.
func (n *Node) noteStops(j *groups.Job, ev JobDone) {
	failed := ev.Stuck
	if j.Kind == model.Release {
		failed = ev.Failed
		for _, g := range j.Groups {
			n.failedOps.Stopped(g)
		}
	}
	for _, g := range failed {
		if g < 0 || g >= len(n.groups.Here) {
			continue
		}
		n.failedOps.StopFailed(n.clock.Now, g, ev.Reason)
		if n.life.Stopping() { // alertTimers looks for no changes on a node that is stopping.
			n.alerts.RaiseFailure(n.alertSnapshot(), g)
		}
	}
}

// fencingEndsStops handles the message by which any node, also this one, reports the result of a fencing.
func (n *Node) fencingEndsStops(m *message.Message) {
	if node := slices.Index(n.cfg.Nodes, m.Get("node")); node >= 0 && m.Get("result") == "OK" {
		n.failedOps.ClearPeer(node)
	}
}

func (n *Node) viewFailedStops(v *View) {
	failures, troubles := n.failedOps.Stops()
	v.Failures = append(v.Failures, failures...)
	for _, t := range troubles {
		v.addTrouble(t)
	}
}

// failures is what failed, of a view that has the groups and the checks.
func (n *Node) failures(v *View) []model.FailureView {
	list := []model.FailureView{}
	for i, g := range v.Groups {
		nodes, op := g.FailedOn, "start"
		switch {
		case g.State == model.GroupStuck.String():
			nodes, op = []string{g.Owner}, "stop"
		case g.State == model.GroupFailed.String() && len(nodes) == 0:
			nodes = []string{cmp.Or(g.Owner, n.cfg.Node)}
		}
		for _, name := range nodes {
			f := model.FailureView{Node: name, Group: g.Key, Op: op}
			if name == n.cfg.Node {
				f.Time, f.Reason = n.groups.Here[i].Failed.At, n.groups.Here[i].Failed.Reason
			}
			list = append(list, f)
		}
	}
	for _, c := range v.Checks {
		if c.FailCount > 0 || c.Failing() {
			list = append(list, model.FailureView{Time: c.Failed, Node: c.Node, Group: c.Group, Resource: c.Resource, Op: "monitor", Reason: c.Reason})
		}
	}
	return list
}
