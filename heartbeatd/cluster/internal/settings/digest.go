package settings

import (
	"slices"
	"strings"
)

const (
	SameResources = "haresources"
	SameNodes     = "nodes"
	SameFailback  = "auto_failback"
	SameKeepalive = "keepalive"
	SameDeadtime  = "deadtime"
	SameSettings  = "haext"

	SameAlerts = "alerts=told" // not compared: people are told of changes there
)

// ResourcesText is haresources as it was understood.
func (c *Config) ResourcesText() string {
	var b strings.Builder
	b.WriteString(SameResources + "\n")
	for _, g := range c.Groups {
		b.WriteString(g.Home + " " + strings.Join(g.Resources, " ") + "\n")
	}
	return b.String()
}

func (c *Config) SettingsText() string { return SameSettings + "\n" + strings.Join(c.Settings, "\n") }

// NodesText: with two nodes their order says nothing; with more it decides who is next.
func (c *Config) NodesText() string {
	nodes := slices.Clone(c.Nodes)
	if len(nodes) < 3 {
		slices.Sort(nodes)
	}
	return SameNodes + "\n" + strings.Join(nodes, "\n")
}

// IsSame: a word of another node's field fits this node. What a later release adds does.
func (c *Config) IsSame(name, value string) bool {
	switch name {
	case SameResources:
		return c.Keys.Sealed(value, c.ResourcesText())
	case SameNodes:
		return c.Keys.Sealed(value, c.NodesText())
	case SameFailback:
		return value == c.AutoFailback.String()
	case SameKeepalive:
		return value == c.Keepalive.String()
	case SameDeadtime:
		return value == c.Deadtime.String()
	case SameSettings:
		return c.Keys.Sealed(value, c.SettingsText())
	}
	return true
}
