package witnessclient

import (
	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/clone"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

// This file handles a clone that reaches the witness but not the nodes, so that package clone cannot find it. The witness
// serves one machine for each name (quorum/machines.go), and reports each to the other.

// duplicate is what the witness last reported about another machine with the name of this node.
type duplicate struct {
	addr    string // It is empty if there is no such machine.
	refused bool   // The witness serves that machine and not this one.
}

func (c *Client) noteDuplicate(a Answer) {
	if a.Duplicate != "" && c.clone.addr == "" {
		c.out.Logf(model.Crit, "the witness reports that a second machine (%s) uses the node name %s", a.Duplicate, c.cfg.Node)
	}
	c.clone = duplicate{addr: a.Duplicate, refused: a.Refused}
	switch {
	case !a.Refused:
	case a.Duplicate == "": // After a quick reboot the witness still waits for the previous boot of this machine.
		c.nextAt = c.facts.Now().Add(retryInterval)
	case !c.facts.Peer().InContact:
		c.out.Withdraw()
	}
}

// StayVisible lets the witness go on reporting a machine that it has refused. Other withdrawn machines send nothing,
// because a witness of an earlier release would then ignore the real node's lower generation.
func (c *Client) StayVisible() {
	if c.clone.refused && c.clone.addr != "" {
		c.request(quorum.Look, c.cfg.Keepalive)
	}
}

// CloneTroubles reports the other machine. Unless this one is refused, that ends when the witness no longer answers.
func (c *Client) CloneTroubles() []problem.Trouble {
	outcome := "the witness refuses that machine"
	switch {
	case c.clone.addr == "", !c.clone.refused && !c.Reachable():
		return nil
	case c.clone.refused:
		outcome = "the witness serves only that machine"
	case c.isBucket():
		outcome = "it can take the vote in the bucket"
	}
	text := "a second machine (" + c.clone.addr + ") uses the node name " + c.cfg.Node + ", and " + outcome + clone.Remedy
	return []problem.Trouble{{Kind: clone.KindDuplicate, Subject: c.cfg.Node, Text: text, Critical: c.clone.refused}}
}
