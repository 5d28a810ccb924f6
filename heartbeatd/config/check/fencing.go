package check

import (
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/config"
)

// fenceHabits looks at what hb_check alone tells of devices that can be used.
func (k *checker) fenceHabits() {
	ha, ext := k.c.HA, k.c.Ext
	if len(ha.Stonith) == 0 || !slices.Contains(ha.Nodes, ha.Node) || k.failed(ext.File) {
		return
	}
	c, devices := ha.Members(), ha.Devices(ext.FromTheTop())
	if len(ha.Nodes) == 2 && ext.StonithDelay == 0 && mutual(ha) {
		k.warn(config.Pos{}, "the two nodes can fence each other at the same time", `write "stonith_delay 5s" in haext.cf`)
	}
	if !ext.StonithAll {
		return
	}
	for _, node := range ha.Nodes {
		ladder := c.Ladder(node, devices)
		ladder = slices.DeleteFunc(ladder, func(i int) bool { return devices[i].Person() || devices[i].Passive() })
		if len(ladder) == 1 {
			k.warn(k.place("stonith_need"), "stonith_need all: only "+devices[ladder[0]].Type+" fences "+node, "add a device for each power supply of that node, or write stonith_need one")
		}
		for _, i := range ladder {
			if why := devices[i].NoOff(); why != "" && len(ladder) > 1 {
				k.warn(k.place("stonith_need"), fmt.Sprintf("stonith_need all: %s for %s %s", devices[i].Type, node, why), "use another device, or write stonith_need one")
			}
		}
	}
}

// place is where a directive of haext.cf stands.
func (k *checker) place(name string) config.Pos {
	for _, s := range k.c.Ext.Statements {
		if s.Name == name {
			return s.Pos
		}
	}
	return config.Pos{File: k.c.Ext.File}
}

// mutual: of two nodes this one can reset the other, and the other one can reset this one by the same file.
func mutual(h *config.HA) bool {
	us, them := h.Members(), h.Members()
	them.Self = h.Nodes[0]
	if them.Self == h.Node {
		them.Self = h.Nodes[1]
	}
	// Devices that are the other node's to use are not read here.
	theirs := slices.ContainsFunc(h.Statements, func(s config.Statement) bool {
		return s.Name == "stonith_host" && strings.EqualFold(strings.Fields(s.Args[0] + " -")[0], them.Self)
	})
	hits := func(c fence.Cluster) bool {
		return slices.ContainsFunc(h.Stonith, func(s config.StonithSpec) bool {
			targets, doubt := c.Targets(s.Device)
			return len(targets) > 0 || doubt == fence.Ask
		})
	}
	return hits(us) && (theirs || hits(them))
}
