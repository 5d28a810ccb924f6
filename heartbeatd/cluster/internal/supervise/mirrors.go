package supervise

import (
	"fmt"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/internal/mirror"
	"example.org/classicha.git/heartbeatd/internal/catalog"
	"example.org/classicha.git/heartbeatd/monitor"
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
	name := s.groups[g].device.Lost()
	if name == "" {
		return 0, false
	}
	index = slices.IndexFunc(s.Groups[g].Resources, func(word string) bool { return catalog.DescribeWord(word).Promotes(name) })
	return index, index >= 0
}

// failByLostDevice makes a single failed check of monitor i a failure if a device that it depends on is lost, and reports
// whether it did. Neither the grace time nor more checks would bring the device back.
func (s *Supervisor) failByLostDevice(i int) bool {
	at := &s.Monitors[i]
	from, lost := s.lostDevice(at.Group)
	if !lost || from > at.Resource || s.services[i].State == monitor.Failed || s.leftStopped(i) {
		return false
	}
	s.failed(i, from, "mirror "+s.groups[at.Group].device.Lost()+" is no longer Primary, so its device is lost")
	return true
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
	if m.Suspended == mirror.SuspendedStalled {
		cause = "no request completes"
	}
	s.out.Emergency(fmt.Sprintf("group %s must fail over and cannot be stopped: mirror %s hangs because %s, and the peer has a current copy", s.Groups[g].Key, m.Name, cause))
}
