package drbd

import (
	"fmt"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// waitTroubles names the disks and addresses of this node for which drbdd is waiting.
func waitTroubles(node string, running []control.Resource) (list []problem.Trouble) {
	all := drbddVolumes(control.Answer{Resources: running})
	for _, r := range running {
		for _, v := range r.View.Volumes {
			name := volume{resource: r.View.Name, number: v.Vol}.name(all)
			for _, w := range []struct{ kind, text string }{{"disk_missing", v.Delays.Missing}, {"cannot_listen", r.ListenProblem}} {
				if w.text != "" {
					list = append(list, problem.Trouble{Kind: w.kind, Subject: name, Text: fmt.Sprintf("mirror %s on %s: %s", name, node, w.text)})
				}
			}
		}
	}
	return list
}
