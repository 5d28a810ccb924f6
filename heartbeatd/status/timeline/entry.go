package timeline

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"
)

// RecordName is the file of the record, in the directory of the daemon's state.
const RecordName = "hb_record"

// Entry is a line of the record that the daemon keeps, as hb_timeline(8) describes it. The first four members are those of
// "logformat json", so that one parser reads both.
type Entry struct {
	Time   time.Time `json:"time"`
	Host   string    `json:"host"`
	Entity string    `json:"entity"`
	Text   string    `json:"text"`
	Decision
}

// Decision is what the record has of a line, and a log has not.
type Decision struct {
	Number int    `json:"number,omitempty"` // of a cause; each node counts for itself
	Before *Scene `json:"before,omitempty"` // of a cause; nil at the start of the daemon
	Why    bool   `json:"why,omitempty"`    // the rules said this between a cause and the first script
}

// Scene is the cluster as a node saw it.
type Scene struct {
	Groups      []Placed  `json:"groups,omitempty"`
	Dead        []string  `json:"dead,omitempty"`    // nodes, also those that were never heard
	Stopped     []string  `json:"stopped,omitempty"` // nodes that said goodbye
	Maintenance []string  `json:"maintenance,omitempty"`
	Cut         []string  `json:"cut,omitempty"` // links on which a living node was not heard
	NoWitness   bool      `json:"no_witness,omitempty"`
	Files       time.Time `json:"files,omitzero"` // the last change of the configuration in use
}

// Placed is a group, by the first two words of its line, and who had it last; "" is nobody.
type Placed struct {
	Home  string `json:"home"`
	Key   string `json:"key"`
	Name  string `json:"name,omitempty"`
	Owner string `json:"owner"`
	Gone  bool   `json:"gone,omitempty"` // it ran there no more
}

// Facts are the scene in words.
func (s *Scene) Facts() (facts []string) {
	for _, g := range s.Groups {
		switch name := cmp.Or(g.Name, g.Key); {
		case g.Owner == "":
			facts = append(facts, name+" ran nowhere")
		case g.Gone:
			facts = append(facts, name+" had last run on "+g.Owner+" and was stopped")
		default:
			facts = append(facts, name+" was on "+g.Owner)
		}
	}
	list := func(what string, names []string) {
		if len(names) > 0 {
			facts = append(facts, what+": "+strings.Join(names, ", "))
		}
	}
	list("no heartbeat", s.Dead)
	list("stopped", s.Stopped)
	list("in maintenance", s.Maintenance)
	list("cut", s.Cut)
	if s.NoWitness {
		facts = append(facts, "the witness did not answer")
	}
	return facts
}

// Part is what a line means to a story.
type Part uint8

// The parts.
const (
	Idle   Part = iota // nothing
	Cause              // an episode may begin with it
	Script             // a resource is started or stopped
	Detail             // the end of a script, a note, or a moment by which clocks are compared
)

// PartOf lets the daemon keep just the lines that Episodes and Align read.
func PartOf(text string) Part {
	is := func(kinds ...*regexp.Regexp) bool {
		return slices.ContainsFunc(kinds, func(k *regexp.Regexp) bool { return k.MatchString(text) })
	}
	switch {
	case is(dead, standby, goodbye, stopping, failed, starting, back, reload, byHand):
		return Cause
	case is(running):
		return Script
	case is(ended, heard, notable, recovering, recovered, ownStatus, peerStatus, switchover, peerStops, maintenanceOn, maintenanceOff, backedUp, backOnPeer), text == ownStop:
		return Detail
	}
	return Idle
}
