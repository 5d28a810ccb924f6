package daemon

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/ctl"
	"example.org/classicha.git/heartbeatd/daemon/internal/addresses"
	"example.org/classicha.git/heartbeatd/resource"
	"example.org/classicha.git/heartbeatd/resource/addrscript"
)

// pauseGroups carries out no_quorum_pause. The groups stay paused until d.resume is closed.
func (d *Daemon) pauseGroups(a cluster.PauseGroups) {
	groups := a.Groups
	ordered := make(chan struct{})
	d.resume = ordered
	options := resource.GroupOptions{Held: true, Env: append(modeEnv(d.conf, d.ownStatus()), ctl.JobEnv+"="+d.jobMark(0))}
	d.spawn(func() {
		var result cluster.GroupsPaused
		var resumes []func() error
		for _, i := range groups {
			d.addresses.End(i)
			d.announcer.Remove(addresses.Of(d.groups[i])...)
			g, _ := d.scripts.Present(i, a.Absent)
			resume, err := d.runner.PauseGroup(d.ctx, g, options)
			if resumes = append(resumes, resume); err != nil {
				result.Problem = err.Error()
				break
			}
		}
		d.post(result)
		select {
		case <-ordered:
		case <-d.ctx.Done():
			return
		}
		for n, resume := range resumes {
			g, _ := d.scripts.Present(groups[n], a.Absent)
			if err := resume(); err != nil {
				d.log.Errorf("group %s was not resumed completely: %v", g.Key(), err)
			}
			d.announcer.Keep(addresses.Of(g)...)
			d.addresses.Begin(groups[n], g)
		}
		d.addresses.Again(groups) // The core may still take an address for lost.
		d.post(cluster.GroupsResumed{})
	})
}

// removalLimit is how long the removal of the virtual IPs may delay a reset.
const removalLimit = 100 * time.Millisecond

// dropVirtualIPs precedes a reset, which can take seconds. A virtual machine that resumes after a failover would answer
// clients for that long.
func (d *Daemon) dropVirtualIPs() {
	done := make(chan struct{})
	d.spawn(func() {
		defer close(done)
		var agent addrscript.Agent // The runner's agent may be busy.
		for _, g := range d.groups {
			for _, r := range g.Resources {
				if v := r.Spec().VIP; v.IP.IsValid() {
					_, _ = agent.Remove(v.IP, v.Interface) // The reset removes what is left.
				}
			}
		}
	})
	select {
	case <-done:
	case <-time.After(removalLimit):
	}
}
