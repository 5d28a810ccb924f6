package cluster

import "slices"

// jobs runs the scripts of groups. The jobs of one group run in the order in which they were requested, so that a
// release never overtakes the start that it has to undo. schedule.go decides which jobs run side by side.
type jobs struct {
	gate    startGate
	queue   []*job
	running []*job
	counts  map[int]int // For each group, this is the number of its queued and running jobs.
	lastID  uint64
	exit    int // of the script that failed in the job that ended last
}

type job struct {
	id      uint64
	kind    JobKind
	groups  []int
	taking  bool
	direct  bool
	waited  bool // for the quorum
	from    int  // Restart: the first resource, and the monitor that wants it
	monitor int
	done    func(failed []int)
	still   func() bool              // nil, or asked when its turn comes: false drops the groups
	admit   func(groups []int) []int // nil, or called when its turn comes: it returns the groups whose scripts may run
	empty   []int                    // Release: groups that do not run; their scripts are called all the same
	delays  []int                    // Later jobs of these groups wait for this one too.
	alone   bool                     // No other job runs beside this one.
	start   []int                    // Adapt: these resources of the group are started.
}

func (j *jobs) idle() bool { return len(j.running) == 0 && len(j.queue) == 0 }

// releasing: something is being stopped, or will be.
func (j *jobs) releasing() bool { return len(j.letting()) > 0 }

// letting is the groups that are being stopped, or will be.
func (j *jobs) letting() (groups []int) {
	for _, q := range slices.Concat(j.running, j.queue) {
		if q.kind == Release {
			groups = append(groups, q.groups...)
		}
	}
	return groups
}

// forget lets starts that have not begun leave out groups that belong to another node by now.
func (j *jobs) forget(groups []int) {
	j.gate.cancel(groups)
	for _, q := range j.queue {
		if q.kind == Acquire {
			j.count(q, -1)
			q.groups = slices.DeleteFunc(slices.Clone(q.groups), func(g int) bool { return slices.Contains(groups, g) })
			j.count(q, 1)
		}
	}
}

func (n *Node) groupChanged(ev GroupChanged) {
	if ev.Group >= 0 && ev.Group < len(n.here) && len(n.jobs.running) > 0 {
		n.here[ev.Group].moves(ev.State)
	}
}

// queueJob asks for a job; done is called in the Step in which it ended.
func (n *Node) queueJob(kind JobKind, groups []int, taking bool, done func(failed []int)) *job {
	switch {
	case kind == Release:
		n.jobs.gate.cancel(groups)
	case n.withdrawn != "":
		groups = nil // A withdrawn machine does not restart, restore or adapt anything either.
	}
	n.jobs.lastID++
	j := &job{id: n.jobs.lastID, kind: kind, groups: groups, taking: taking, done: done}
	if kind == Release {
		j.admit = n.spareRepairs
	}
	n.jobs.queue = append(n.jobs.queue, j)
	n.jobs.count(j, 1)
	return j
}

// startJob begins the jobs whose turn has come. A job without groups ends at once.
func (n *Node) startJob() {
	if n.stopping {
		return
	}
	defer n.jobs.gate.logReasons()
	if n.jobs.idle() || n.independent() {
		n.jobs.gate.startDeferred()
	}
	for !n.stopping {
		j := n.nextJob()
		if j == nil {
			return
		}
		if n.shutdown.phase == lingering && j.kind == Release {
			// The end has stopped what it could, and said so. The rest is not free for being asked for again.
			j.done(slices.DeleteFunc(slices.Clone(j.groups), func(g int) bool { return !n.here[g].state.runs() }))
			n.drainLoop()
			continue
		}
		if j.still != nil && !j.still() {
			j.groups = nil
		}
		if j.admit != nil {
			j.groups = j.admit(j.groups)
		}
		switch {
		case n.jobsSuspended():
			n.notNow(j)
		case len(j.groups) == 0 && (j.kind != Adapt || j.admit != nil):
			j.done(nil)
		default:
			n.runJob(j)
			continue
		}
		n.drainLoop()
	}
}

func (n *Node) runJob(j *job) {
	n.jobs.begin(j)
	s := GroupStarting
	if j.kind == Release {
		s = GroupStopping
	}
	for _, g := range j.groups {
		n.here[g].parked = false
		if j.kind == Release && !n.here[g].state.runs() && !n.mutated(stopCounts) {
			j.empty = append(j.empty, g)
		}
		if j.kind == Release || n.here[g].state != GroupRunning {
			n.here[g].moves(s)
		}
	}
	if !n.mutated(watchWhatMoves) && !n.mutated(restartUnasked) {
		n.services.JobBegins(j.groups)
	}
	n.strays.JobBegins(j.groups)
	if p := n.partner(); p != nil && j.kind == Acquire {
		p.vote.overlap.startedAfter = p.LastReceived()
	}
	run := Run{Job: j.id, Kind: j.kind, Groups: j.groups, Taking: j.taking, Direct: j.direct, From: j.from,
		Kill: n.services.Killable(j.groups), Start: j.start, Absent: n.absentIn(j.groups)}
	if j.kind == Acquire {
		run.More = j.taking && n.independent() && slices.ContainsFunc(n.jobs.queue, func(q *job) bool { return q.taking })
		run.Keep = n.keepable(j.groups)
	}
	run.KillAfter = n.killTimes(run)
	n.do(run)
}

func (n *Node) jobDone(ev JobDone) {
	j := n.jobs.withID(ev.Job)
	if j == nil {
		return
	}
	n.jobs.end(j)
	n.jobs.exit = ev.Exit
	defer n.noteStarts(j, ev)
	if j.kind == Restore { // whatever came of it, the group runs
		n.addresses.Restored(j.groups[0], len(ev.Failed) == 0, ev.Reason)
		return
	}
	if j.kind == Restart { // and so it does after this one
		n.services.Restarted(j.monitor, j.from, len(ev.Failed) == 0, ev.Reason)
		return
	}
	if n.mutated(stuckIsReleased) && j.kind == Release {
		ev.Failed = nil
	}
	good, bad := GroupRunning, GroupFailed
	switch j.kind {
	case Release:
		good, bad = GroupStopped, GroupStuck
	case Adapt:
		bad = GroupRunning // what ran before goes on
	}
	for _, g := range j.groups {
		n.here[g].become(good, "")
		if j.kind != Adapt {
			n.here[g].interrupted = false
			n.services.Completed(g)
		}
	}
	for _, g := range ev.Failed {
		if g >= 0 && g < len(n.here) {
			n.here[g].become(bad, ev.Reason)
			n.here[g].failed = failure{n.now, ev.Reason}
			if bad == GroupFailed && !n.shutdown.halt { // A cancelled promotion must not count against this node.
				n.services.StartFailed(g)
				n.here[g].retry.failed(n.now)
			}
		}
	}
	for _, g := range ev.Stuck {
		n.here[g].become(GroupStuck, ev.Reason)
	}
	for _, p := range ev.Parts {
		n.services.StartedInPart(p.Group, p.From, ev.Reason)
	}
	n.noteStops(j, ev)
	n.noteAbsent(j, ev)
	j.done(ev.Failed)
}

// runningGroups lists the groups that run here, to be announced again.
func (n *Node) runningGroups() []int { return n.groupsIn(GroupRunning) }

// jobsSuspended reports whether maintenance mode forbids running resource scripts. A daemon that is stopping is exempt,
// because it must stop its groups if a peer would take them over.
func (n *Node) jobsSuspended() bool { return n.handsOff() && n.shutdown.phase == running }
