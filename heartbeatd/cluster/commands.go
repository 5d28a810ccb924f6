package cluster

import (
	"errors"
	"fmt"
	"slices"

	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// This file handles two operator commands: the switchover of one group, and hb_cleanup.

// MoveGroup requests the switchover of one group. CheckMove tells beforehand whether it will be refused.
type MoveGroup struct {
	Group int
	Here  bool // to this node, as by hb_takeover; otherwise away from it, as by hb_standby
}

func (MoveGroup) event() {}

// CheckMove returns why the group cannot be switched over now, or nil.
func (n *Node) CheckMove(ev MoveGroup) error {
	if ev.Group < 0 || ev.Group >= len(n.cfg.Groups) || n.cfg.NoResources {
		return errors.New("heartbeat does not manage this group")
	}
	g := n.cfg.Groups[ev.Group]
	if n.groups.Disabled(ev.Group) {
		return fmt.Errorf("group %s is stopped on purpose; \"hb start\" starts it", g.Label())
	}
	if with := n.policy.Together(ev.Group); len(with) > 1 {
		return fmt.Errorf("group %s cannot move alone: all groups of %s move together (%s) until \"failover per-group\" is in haext.cf on both nodes",
			g.Label(), g.Home, n.cfg.GroupLabels(with))
	}
	w, owner := n.policy.Owner(ev.Group)
	switch {
	case ev.Here && n.groups.Here[ev.Group].State == model.GroupFailed && w != model.Theirs:
		return nil // The start is tried again.
	case w == model.Unsettled:
		return fmt.Errorf("group %s has no settled owner now; try again when hb mon shows it as running", g.Label())
	case ev.Here && w == model.Ours:
		return fmt.Errorf("group %s is already on this node", g.Label())
	case !ev.Here && w == model.Theirs:
		return fmt.Errorf("group %s is on %s, not on this node; hb takeover brings it here", g.Label(), owner)
	}
	return n.policy.CheckMove(ev.Group, ev.Here, n.roster.ByName[owner])
}

func (n *Node) moveGroup(ev MoveGroup) {
	if err := n.CheckMove(ev); err != nil {
		n.log.Warnf("%v", err)
		return
	}
	class := n.roster.ClassAt(n.roster.Self, ev.Group).String()
	switch {
	case n.policy.PerGroup():
		n.policy.Move(ev.Group, ev.Here)
	case ev.Here: // The group is the only one of its class.
		n.send(message.New("t", "hb_takeover", "rsc_hold", class))
	case n.policy.MayAsk():
		n.send(message.New("t", "ask_resources", "rsc_hold", class, "info", "me"))
	}
}

// typeCleanup tells the other nodes to forget the failures of a resource, or of all.
const typeCleanup = "hbd_cleanup"

type (
	// Cleanup is hb_cleanup: failures and marks are forgotten, here and on the other nodes.
	Cleanup struct {
		ID       uint64
		Resource string // a word of haresources, its script's name, or any other word for a group; "" is all
	}

	// CleanupDone answers a Cleanup.
	CleanupDone struct {
		ID        uint64
		Forgotten []model.Forgotten
		Unknown   bool // there is no such resource
	}
)

func (Cleanup) event()      {}
func (CleanupDone) action() {}

func (n *Node) cleanup(ev Cleanup) {
	words := cleanupWords(n.cfg, n.cfg.Secrets.Resolve(ev.Resource))
	done := CleanupDone{ID: ev.ID, Unknown: len(words) == 0}
	for _, word := range words {
		done.Forgotten = append(done.Forgotten, n.forgetEverywhere(word)...)
	}
	n.do(done)
}

// cleanupWords returns the resources that the operand of hb_cleanup stands for. A resource or a script stands only for
// itself, unless it is also the name of a group. Any other word for a group stands for all of its resources.
func cleanupWords(c *settings.Config, typed string) (words []string) {
	meant := func(resource string) bool { return model.Means(typed, resource) }
	if typed == "" || slices.ContainsFunc(c.Groups, func(g model.Group) bool { return slices.ContainsFunc(g.Resources, meant) }) {
		words = []string{typed}
	}
	if i, err := model.FindGroup(c.Groups, typed); err == nil && (words == nil || c.Groups[i].Name == typed) {
		words = append(words, slices.DeleteFunc(slices.Clone(c.Groups[i].Resources), meant)...)
	}
	return words
}

// forgetEverywhere drops the failures of a resource here, and asks the other nodes to do the same.
func (n *Node) forgetEverywhere(resource string) []model.Forgotten {
	list := append(n.forget(resource), n.services.ForgetReported(resource)...)
	if slices.ContainsFunc(n.roster.Others, func(p *roster.Peer) bool { return p.Heartbeatd && p.Alive() }) {
		m := message.New("t", typeCleanup)
		if resource != "" { // a field without a value is rare on the wire
			m.Set("resource", n.cfg.Secrets.Text(resource))
		}
		n.send(m)
	}
	return list
}

// forget drops what is remembered here of a resource's failures.
func (n *Node) forget(resource string) []model.Forgotten {
	resource = n.cfg.Secrets.Resolve(resource)
	n.edits.Retry()
	list := n.failedOps.ForgetStarts(resource, n.services.Forget(resource), n.policy.Readmit)
	return append(list, n.failedOps.ForgetStops(resource)...)
}
