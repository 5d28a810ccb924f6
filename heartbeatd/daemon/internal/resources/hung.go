package resources

import (
	"fmt"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/node/resource"
)

// longestJob is how long a whole job may run before it counts as hung, even if none of its scripts does.
const longestJob = time.Hour

// maxHungName keeps the text of a trouble within its size limit.
const maxHungName = 80

// HungCalls returns the report about the script calls that hang on a node.
func HungCalls(node string, calls []resource.HungCall) cluster.HostTroubles {
	report := cluster.HostTroubles{Source: "hung calls"}
	for _, c := range calls {
		why := fmt.Sprintf("has not succeeded in %v; check the script and its log", c.Limit)
		if c.Group != 0 {
			why = fmt.Sprintf("cannot be killed (process group %d); repair its storage or reboot the node", c.Group)
		}
		report.List = append(report.List, hungTrouble(node, c.Name, why))
	}
	return report
}

func hungTrouble(node, name, why string) problem.Trouble {
	name = fmt.Sprintf("%.*s", maxHungName, name)
	return problem.Trouble{Kind: "operation_hung", Subject: name, Critical: true, Text: fmt.Sprintf("%s hangs on %s: it %s", name, node, why)}
}

// watchJob reports a job that does not end. The job calls the returned function when it has ended.
func (m *Manager) watchJob(id uint64) (ended func()) {
	source := fmt.Sprint("hung job ", id)
	ext := m.Conf.Ext
	limit := max(longestJob, ext.StartTimeout+ext.StopTimeout)
	reported := make(chan struct{})
	t := time.AfterFunc(limit, func() {
		why := fmt.Sprintf("has run for more than %v; check the log", limit)
		m.Loop.Post(cluster.HostTroubles{Source: source, List: []problem.Trouble{hungTrouble(m.Conf.HA.Node, "starting or stopping groups", why)}})
		close(reported)
	})
	return func() {
		if !t.Stop() {
			<-reported
			m.Loop.Post(cluster.HostTroubles{Source: source})
		}
	}
}
