package daemon

import (
	"fmt"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/resource"
)

// longestJob is how long a whole job may run before it counts as hung, even if none of its scripts does.
const longestJob = time.Hour

// maxHungName keeps the text of a trouble within its size limit.
const maxHungName = 80

// callsHang reports the script calls that hang now.
func (d *Daemon) callsHang(calls []resource.HungCall) {
	report := cluster.HostTroubles{Source: "hung calls"}
	for _, c := range calls {
		why := fmt.Sprintf("has not succeeded in %v; check the script and its log", c.Limit)
		if c.Group != 0 {
			why = fmt.Sprintf("cannot be killed (process group %d); repair its storage or reboot the node", c.Group)
		}
		report.List = append(report.List, d.hungTrouble(c.Name, why))
	}
	d.post(report)
}

func (d *Daemon) hungTrouble(name, why string) cluster.Trouble {
	name = fmt.Sprintf("%.*s", maxHungName, name)
	return cluster.Trouble{Kind: "operation_hung", Subject: name, Critical: true, Text: fmt.Sprintf("%s hangs on %s: it %s", name, d.conf.HA.Node, why)}
}

// watchJob reports a job that does not end. The job calls the returned function when it has ended.
func (d *Daemon) watchJob(id uint64) (ended func()) {
	source := fmt.Sprint("hung job ", id)
	ext := extOf(d.conf)
	limit := max(longestJob, ext.StartTimeout+ext.StopTimeout)
	reported := make(chan struct{})
	t := time.AfterFunc(limit, func() {
		why := fmt.Sprintf("has run for more than %v; check the log", limit)
		d.post(cluster.HostTroubles{Source: source, List: []cluster.Trouble{d.hungTrouble("starting or stopping groups", why)}})
		close(reported)
	})
	return func() {
		if !t.Stop() {
			<-reported
			d.post(cluster.HostTroubles{Source: source})
		}
	}
}
