package design

import (
	"fmt"
	"slices"

	"example.org/classicha.git/heartbeatd/config"
)

// Advice returns the findings of hb check about the settings of more than two nodes, or of two with a mirror, a fence device or a witness.
// Of the operator's values, it mentions only those that turn a protection off. node is where drbdd.cf was read.
func (c Cluster) Advice(node string) (found config.Findings) {
	if needs := c.builder().fastNeeds(); c.Timings == Fast && needs != "" {
		found = config.Findings{{Level: config.Warn, Stage: config.StageCheck, Pos: config.Pos{File: config.FaultsTopic},
			Text: "the fast timings need " + needs, Remedy: `run "hb tune" to get the normal timings`}}
	}
	if c.Nodes < 2 || c.Nodes == 2 && len(c.Mirrors)+len(c.Devices) == 0 && c.Witness == "" {
		return found
	}
	add := func(t Topic, command string) {
		text := t.Cost()
		if t[0].File == DrbddCF {
			text = fmt.Sprintf("on %s: %s", node, text)
		}
		found = append(found, config.Finding{Level: config.Info, Stage: config.StageCheck, Pos: config.Pos{File: config.FaultsTopic},
			Text: text, Remedy: fmt.Sprintf("run %q to get %s", command, t.Wanted())})
	}
	c.NoFreeze = false
	d := c.Tune()
	for _, t := range Topics(d.Changes) {
		add(t, "hb tune")
	}
	for _, t := range Topics(slices.DeleteFunc(d.Kept, func(c Change) bool { return c.Have == "" || !c.off() || len(c.family()) > 1 })) {
		add(t, "hb tune --reset="+t[0].Name)
	}
	return found
}
