package probe

import (
	"context"
	"path"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/node/resource"
)

// recoveryIdle is how long a recovery whose workers sleep still excuses a failed check.
const recoveryIdle = 15 * time.Second

// allowForRecovery corrects the result of a check if the service is in crash recovery.
func (p *Prober) allowForRecovery(ctx context.Context, q Question, r Result) Result {
	var sample resource.RecoverySample
	var limit time.Duration
	if r.Answer != monitor.Good && !judgesRecovery(q, r) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), systemdLag)
		defer cancel()
		sample, limit = p.runner.Recovery(ctx, q.Resource)
	}
	return p.history(q.Turn).judgeRecovery(time.Now(), r, sample, limit)
}

// judgesRecovery reports whether the result already allows for a recovery. Only hb_service can tell which instance recovers,
// and whether it is a read-only standby, whose recovery never ends.
func judgesRecovery(q Question, r Result) bool {
	row := services.Find(q.Resource.Word)
	if row == nil || !row.Instances {
		return false
	}
	if q.Check.Kind == monitor.Status { // Its only warning is about a stopped instance.
		return r.Answer == monitor.Degraded
	}
	return r.Answer != monitor.Late && path.Base(q.Check.Target) == path.Base(services.Helper)
}

// judgeRecovery answers NotReady for a recovery that makes progress, because a restart would begin it again. It makes a
// failure of one that has made none for limit, although a check such as pg_isready only warns.
func (h *history) judgeRecovery(now time.Time, r Result, s resource.RecoverySample, limit time.Duration) Result {
	h.recoveryMu.Lock()
	defer h.recoveryMu.Unlock()
	if r.Answer == monitor.Good {
		h.recovery = resource.RecoveryWatch{}
	}
	switch failed := r.Answer == monitor.Bad || r.Answer == monitor.Late; {
	case !h.recovery.Add(now, s):
	case limit > 0 && h.recovery.Stalled(limit):
		r.Answer, r.Reason = monitor.Bad, "the crash recovery has made no progress for "+limit.String()
	case r.Answer == monitor.Degraded, failed && (s.Busy || !h.recovery.Stalled(recoveryIdle)):
		r.Answer, r.Reason = monitor.NotReady, line("crash recovery is in progress: "+r.Reason)
	}
	return r
}
