package supervise

import (
	"fmt"
	"slices"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/mirror"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

// This file handles a group whose DRBD device is lost or hangs.

// MirrorsChanged takes the new state of the mirrors.
func (s *Supervisor) MirrorsChanged(mirrors mirror.List) {
	now := s.cluster.Now()
	for i := range s.groups {
		g, own := &s.groups[i], mirrors.Of(s.Layout, func(o int) bool { return o == i })
		wasLost := g.device.Lost()
		g.pause.Update(now, own)
		g.device.Update(now, own)
		if !s.cluster.MayRun(i) {
			g.device.Reopened()
		}
		if g.device.Lost() == "" || wasLost != "" {
			continue
		}
		// This state may be older than the group's last start, so a check has to confirm it. The daemon reads the state
		// again before it reports a failed check.
		for _, m := range g.monitors {
			s.services[m].Soon(now)
		}
	}
}

// lostDevice returns the index of the resource of group g whose device is lost.
func (s *Supervisor) lostDevice(g int) (index int, lost bool) {
	return s.promoter(g, s.groups[g].device.Lost())
}

// promoter returns the index of the resource of group g that promotes the named DRBD resource.
func (s *Supervisor) promoter(g int, name string) (index int, found bool) {
	if name == "" {
		return 0, false
	}
	index = slices.IndexFunc(s.Groups[g].Resources, func(word string) bool { return catalog.DescribeWord(word).Promotes(name) })
	return index, index >= 0
}

// HasFailedMount reports whether a file system of group g has failed its monitor.
func (s *Supervisor) HasFailedMount(g int) bool {
	return slices.ContainsFunc(s.groups[g].monitors, func(i int) bool {
		return s.services[i].failing && catalog.DescribeWord(s.Groups[g].Resources[s.Monitors[i].Resource]).Kind == catalog.Mount
	})
}

// failByLostDevice makes a single failed check of monitor i a failure if a device that it depends on is lost, and reports
// whether it did. Neither the grace time nor more checks would bring the device back.
func (s *Supervisor) failByLostDevice(i int) bool {
	at := &s.Monitors[i]
	from, lost := s.lostDevice(at.Group)
	if !lost || from > at.Resource || s.services[i].State == monitor.Failed || s.leftStopped(i) {
		return false
	}
	device, cause := &s.groups[at.Group].device, "is no longer Primary"
	if device.LacksData() {
		cause = "has no usable disk"
	}
	s.failed(i, from, "mirror "+device.Lost()+" "+cause+", so its device is lost")
	return true
}

// retriesEarly reports whether the failed service of monitor i skips its retry delay, because its mirror needs a demotion
// or has data again.
func (s *Supervisor) retriesEarly(i int) bool {
	return !s.services[i].RetryAt().IsZero() && s.groups[s.Monitors[i].Group].device.NeedsRestart()
}

// leaveHungDevice resets the machine if that is the only way to fail group g over: nothing can be stopped or unmounted
// on a device that hangs.
func (s *Supervisor) leaveHungDevice(g int) {
	device, now := &s.groups[g].device, s.cluster.Now()
	if !s.cluster.MayRun(g) || s.cluster.Maintenance() {
		device.Idle(now)
	}
	m, hung := device.Hung(now)
	failsOver := func(i int) bool { return s.services[i].Action == monitor.Failover }
	if !hung || !slices.ContainsFunc(s.groups[g].monitors, failsOver) || !s.cluster.PeerCanReplace() {
		return
	}
	cause := "drbdd has not resumed it"
	if m.Suspended == model.SuspendedStalled {
		cause = "no request completes"
	}
	s.out.Emergency(fmt.Sprintf("group %s must fail over and cannot be stopped: mirror %s hangs because %s, and the peer has a current copy", s.Groups[g].Label(), m.Name, cause))
}
