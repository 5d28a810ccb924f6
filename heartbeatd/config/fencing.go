package config

import (
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/fence"
)

// fencing refuses devices of which it is not known whom they reset. It looks at them when all
// nodes are known, so that the lines may come in any order.
func (p *haParser) fencing() {
	defer func() { p.line = 0 }()
	ha := p.ha
	if len(ha.Nodes) < 2 || !slices.Contains(ha.Nodes, ha.Node) {
		return
	}
	c := ha.Members()
	covered := map[string]bool{}
	settled := len(ha.Stonith) > 0 // all is known that will ever be
	for _, s := range ha.Stonith {
		p.line = s.Pos.Line
		at := token{col: s.Pos.Col}
		targets, doubt := c.Targets(s.Device)
		for _, n := range targets {
			covered[n] = covered[n] || !s.Device.Passive()
		}
		for _, n := range ha.Nodes {
			if why := c.Ambiguity(s.Device, n); why != "" && n != ha.Node {
				p.add(Finding{Level: Fail, Pos: s.Pos, Text: s.Type + " is not used for " + n + ": " + why})
			}
		}
		text := ""
		switch doubt {
		case fence.Ask:
			settled = false // the daemon asks it when it runs
		case fence.Own:
			switch {
			case s.Type == "suicide":
				p.warn(at, "suicide only reboots this node, and cannot fence a dead peer", "add a device that fences the peer")
			case s.Host != "*":
				text = fmt.Sprintf("%s is configured for use by %s, but it fences %s itself", s.Type, s.Host, s.Host)
			}
		case fence.Several:
			text = fmt.Sprintf("%s always fences the same host, but it is configured for several nodes", s.Type)
		case fence.Unknown:
			text = fmt.Sprintf("%s always fences the same host, but the line does not say which one: it might be this node", s.Type)
		case fence.Strangers:
			text = fmt.Sprintf("%s fences none of the nodes %s: %s", s.Type, strings.Join(ha.Nodes, " "), hosts(s.Device))
			if !s.Device.Deaf {
				p.warn(at, text+"; it is not used", "name the nodes that the device fences exactly as in the node directive")
				text = ""
			}
		}
		if text != "" {
			settled = false
			p.add(Finding{Level: Fail, Refuse: !p.mayHaveStarted(s), Pos: p.pos(at), Text: text, Remedy: ha.whose(s)})
		}
	}
	for _, n := range ha.Nodes {
		if settled && !covered[n] && n != ha.Node {
			p.line = ha.Stonith[0].Pos.Line
			p.warn(token{}, "this node has no device to fence "+n+", so there is no failover if "+n+" dies", "add a fence device for "+n)
		}
	}
}

// Members is what the rules of fencing know of the nodes.
func (h *HA) Members() fence.Cluster { return fence.Cluster{Self: h.Node, Nodes: h.Nodes} }

// whose is the line to write for a device that does not say whom it resets. The parameters are
// left out: one of them is a password.
func (h *HA) whose(s StonithSpec) string {
	param := "hostname"
	if fence.Agent(s.Type) {
		param = "pcmk_host_list"
	}
	if len(h.Nodes) != 2 {
		return fmt.Sprintf("add the parameter %s with the node that the device fences, as in stonith_host * %s %s=%s ...", param, s.Type, param, h.Nodes[len(h.Nodes)-1])
	}
	a, b := h.Nodes[0], h.Nodes[1]
	return fmt.Sprintf("write \"stonith_host %s %s ...\" if the device fences %s, or \"stonith_host %s %s ...\" if it fences %s", a, s.Type, b, b, s.Type, a)
}

// hosts is what a device said, for people.
func hosts(d fence.Device) string {
	if len(d.Outlets) == 0 {
		return "it lists no hosts"
	}
	var names []string
	for _, o := range d.Outlets[:min(len(d.Outlets), 5)] {
		names = append(names, o.Host)
	}
	if more := len(d.Outlets) - len(names); more > 0 {
		names = append(names, fmt.Sprintf("and %d more", more))
	}
	return "it lists " + strings.Join(names, " ")
}
