package proofs

import (
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/drbd"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	"example.org/classicha.git/internal/pace"
)

// setupInterval is how often drbd.conf is read. It changes without a reload.
const setupInterval = 10 * time.Second

// watchSetup finds what would defeat the arbitration: a witness on a node, or a mirror that does not ask before it writes alone.
func (s *Prober) watchSetup(groups []resource.Group) {
	ext := s.Conf.Ext
	arbitrated := len(s.Conf.HA.Nodes) == 2 && (ext.ManualFailover || ext.Quorum.Policy != quorum.Ignore || s.Conf.HA.FencingConfigured())
	witness := s.Conf.WitnessOnNode(sysenv.Env(s.ConfDir))
	s.Loop.Call(func() { s.tracker.WitnessOnNode = witness })
	for ok := arbitrated && len(drbd.Uses(groups...)) > 0; ok; ok = pace.Sleep(s.Loop.Context(), setupInterval) {
		unfenced := unfencedGroups(groups, sysenv.Mirrors(s.ConfDir).List)
		s.Loop.Call(func() {
			for g := range groups {
				if s.tracker.Groups[g].Unfenced != unfenced[g] {
					s.tracker.Groups[g].Unfenced = unfenced[g]
					s.Changed()
				}
			}
		})
	}
}

func unfencedGroups(groups []resource.Group, mirrors []config.Mirror) []bool {
	unfenced := make([]bool, len(groups))
	for g, group := range groups {
		unfenced[g] = slices.ContainsFunc(mirrors, func(m config.Mirror) bool {
			return m.Here && !m.TwoPrimaries && !m.AsksFirst() && slices.ContainsFunc(drbd.Uses(group), func(u drbd.Use) bool { return u.Covers(m.Name) })
		})
	}
	return unfenced
}
