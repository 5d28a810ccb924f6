// Package settings has the configuration as the components of the core read it.
package settings

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/internal/mutation"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// Config is the configuration with what follows from it. Only Keys, Quorum, NextQuorum, PeerAddrs, Ipfail and
// ReadsAnnouncements change while the daemon runs. Do not keep a copy of one of these.
type Config struct {
	model.Config

	Layout  *model.Layout
	LabelOf func(key string) string // It returns what messages call the group with that key.
	Broken  mutation.Rule           // Only tests set it, and only Mutated reads it.
}

// New copies the configuration, so that the caller cannot change it later.
func New(c *model.Config) *Config {
	s := &Config{Config: *c, LabelOf: c.GroupNames().Label}
	s.Groups, s.Monitors = slices.Clone(c.Groups), slices.Clone(c.Monitors)
	s.Ping = model.Map(c.Ping, func(p model.PingNode) model.PingNode {
		return model.PingNode{Name: p.Name, Kind: cmp.Or(p.Kind, "ping")}
	})
	if c.NextQuorum != nil {
		s.NextQuorum = new(*c.NextQuorum)
	}
	s.Layout = model.NewLayout(c.Nodes, slices.Index(c.Nodes, c.Node), s.Groups, s.Monitors)
	return s
}

// Mutated reports whether a test has disabled a rule. Without the build tag "mutations" it is the constant false, so
// the compiler leaves the faulty branches out of a release.
func (c *Config) Mutated(rule mutation.Rule) bool { return mutation.Enabled && c.Broken == rule }

func (c *Config) GroupLabels(groups []int) string {
	var labels []string
	for _, g := range groups {
		labels = append(labels, c.Groups[g].Label())
	}
	return strings.Join(labels, ", ")
}

func (c *Config) KeysOf(groups []int) (keys []string) {
	for _, g := range groups {
		keys = append(keys, c.Groups[g].Key)
	}
	return keys
}

// GroupsOf returns the groups whose preferred node is home.
func (c *Config) GroupsOf(home string) (own []int) {
	for i, g := range c.Groups {
		if g.Home == home {
			own = append(own, i)
		}
	}
	return own
}

func (c *Config) GroupsNotOf(home string) (foreign []int) {
	for i, g := range c.Groups {
		if g.Home != home {
			foreign = append(foreign, i)
		}
	}
	return foreign
}

// These are the only changes of a Config while the node runs.

func (c *Config) ReplaceKeys(keys *message.Keys)  { c.Keys = keys }
func (c *Config) ReplacePeerAddrs(a []netip.Addr) { c.PeerAddrs = a }
func (c *Config) TakeNextQuorum()                 { c.Quorum, c.NextQuorum = *c.NextQuorum, nil }
func (c *Config) DisableIpfail()                  { c.Ipfail = false }
func (c *Config) AnnouncementsRead()              { c.ReadsAnnouncements = false }
