package samefiles

import (
	"net/netip"
	"slices"
	"strings"

	"example.org/classicha.git/drbdd/config/drbddcf"
	"example.org/classicha.git/heartbeatd/config"
)

// This file knows the lines of the cluster's files that may differ between the nodes. A slot is the set of lines that
// belong together, such as all bcast lines. It is pure.

// These are the slots that callers treat in a special way.
const (
	Ucast   = "ucast"
	Stonith = "stonith_host"
)

// deviceSlots are those of ha.cf whose lines name a device of the node.
var deviceSlots = []string{Ucast, "bcast", "mcast", "mcast6", "serial", "watchdog"}

// slotOf returns "" for a line that all nodes must have.
func slotOf(name, line string) string {
	words := strings.Fields(line[:config.CommentStart(line)])
	if len(words) == 0 {
		return ""
	}
	switch key := strings.ToLower(words[0]); {
	case name == config.HACfName && key == "ucast6":
		return Ucast
	case name == config.HACfName && (key == Stonith || slices.Contains(deviceSlots, key)), name == config.ExtName && (key == "metrics" || key == "logformat"):
		return key
	case name == config.ExtName && key == "announce" && len(words) > 1:
		return key + " " + words[1]
	case name == config.ExtName && key == "group" && len(words) > 2:
		return key + " " + words[2]
	case name == drbddcf.Name && strings.HasPrefix(key, "tls-"):
		return "tls"
	case name == drbddcf.Name: // A schedule needs its store.
		return strings.Replace(drbddcf.Key(words), "snapshot-store", "snapshot", 1)
	}
	return ""
}

// SlotLines returns the statements of a slot.
func SlotLines(name, text, slot string) []string {
	return Statements(name, strings.Join(rawLines(name, text, slot), ""))
}

func rawLines(name, text, slot string) (lines []string) {
	for line := range strings.Lines(text) {
		if slotOf(name, line) == slot {
			lines = append(lines, strings.TrimRight(line, "\r\n")+"\n")
		}
	}
	return lines
}

// SameSlot reports whether two versions of a file have the same statements in a slot.
func SameSlot(name, a, b, slot string) bool {
	return slices.Equal(SlotLines(name, a, slot), SlotLines(name, b, slot))
}

// OwnSlots returns the slots in which the versions of two nodes differ, and are allowed to.
func OwnSlots(name, a, b string) (slots []string) {
	if a == b || name == config.HACfName && (a == "" || b == "") {
		return nil
	}
	for line := range strings.Lines(a + "\n" + b) {
		if slot := slotOf(name, line); slot != "" && !slices.Contains(slots, slot) {
			slots = append(slots, slot)
		}
	}
	return slices.DeleteFunc(slots, func(slot string) bool {
		switch ours, theirs := SlotLines(name, a, slot), SlotLines(name, b, slot); {
		case slices.Equal(ours, theirs):
			return true
		case slot == Stonith:
			return !fenceApart(a, b)
		case name == drbddcf.Name || slices.Contains([]string{"watchdog", "metrics", "logformat", "group"}, strings.Fields(slot)[0]):
			return false
		default: // Every node needs a link or an announcement that one node has.
			return len(ours) == 0 || len(theirs) == 0
		}
	})
}

// fenceApart reports whether two versions of ha.cf have fence devices for different nodes.
func fenceApart(a, b string) bool {
	ours, theirs := fencePairs(a), fencePairs(b)
	return len(ours) > 0 && len(theirs) > 0 && !slices.ContainsFunc(ours, func(p [2]string) bool { return slices.Contains(theirs, p) })
}

// fencePairs returns which node can fence which. The second is empty if only the device knows it.
func fencePairs(text string) (pairs [][2]string) {
	all, _ := config.ParseHA(config.HACfName, []byte(text), config.Env{})
	for _, node := range all.Nodes {
		ha, _ := config.ParseHA(config.HACfName, []byte(text), config.Env{Hostname: node})
		for _, s := range ha.Stonith {
			targets, _ := ha.Members().Targets(s.Device)
			for _, target := range targets {
				pairs = append(pairs, [2]string{node, target})
			}
			if s.Host != "*" {
				pairs = append(pairs, [2]string{node})
			}
		}
	}
	return pairs
}

// Portable reports whether the lines of a slot would work on another node. ours and theirs are the devices of the two nodes.
func Portable(name, text, slot string, ours, theirs []string) bool {
	return !slices.ContainsFunc(SlotLines(name, text, slot), func(line string) bool {
		words := strings.Fields(line)
		if slot == "metrics" { // Only one node can listen on an address.
			at, err := netip.ParseAddrPort(words[len(words)-1])
			return err == nil && !at.Addr().IsUnspecified() && !at.Addr().IsLoopback()
		}
		return slot == "tls" || slices.Contains(deviceSlots, slot) &&
			slices.ContainsFunc(words[1:], func(w string) bool { return slices.Contains(ours, w) && !slices.Contains(theirs, w) })
	})
}

// WithSlots returns text with the lines that other has in these slots. They take the places of its own, because a link
// depends on the udpport or baud before it.
func WithSlots(name, text, other string, slots []string) string {
	for _, slot := range slots {
		theirs, left := rawLines(name, other, slot), len(rawLines(name, text, slot))
		var out strings.Builder
		for line := range strings.Lines(text) {
			if slotOf(name, line) != slot {
				out.WriteString(line)
				continue
			}
			count := min(1, len(theirs))
			if left--; left == 0 {
				count = len(theirs)
			}
			out.WriteString(strings.Join(theirs[:count], ""))
			theirs = theirs[count:]
		}
		text = out.String()
		if len(theirs) > 0 && text != "" && !strings.HasSuffix(text, "\n") {
			text += "\n"
		}
		text += strings.Join(theirs, "")
	}
	return text
}

// ChangesBeside is Changes without the lines of these slots, whose places may differ too.
func ChangesBeside(name, old, next string, slots []string) []Change {
	return Changes(name, WithSlots(name, old, "", slots), WithSlots(name, next, "", slots))
}
