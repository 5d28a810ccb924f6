package cluster

import (
	"slices"

	"example.org/classicha.git/heartbeatd/monitor"
)

// SavedService is what a run that restarts in place knows of a monitored service that has failed. A changed ha.cf must
// not make a service travel that is broken everywhere.
type SavedService struct {
	Group, Resource string // its key, and the word
	Memory          monitor.Memory
	Reason          string
	Marked          bool   // the group was given up here
	Stopped         string // the first resource of the group that a failed start has left stopped; "": none
	// Failing is set if a monitor has failed and has not passed since. It counts the monitors of the resource from 1.
	Failing int
}

// ordinal numbers the monitors of one resource from 1.
func (n *Node) ordinal(i int) (count int) {
	for _, m := range n.cfg.Monitors[:i+1] {
		if m.Group == n.cfg.Monitors[i].Group && m.Resource == n.cfg.Monitors[i].Resource {
			count++
		}
	}
	return count
}

func (n *Node) savedServices() (list []SavedService) {
	for i := range n.services.list {
		m, g := &n.services.list[i], n.cfg.Monitors[i].Group
		name, key := n.serviceName(i)
		s := SavedService{Group: key, Resource: name, Memory: m.Memory(), Reason: m.Reason, Marked: n.here[g].marked}
		if at, words := n.here[g].halted, n.cfg.Groups[g].Resources; at < len(words) {
			s.Stopped = words[at]
		}
		if m.ill {
			s.Failing = n.ordinal(i)
		}
		if c, _ := m.Failures(n.now); c > 0 || m.ill || s.Marked || s.Stopped != "" {
			list = append(list, s)
		}
	}
	return list
}

// rememberServices takes over what is still in haresources.
func (n *Node) rememberServices(list []SavedService) {
	for _, s := range list {
		for i := range n.services.list {
			name, key := n.serviceName(i)
			if name != s.Resource || key != s.Group {
				continue
			}
			g := n.cfg.Monitors[i].Group
			n.services.list[i].Remember(s.Memory)
			n.services.list[i].Reason = s.Reason
			if s.Failing == n.ordinal(i) { // A reload repairs nothing, so the service counts as failed until a check passes.
				n.services.list[i].ill = true
			}
			if s.Marked && !n.here[g].marked {
				n.here[g].marked, n.here[g].chance = true, chance{marks: 1, round: 1, cause: noCause}
			}
			if s.Marked && len(s.Memory.Failures) > 0 {
				n.here[g].chance.cause = i
			}
			if at := slices.Index(n.cfg.Groups[g].Resources, s.Stopped); at >= 0 {
				n.here[g].halted = min(n.here[g].halted, at)
			}
		}
	}
}
