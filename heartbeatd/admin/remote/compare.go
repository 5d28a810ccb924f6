package remote

import (
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/samefiles"
)

// Difference is what has to change in a file of the other node so that it agrees with the one here.
type Difference struct {
	Name    string
	Missing bool // there
	Only    bool // there, and not here
	Exposed bool // it says the same there, but has secrets and a more open mode
	Changes []Change
}

// Change is a line that goes, or one that comes. Its secrets are redacted.
type Change struct {
	Comes bool
	Text  string
}

// Compare finds the files that do not say the same. Comments and blanks do not count, nor do the lines that For
// leaves to each node. Only an haext.cf that is not here is something to change: the other files there may be that
// node's own. agree is for the operator, and mentions such lines if they differ.
func Compare(here, there Set) (differ []Difference, agree []string) {
	for _, f := range here {
		o := there.Find(f.Name)
		if o == nil {
			differ = append(differ, Difference{Name: f.Name, Missing: true})
			continue
		}
		name, text := f.Name, f.For(*o)
		changes := samefiles.ChangesBeside(f.Name, string(o.Data), string(f.Data), f.ownSlots(*o))
		if len(samefiles.Changes(f.Name, string(text), string(f.Data))) > 0 {
			name += " (except for its " + strings.Join(f.ownSlots(*o), " and ") + " lines)"
		}
		switch {
		case len(changes) > 0:
			d := Difference{Name: f.Name}
			for _, c := range changes {
				d.Changes = append(d.Changes, Change(c))
			}
			differ = append(differ, d)
		case o.Mode&^f.Mode&0o044 != 0 && config.HasSecrets(f.Name, string(o.Data)):
			differ = append(differ, Difference{Name: f.Name, Exposed: true})
		default:
			agree = append(agree, name)
		}
	}
	for _, o := range there {
		if here.Find(o.Name) == nil {
			differ = append(differ, Difference{Name: o.Name, Only: true})
		}
	}
	return differ, agree
}

// unevenUcast returns a note if the nodes have ucast lines for different numbers of interfaces, as after a link was added
// on one node. The names of the interfaces may differ.
func unevenUcast(here, there []byte, us, host string) []Item {
	a, b := ucastInterfaces(here), ucastInterfaces(there)
	if len(a) == len(b) || len(a) == 0 || len(b) == 0 { // If one node has none, the lines are compared and copied.
		return nil
	}
	return []Item{{Path: config.HACfName, Text: fmt.Sprintf("has ucast lines for %s on %s, but for %s on %s; these lines are not copied, so edit them on each node",
		strings.Join(a, " and "), us, strings.Join(b, " and "), host)}}
}

func ucastInterfaces(data []byte) (list []string) {
	for _, line := range samefiles.SlotLines(config.HACfName, string(data), samefiles.Ucast) {
		if words := strings.Fields(line); len(words) > 1 {
			list = append(list, words[1])
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// For returns the text of a file for the node that has other. That node keeps the lines that describe it: its ucast lines,
// its fence devices if each node has only those for its peer, and lines with a device or an address of only one node.
func (f File) For(other File) []byte {
	return []byte(samefiles.WithSlots(f.Name, string(f.Data), string(other.Data), f.ownSlots(other)))
}

func (f File) ownSlots(other File) []string {
	a, b := string(f.Data), string(other.Data)
	return slices.DeleteFunc(samefiles.OwnSlots(f.Name, a, b), func(slot string) bool {
		return slot != samefiles.Ucast && slot != samefiles.Stonith &&
			samefiles.Portable(f.Name, a, slot, f.Devices, other.Devices) && samefiles.Portable(f.Name, b, slot, other.Devices, f.Devices)
	})
}
