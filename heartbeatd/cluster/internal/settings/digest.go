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

	SameAlerts = "alerts=told" // It is not compared, and only shows that the node sends alerts.
)

// ResourcesText returns haresources in a normalized form, for comparison between nodes.
func (c *Config) ResourcesText() string {
	var b strings.Builder
	b.WriteString(SameResources + "\n")
	for _, g := range c.Groups {
		b.WriteString(g.Home + " " + strings.Join(g.Resources, " ") + "\n")
	}
	return b.String()
}

func (c *Config) SettingsText() string { return SameSettings + "\n" + strings.Join(c.Settings, "\n") }

// NodesText returns the node list for comparison. Its order matters only with three or more nodes, as the failover order.
func (c *Config) NodesText() string {
	nodes := slices.Clone(c.Nodes)
	if len(nodes) < 3 {
		slices.Sort(nodes)
	}
	return SameNodes + "\n" + strings.Join(nodes, "\n")
}

// IsSame reports whether an entry of a peer's reports.FieldSame matches this node. Unknown entries of later releases match.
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
