package install

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

const powerCut = "loses power"

// events are the things that can happen to the hardware. A page names them after the word "after".
//
// The BMC of a node that loses power still answers, as it does when it has a power supply of its own.
// Fencing then turns the node on again.
var events = map[string]func(*node) error{
	"NODE " + powerCut:                            (*node).powerOff,
	"NODE is powered on":                          (*node).powerOn,
	"the BMC of NODE fails":                       func(n *node) error { return n.connectBMC(false) },
	"the BMC of NODE is repaired":                 func(n *node) error { return n.connectBMC(true) },
	"the client cable of NODE is pulled":          func(n *node) error { return n.pullCable(clientNet, true) },
	"the client cable of NODE is plugged in":      func(n *node) error { return n.pullCable(clientNet, false) },
	"the replication cable of NODE is pulled":     func(n *node) error { return n.pullCable(mirrorNet, true) },
	"the replication cable of NODE is plugged in": func(n *node) error { return n.pullCable(mirrorNet, false) },
}

func eventList() string {
	return "    " + strings.Join(slices.Sorted(maps.Keys(events)), "\n    ")
}

var errClosed = errors.New("the machines are being removed")

// happen brings about one event, or several that are joined by "and".
func (f *fresh) happen(text string) error {
	f.closing.RLock()
	defer f.closing.RUnlock()
	if f.closed {
		return errClosed
	}
	var steps []func() error
	for phrase := range strings.SplitSeq(text, " and ") {
		i := slices.IndexFunc(f.machines, func(n *node) bool { return events[n.generalize(phrase)] != nil })
		if i < 0 {
			return fmt.Errorf("unknown event %q; with serv-a or serv-b for NODE, the events are:\n%s", phrase, eventList())
		}
		n := f.machines[i]
		steps = append(steps, func() error { return events[n.generalize(phrase)](n) })
	}
	f.t.Log("event:", text)
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// generalize replaces the node's name in a phrase by NODE.
func (n *node) generalize(phrase string) string { return strings.Replace(phrase, n.name, "NODE", 1) }
