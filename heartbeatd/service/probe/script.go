package probe

import (
	"context"
	"syscall"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/node/resource"
)

// lsbNotRunning is the exit code of the status of a service that is stopped.
const lsbNotRunning = 3

// status asks the script of a resource, or systemd.
func (p *Prober) status(ctx context.Context, q Question) Result {
	how, err := p.runner.Question(ctx, q.Resource)
	switch {
	case err != nil:
		return says(monitor.Mute, "%v", err)
	case how.Unit != "":
		return p.unit(ctx, how.Unit, q.Timeout/2)
	}
	o, err := p.run(ctx, q, how)
	if err != nil {
		return unstarted(how.Path, err)
	}
	r, ok := judgeOCF(o, p.history(q.Turn).noise)
	if !ok {
		r = judgeStatus(q, o)
		r.stopped = r.Answer == monitor.Bad && (o.exit == lsbNotRunning || resource.Judge(o.stdout, 0) == resource.Stopped)
	}
	return p.blame(p.history(q.Turn), o, notReady(o, r))
}

// judgeStatus reads the answer of a script in the style of Heartbeat or LSB.
func judgeStatus(q Question, o outcome) Result {
	exit, out, reason := o.exit, o.stdout, o.reason()
	switch word := resource.Judge(out, exit); {
	case word == resource.Runs:
		return Result{}
	case exit > 128 && exit < 160 && out == "":
		return bad("%s status was ended by signal %d (%v)", q.Resource.Script, exit-128, syscall.Signal(exit-128))
	case word == resource.Nothing && reason == "":
		return says(monitor.Mute, "%s status printed nothing, exit code %d", q.Resource.Script, exit)
	case word == resource.Nothing:
		return says(monitor.Mute, "%s status reports neither running nor stopped: %s", q.Resource.Script, reason)
	case reason == "":
		return bad("%s status: exit code %d", q.Resource.Script, exit)
	}
	return bad("%s", reason)
}

// unstarted is the answer of a check that could not be started. That is never the fault of the service.
func unstarted(path string, err error) Result {
	return unknown("cannot start %s: %v", path, plain(err))
}
