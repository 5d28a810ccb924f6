package daemon

import (
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/daemon/internal/addresses"
	"example.org/classicha.git/heartbeatd/resource"
)

// restart is the job that stops some resources of a running group and starts them again.
func (d *Daemon) restart(a cluster.Run, groups []int, env []string, done *cluster.JobDone) {
	for _, i := range groups {
		g := d.groups[i]
		part := g
		part.Resources = g.Resources[a.From:]
		ips := addresses.Of(part)
		if len(ips) > 0 { // while they are away on purpose, nobody puts them back
			d.addresses.End(i)
			d.announcer.Remove(ips...)
		}
		res := d.runner.RestartGroup(d.ctx, g, a.From, resource.GroupOptions{Env: env})
		if !res.OK {
			kind := cluster.Acquire
			if res.StopFailed {
				kind = cluster.Release
			}
			done.Failed = append(done.Failed, i)
			done.Reason, done.Exit = failure(kind, res), res.Result.Exit
		}
		if len(ips) > 0 {
			d.announcer.Add(ips...)
			d.addresses.Begin(i, g)
			d.addresses.Again([]int{i})
		}
	}
}
