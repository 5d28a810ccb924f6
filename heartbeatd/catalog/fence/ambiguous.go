package fence

import (
	"fmt"
	"slices"
	"strings"
)

// Ambiguity explains why the device's plug for node is not certain, or returns "" if it is.
//
// The labels in a list need not be unique. A restored backup or a clone of a virtual machine has the same label as the
// original, and a reboot would start it. Several plugs therefore belong to one node only if pcmk_host_map says so. A plug
// that two nodes have would fence both.
func (c Cluster) Ambiguity(d Device, node string) string {
	if d.Deaf {
		return "" // It has no choice of plugs.
	}
	var listed []string
	for _, o := range d.Outlets {
		if d.Listed && strings.EqualFold(o.Host, node) {
			listed = append(listed, o.Plug)
		}
	}
	if len(listed) > 1 {
		return fmt.Sprintf("it lists %s under the plugs %s; name the right one in pcmk_host_map", node, strings.Join(listed, " and "))
	}
	plugs := d.plugs(node)
	for _, other := range c.Nodes {
		if other == node {
			continue
		}
		for _, plug := range d.plugs(other) {
			if slices.Contains(plugs, plug) {
				return fmt.Sprintf("%s and %s both have plug %s; give each node its own in pcmk_host_map", node, other, plug)
			}
		}
	}
	return ""
}
