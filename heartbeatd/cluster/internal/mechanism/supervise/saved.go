package supervise

import (
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/model"
)

// ordinal numbers the monitors of one resource from 1.
func (s *Supervisor) ordinal(i int) (count int) {
	for _, o := range s.groups[s.Monitors[i].Group].monitors {
		if o <= i && s.Monitors[o].Resource == s.Monitors[i].Resource {
			count++
		}
	}
	return count
}

// Save returns what the next daemon has to know.
func (s *Supervisor) Save() (list []model.SavedService) {
	for i := range s.services {
		m, g := &s.services[i], s.Monitors[i].Group
		name, key := s.names(i)
		saved := model.SavedService{Group: key, Resource: name, Memory: m.Memory(), Reason: m.Reason, Marked: s.groups[g].marked}
		if s.InPart(g) {
			saved.Stopped = s.Groups[g].Resources[s.groups[g].halted]
		}
		if m.failing {
			saved.Failing = s.ordinal(i)
		}
		if count, _ := m.Failures(s.cluster.Now()); count > 0 || m.failing || saved.Marked || saved.Stopped != "" {
			list = append(list, saved)
		}
	}
	return list
}

// Resume takes over what Save has returned, for the resources that are still in haresources.
func (s *Supervisor) Resume(list []model.SavedService) {
	for _, saved := range list {
		for i := range s.services {
			if name, key := s.names(i); name == saved.Resource && key == saved.Group {
				s.resume(i, saved)
			}
		}
	}
}

func (s *Supervisor) resume(i int, saved model.SavedService) {
	m, g := &s.services[i], s.Monitors[i].Group
	m.Remember(saved.Memory)
	m.Reason = saved.Reason
	if saved.Failing == s.ordinal(i) { // A reload repairs nothing, so the service counts as failed until a check passes.
		m.failing = true
	}
	h := &s.groups[g]
	if saved.Marked && !h.marked {
		h.marked, h.chance = true, chance{marks: 1, round: 1, cause: noCause}
	}
	if saved.Marked && len(saved.Memory.Failures) > 0 {
		h.chance.cause = i
	}
	if at := slices.Index(s.Groups[g].Resources, saved.Stopped); at >= 0 {
		h.halted = min(h.halted, at)
	}
}
