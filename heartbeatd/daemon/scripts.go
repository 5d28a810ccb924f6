package daemon

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/ctl"
	"example.org/classicha.git/heartbeatd/daemon/internal/addresses"
	"example.org/classicha.git/heartbeatd/message"
	"example.org/classicha.git/heartbeatd/resource"
	"example.org/classicha.git/internal/hlog"
)

// run works through a job in a goroutine.
func (d *Daemon) run(a cluster.Run) {
	a.Groups = slices.Clone(a.Groups)
	d.scripts.Expect(a)
	stopped := d.ledger.Begin(a)
	if a.Kind != cluster.Restore {
		d.saveRunning()
	}
	for i, w := range d.watched {
		if slices.Contains(a.Groups, w.Group) {
			w.killAfter.Store(int64(a.KillAfter[i]))
		}
	}
	env := append(modeEnv(d.conf, d.ownStatus()), ctl.JobEnv+"="+d.jobMark(a.Job))
	checks, listed := d.droppedChecks(a.Groups), d.runningSaved
	prepare, clients := d.planPreparation(a, stopped), d.clientHolder(a, stopped)
	awaitFeed := d.watchdog.EndDrill()
	d.spawn(func() {
		defer d.watchJob(a.Job)()
		if listed != nil {
			<-listed
		}
		awaitFeed()
		d.abortDrill()
		awaitChecks(checks)
		prepare()
		d.post(d.scripts.Do(d.ctx, a, env, stopped, clients))
		if a.Kind == cluster.Acquire {
			d.mirrors.LookClosely() // The short stop time applies only once the core knows of the promotion.
		}
	})
}

const (
	// maxWaitingRC bounds what a peer can make us remember while a job runs.
	maxWaitingRC = 256
	// firstAnswers is how long after a job nothing else is started: clients have waited for the
	// services, which shall have the processors for a moment.
	firstAnswers = 100 * time.Millisecond
)

// releaseRC hands rc.d jobs to the runner, which queues them. While a job runs they
// wait here: no script of an administrator shall delay a takeover.
func (d *Daemon) releaseRC() {
	if d.ledger.Busy() || len(d.waitingRC) == 0 || d.runner == nil || time.Since(d.jobEndedAt) < firstAnswers {
		return
	}
	env := modeEnv(d.conf, d.ownStatus())
	for _, a := range d.waitingRC {
		d.runner.RunRC(a.Type, stringFields(a.Msg), env...)
	}
	clear(d.waitingRC)
	d.waitingRC = d.waitingRC[:0]
}

// stringFields are the fields that scripts get as HA_<name>.
func stringFields(m *message.Message) [][2]string {
	var out [][2]string
	for _, f := range m.Fields {
		if f.Kind == message.String {
			out = append(out, [2]string{f.Name, string(f.Value)})
		}
	}
	return out
}

// ownStatus is our status as scripts know it: what was published last, which is the
// past by 50 ms at most.
func (d *Daemon) ownStatus() string {
	if v := d.view.Load(); v != nil {
		return v.Status
	}
	return cluster.StatusUp.String()
}

// announce repeats the announcements of the groups that run here.
func (d *Daemon) announce(groups []int) {
	var ips []netip.Addr
	for _, i := range groups {
		ips = append(ips, addresses.Of(d.groups[i])...)
	}
	if len(ips) == 0 {
		return
	}
	d.log.Log(hlog.Info, fmt.Sprintf("announcing %d address(es) of this node again", len(ips)))
	d.spawn(func() { d.announcer.Add(ips...) })
}

// prepareUnits has systemd leave the services of all groups to us, and says what of its
// settings is against that.
func (d *Daemon) prepareUnits(groups []resource.Group) {
	d.runner.Order(d.ctx, groups...)
	for _, g := range groups {
		for _, p := range d.runner.UnitProblems(d.ctx, g) {
			d.log.Warnf("%s: %s; %s", g.Resources[p.Resource].Word, p.Text, p.Remedy)
		}
	}
}
