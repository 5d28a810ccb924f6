package selfstop

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/groups"
	"example.org/classicha.git/heartbeatd/cluster/model"
)

// Pause is the state of no_quorum_pause. A pause occupies the job queue from PauseGroups to GroupsResumed, so that no monitor,
// restart or switchover touches the groups meanwhile.
type Pause struct {
	Stage       arbiter.Pause
	Job         *groups.Job
	Reason      string
	failedAt    time.Time // The last pause failed at this time.
	connectedAt time.Time // A mirror has been connected since this time.
	takeoverBy  time.Time // A peer that was running and has won the vote is Primary by this time.
}

// CanPause reports whether only a job could prevent a pause.
func (sg *Guard) CanPause() bool {
	if !sg.cfg.PauseWithoutQuorum || sg.Pause.failedAt.After(sg.votes.LastConfirmed()) {
		return false
	}
	mirrors := sg.storage.Mirrors.Of(sg.cfg.Layout, sg.groups.MayRun)
	return len(mirrors) > 0 && !slices.ContainsFunc(mirrors, acceptsWrites)
}

func (sg *Guard) pausable() arbiter.Pausable {
	switch {
	case !sg.CanPause():
		return arbiter.NotPausable
	case len(sg.groups.Jobs.Running) > 0 || slices.ContainsFunc(sg.groups.Here, func(h groups.Group) bool { return h.State.Runs() && h.State != model.GroupRunning }):
		return arbiter.PausableAfterJob
	}
	return arbiter.PausableNow
}

// blocksPeer returns arbiter.Stop.Blocking. A mirror that connects late is probably that of a booting peer, whose daemon
// starts after its DRBD.
func (sg *Guard) blocksPeer() bool {
	wait := sg.cfg.Deadtime
	if sg.Pause.connectedAt.After(sg.Pause.takeoverBy) {
		wait = max(wait, sg.cfg.Initdead)
	}
	return !sg.Pause.connectedAt.IsZero() && sg.clock.Due(sg.Pause.connectedAt.Add(wait))
}

// acceptsWrites reports whether a process outside the paused groups could still change the mirror.
func acceptsWrites(m model.MirrorView) bool {
	return !m.AwaitsFencing() && (m.Connected() || !arbiter.NoCopy(m.Disk))
}

func (sg *Guard) beginPause(why arbiter.Reason) {
	sg.log.Critf("%s", why.About(sg.roster.Others[0].Name))
	reason := why.On(sg.cfg.Node).About(sg.roster.Others[0].Name)
	running := sg.groups.Running()
	sg.Pause = Pause{Stage: arbiter.Pausing, Reason: reason, Job: &groups.Job{Kind: model.Restore, Groups: running, Alone: true}}
	sg.Pause.takeoverBy = sg.votes.StopLimit().Add(sg.cfg.Deadtime)
	sg.Pause.NoteMirrors(sg.clock.Now, sg.storage.MirrorConnected())
	sg.groups.Jobs.Begin(sg.Pause.Job)
	sg.services.JobBegins(running)
	sg.out.PauseGroups(running)
}

func (sg *Guard) GroupsPaused(problem string) {
	switch {
	case sg.Pause.Stage != arbiter.Pausing:
	case problem == "":
		sg.Pause.Stage = arbiter.Paused
		sg.out.FeedWatchdog() // The watchdog could expire before the next heartbeat.
	default:
		sg.Pause.failedAt = sg.clock.Now
		sg.endPause("the groups cannot be paused: " + problem)
	}
}

func (sg *Guard) endPause(reason string) {
	sg.log.Warnf("%s", reason)
	sg.Pause.Stage = arbiter.NotPaused
	sg.out.ResumeGroups()
}

func (sg *Guard) GroupsResumed() {
	if sg.Pause.Stage == arbiter.NotPaused {
		sg.groups.Jobs.End(sg.Pause.Job)
	}
}

// NoteMirrors records since when a mirror has been connected.
func (p *Pause) NoteMirrors(now time.Time, connected bool) {
	if !connected {
		p.connectedAt = time.Time{}
	} else if p.connectedAt.IsZero() {
		p.connectedAt = now
	}
}
