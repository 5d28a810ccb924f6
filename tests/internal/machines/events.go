package machines

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// PowerCut follows the name of a machine in the event that cuts its power.
const PowerCut = "loses power"

// Growth is how many bytes an event adds to a disk.
const Growth = 128 << 20

// events are the things that can happen to the hardware. A page names them after the word "after".
//
// The BMC of a node that loses power still answers, as it does when it has a power supply of its own.
// Fencing then turns the node on again.
var events = map[string]func(*Machine) error{
	"NODE " + PowerCut:                            (*Machine).PowerOff,
	"NODE is powered on":                          (*Machine).PowerOn,
	"the BMC of NODE fails":                       func(m *Machine) error { return m.ConnectBMC(false) },
	"the BMC of NODE is repaired":                 func(m *Machine) error { return m.ConnectBMC(true) },
	"the client cable of NODE is pulled":          func(m *Machine) error { return m.PullCable(ClientNet, true) },
	"the client cable of NODE is plugged in":      func(m *Machine) error { return m.PullCable(ClientNet, false) },
	"the replication cable of NODE is pulled":     func(m *Machine) error { return m.PullCable(ReplicationNet, true) },
	"the replication cable of NODE is plugged in": func(m *Machine) error { return m.PullCable(ReplicationNet, false) },
	"the management cable of NODE is pulled":      func(m *Machine) error { return m.PullCable(ManagementNet, true) },
	"the management cable of NODE is plugged in":  func(m *Machine) error { return m.PullCable(ManagementNet, false) },
	"the disk of NODE fails":                      func(m *Machine) error { return m.SetDisk(DiskFails) },
	"the disk of NODE hangs":                      func(m *Machine) error { return m.SetDisk(DiskHangs) },
	"the disk of NODE is slow":                    func(m *Machine) error { return m.SetDisk(DiskSlow) },
	"the disk of NODE works":                      func(m *Machine) error { return m.SetDisk(DiskWorks) },
	"the disk of NODE is replaced":                (*Machine).ReplaceDisk,
	"the disk of NODE grows":                      func(m *Machine) error { return m.GrowDisk("sdb", Growth) },
	"the spare disks of NODE grow":                func(m *Machine) error { return errors.Join(m.GrowDisk("sdc", Growth), m.GrowDisk("sdd", Growth)) },
	"NODE is replaced":                            (*Machine).Replace,
	"NODE is replaced by a newer model":           (*Machine).modernize,
	"NODE becomes serv-c":                         (*Machine).rename,
	"NODE is paused":                              func(m *Machine) error { return m.Pause(true) },
	"NODE is resumed":                             func(m *Machine) error { return m.Pause(false) },
	"NODE is fenced":                              (*Machine).fence,
	"the watchdog of NODE expires":                func(m *Machine) error { return m.Reset(Watchdog) },
	"NODE has an emergency reset":                 func(m *Machine) error { return m.Reset(Emergency) },
}

// EventList returns the events, one on each indented line.
func EventList() string {
	return "    " + strings.Join(slices.Sorted(maps.Keys(events)), "\n    ")
}

// Event causes one event of EventList, or several that are joined by "and".
func (s *Site) Event(text string) error {
	var steps []func() error
	for phrase := range strings.SplitSeq(text, " and ") {
		i := slices.IndexFunc(s.machines, func(m *Machine) bool { return events[m.generalize(phrase)] != nil })
		if i < 0 {
			return fmt.Errorf("unknown event %q; with serv-a or serv-b for NODE, the events are:\n%s", phrase, EventList())
		}
		m := s.machines[i]
		steps = append(steps, func() error { return events[m.generalize(phrase)](m) })
	}
	s.t.Log("event:", text)
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// generalize replaces the node's name in a phrase by NODE.
func (m *Machine) generalize(phrase string) string {
	return strings.Replace(phrase, m.Name(), "NODE", 1)
}
