package daemon

import (
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/ctl"
	"example.org/classicha.git/heartbeatd/resource"
)

// pauseGroups carries out no_quorum_pause. The groups stay paused until d.resume is closed.
func (d *Daemon) pauseGroups(groups []int) {
	ordered := make(chan struct{})
	d.resume = ordered
	options := resource.GroupOptions{Env: append(modeEnv(d.conf, d.ownStatus()), ctl.JobEnv+"="+d.jobMark())}
	d.spawn(func() {
		var result cluster.GroupsPaused
		var resumes []func() error
		for _, i := range groups {
			d.addresses.end(i)
			d.announcer.Remove(addresses(d.groups[i])...)
			resume, err := d.runner.PauseGroup(d.ctx, d.groups[i], options)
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
			g := d.groups[groups[n]]
			if err := resume(); err != nil {
				d.log.Errorf("group %s was not resumed completely: %v", g.Key(), err)
			}
			d.announcer.Keep(addresses(g)...)
			d.watchGroup(groups[n], g)
		}
		d.addresses.again(groups) // The core may still take an address for lost.
		d.post(cluster.GroupsResumed{})
	})
}
