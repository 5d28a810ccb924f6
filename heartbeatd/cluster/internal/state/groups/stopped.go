package groups

import (
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file implements "stopped GROUP" of haext.cf. The policies go on placing such a group, so it keeps its owner, but no
// script runs for it.
//
// A group is disabled while this node or a live peer has the line. Only a node's own line stops a running group, so that
// a node which returns with an old file interrupts nothing.
//
// A disabled group that does not run on a node is parked there: the operator may start parts of it by hand. When the last
// line is gone, it stays parked until a script of the group has run there, or a probe has found nothing running. The owner
// starts the group once it is parked on no peer.

// MirrorIsIdle reports whether m belongs to no group, or to a disabled one.
func (tb *Table) MirrorIsIdle(m model.MirrorView) bool {
	g := tb.cfg.Layout.GroupIndex(m.Group)
	return g < 0 || tb.Disabled(g)
}

func (tb *Table) ReportStopped(m *message.Message) {
	var lines, parked []string
	for g := range tb.Here {
		if group := &tb.cfg.Groups[g]; group.Disabled {
			lines = append(lines, group.Token())
		} else if tb.Here[g].Parked {
			parked = append(parked, group.Token())
		}
	}
	if len(lines) > 0 {
		m.Set(roster.FieldStopped, strings.Join(lines, " "))
	}
	if len(parked) > 0 {
		m.Set(roster.FieldParked, strings.Join(parked, " "))
	}
}

// Disabler returns a node whose stopped line applies to group g, or nil.
func (tb *Table) Disabler(g int) *roster.Peer {
	if tb.cfg.Groups[g].Disabled {
		return tb.roster.Self
	}
	for _, p := range tb.roster.Others {
		if tb.cfg.Groups[g].ListedIn(p.Stopped.Lines) && p.Stays() {
			return p
		}
	}
	return nil
}

func (tb *Table) Disabled(g int) bool { return tb.Disabler(g) != nil }

// StaysStopped reports whether a stopped line forbids the start scripts of group g on this node.
func (tb *Table) StaysStopped(g int) bool {
	return tb.cfg.Groups[g].Disabled || tb.LeftToOperator(g)
}

func (tb *Table) LeftToOperator(g int) bool { return !tb.Here[g].State.Runs() && tb.Disabled(g) }

// spareRepairs keeps a switchover from stopping what the operator has started by hand. A shutdown spares nothing, because
// the peers rely on it that this node runs nothing afterwards.
func (tb *Table) spareRepairs(groups []int) []int {
	if tb.life.Stopping() {
		return groups
	}
	return slices.DeleteFunc(slices.Clone(groups), tb.LeftToOperator)
}
