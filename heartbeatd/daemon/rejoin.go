package daemon

import (
	"context"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/node/ctl"
)

// "heartbeat -r" returns when the reloaded daemon has rejoined the cluster. The next command of a script, such as
// hb_standby or a stop of the peer, relies on that.

const (
	rejoinLimit = 10 * time.Second
	rejoinPoll  = 50 * time.Millisecond
)

// reloadReply answers the request "reload".
type reloadReply struct {
	OK       bool `json:"ok"`
	Restarts bool `json:"restarts"` // a restart in place follows
}

// awaitRejoin reports whether the daemon, whose state was before, has restarted and rejoined within rejoinLimit.
func awaitRejoin(p Paths, before cluster.View) bool {
	ctx, cancel := context.WithTimeout(context.Background(), rejoinLimit)
	defer cancel()
	for ; ctx.Err() == nil; time.Sleep(rejoinPoll) {
		if v, err := ctl.View(ctx, p.control()); err == nil && rejoined(before, v) {
			return true
		}
	}
	return false
}

// rejoined reports whether v is of a later incarnation that works with the peers that were active before. If a peer was
// not active, the daemon waits initdead for it, and the command does not wait that long.
func rejoined(before, v cluster.View) bool {
	if v.Generation == before.Generation {
		return false
	}
	complete, settled := true, v.CommUp && v.Stable
	for _, n := range v.Nodes {
		if n.Type == "ping" || n.Name == v.Node {
			continue
		}
		wasActive := slices.ContainsFunc(before.Nodes, func(o cluster.NodeView) bool { return o.Name == n.Name && o.Status == "active" && !o.Left })
		switch {
		case !wasActive:
			complete = false
		case n.Status != "active":
			return false
		case !n.Stable && n.Holds != "unknown": // Not every policy exchanges reports.
			settled = false
		}
	}
	return settled || !complete
}
