package verbs

import (
	"cmp"
	"context"
	"slices"

	"example.org/classicha.git/heartbeatd/admin/design"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/setup"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/config"
)

// pausableOn returns design.Cluster.Pausable. It examines the units only on this node, because hb check compares them with those of the peer.
func (c *call) pausableOn(ctx context.Context, conf *config.Config, nodes []string) (bool, error) {
	var watchdogs []storage.Watchdog
	for _, node := range nodes {
		w, err := c.On(node).Watchdog(ctx, cmp.Or(conf.HA.Watchdog, design.Watchdog))
		if err != nil {
			return false, err
		}
		watchdogs = append(watchdogs, w)
	}
	return design.Pausable(conf, c.Here.PausableGroups(ctx, conf), watchdogs...), ctx.Err()
}

// hasOlderNode reports whether a node runs 0.6.0, which refuses sync_writes, and no_quorum freeze without a witness. A node
// that is left out may have it.
func hasOlderNode(ctx context.Context, s *run.Session) (bool, error) {
	if slices.ContainsFunc(s.Nodes, func(node string) bool { return s.Unreachable(node) != nil }) {
		return true, nil
	}
	node, err := s.NodeBefore(ctx, "0.7.0")
	return node != "", err
}

// reachedPeers is hasOlderNode for new files.
func reachedPeers(ctx context.Context, s *run.Session) (setup.Peers, error) {
	older, err := hasOlderNode(ctx, s)
	if older {
		return setup.OlderPeers, err
	}
	return setup.CurrentPeers, err
}

// withFreeze lets a cluster wait for the operator, if it needs that and its nodes can.
func (c *call) withFreeze(ctx context.Context, cluster design.Cluster) (_ design.Cluster, err error) {
	if cluster.NeedsOperator() && cluster.NoFreeze {
		cluster.NoFreeze, err = hasOlderNode(ctx, c.Session)
	}
	return cluster, err
}

// examine is design.Read with what only the nodes know.
func (c *call) examine(ctx context.Context, set files.Set) (design.Cluster, error) {
	cluster, err := design.Read(set, c.Env())
	if err != nil || cluster.Witness == "" {
		return cluster, err
	}
	conf, err := set.Config(c.Env())
	if err == nil {
		cluster.Pausable, err = c.pausableOn(ctx, conf, c.Nodes)
	}
	return cluster, err
}

// warnOfStopTime follows an edit by hand, which may have added a group that cannot be paused, or removed what the fast timings need.
func (c *call) warnOfStopTime(ctx context.Context) {
	set, _, err := c.configuration(ctx)
	if err != nil {
		return
	}
	if cluster, err := c.examine(ctx, set); err == nil {
		if err := cluster.CheckTimings(); err != nil {
			c.Printf(`Warning: %v. Run "hb tune" to get the normal timings.`, err)
		}
		for _, t := range design.Topics(cluster.Tune().LongerStopTime()) {
			c.Printf(`Warning: with %s, %s. Run "hb tune" to get %s.`, t.Present(), t.Cost(), t.Wanted())
		}
	}
}

// withGroupSettings returns next with the settings that follow from its new group, node or fence devices.
func (c *call) withGroupSettings(ctx context.Context, old, next files.Set) (files.Set, design.Difference, error) {
	before, err := c.examine(ctx, old)
	if err != nil {
		return nil, design.Difference{}, err
	}
	after, err := c.examine(ctx, next)
	if err == nil && !before.NeedsOperator() { // Otherwise that is left to hb tune.
		after, err = c.withFreeze(ctx, after)
	}
	if err != nil {
		return nil, design.Difference{}, err
	}
	return design.Follow(before, after, next, c.Env())
}
