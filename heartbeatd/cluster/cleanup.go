package cluster

import (
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/message"
)

// This file is hb_cleanup.

// typeCleanup tells the other nodes to forget the failures of a resource, or of all.
const typeCleanup = "hbd_cleanup"

type (
	// Cleanup is hb_cleanup: failures and marks are forgotten, here and on the other nodes.
	Cleanup struct {
		ID       uint64
		Resource string // a word of haresources, its script's name, or the name of a group; "" is all
	}

	// CleanupDone answers a Cleanup.
	CleanupDone struct {
		ID        uint64
		Forgotten []Forgotten
		Unknown   bool // there is no such resource
	}

	// Forgotten is what a Cleanup has found of one resource on one node.
	Forgotten struct {
		Resource, Node string
		Failures       int
	}
)

func (Cleanup) event()      {}
func (CleanupDone) action() {}

func (n *Node) cleanup(ev Cleanup) {
	words := n.cfg.resourcesMeant(n.cfg.Secrets.Resolve(ev.Resource))
	done := CleanupDone{ID: ev.ID, Unknown: len(words) == 0}
	for _, word := range words {
		done.Forgotten = append(done.Forgotten, n.forgetEverywhere(word)...)
	}
	n.do(done)
}

// forgetEverywhere drops the failures of a resource here, and asks the other nodes to do the same.
func (n *Node) forgetEverywhere(resource string) []Forgotten {
	list := n.forget(resource)
	told := false
	for _, p := range n.others {
		told = told || p.ours && p.alive()
		p.picture.fails = slices.DeleteFunc(p.picture.fails, func(c CheckView) bool {
			if !meant(resource, c.Resource) {
				return false
			}
			list = append(list, Forgotten{c.Resource, p.name, c.FailCount})
			return true
		})
	}
	if told {
		m := message.New("t", typeCleanup)
		if resource != "" { // a field without a value is rare on the wire
			m.Set("resource", n.cfg.Secrets.Text(resource))
		}
		n.send(m)
	}
	return list
}

// forget drops what is remembered here of a resource's failures.
func (n *Node) forget(resource string) (list []Forgotten) {
	resource = n.cfg.Secrets.Resolve(resource)
	for i := range n.services.list {
		name, key := n.serviceName(i)
		if !meant(resource, name) {
			continue
		}
		g := n.cfg.Monitors[i].Group
		if c := n.services.list[i].Forget(n.now); c > 0 || n.here[g].marked {
			n.log(Info, "the failures of %s of group %s have been cleared", name, key)
			list = append(list, Forgotten{name, n.cfg.Node, c})
		}
		n.here[g].marked = false
	}
	return append(n.forgetFailedStarts(resource, list), n.forgetFailedStops(resource)...)
}

// meant tells whether somebody who types a name means a resource: its whole word, or its script's name. A bare address
// is one of IPaddr.
func meant(typed, resource string) bool {
	script, _, more := strings.Cut(resource, "::")
	if !more && strings.Trim(strings.SplitN(script, "/", 2)[0], "0123456789.") == "" {
		script = "IPaddr"
	}
	return typed == "" || typed == resource || typed == script
}
