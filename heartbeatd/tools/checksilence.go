package tools

import (
	"fmt"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
)

// silenceFindings names each peer that has come close to being declared dead.
func silenceFindings(v cluster.View) (found config.Findings) {
	for _, n := range v.Nodes {
		if n.LongestSilenceMS > v.DeadtimeMS/2 {
			found = append(found, pairFinding(config.Warn, "heartbeats",
				fmt.Sprintf("%s has had no heartbeat of %s for up to %.1f s, which is more than half of deadtime (%g s)", v.Node, n.Name, float64(n.LongestSilenceMS)/1000, float64(v.DeadtimeMS)/1000),
				`find the cause with "hb timeline", or choose longer timings with "hb tune --timings"; the figure begins again when heartbeat restarts or loads new settings`)...)
		}
	}
	return found
}
