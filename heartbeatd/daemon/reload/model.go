// Package reload connects the daemon with package plan. It makes the model of a configuration, and carries the state of
// the groups from one incarnation of the daemon to the next, whose haresources may differ.
package reload

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/plan"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/network/nic"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/sysenv"
)

// Lines returns the model of haresources.
func Lines(c *config.Config) (lines []plan.Line) {
	if c.Resources == nil {
		return nil
	}
	for i, g := range c.Resources.Groups {
		l := plan.Line{Home: g.Home, Disabled: slices.Contains(c.Stopped, i)}
		for _, r := range g.Resources {
			spec := r.Spec()
			if slices.Contains(c.RunsEverywhere, r.Raw) {
				spec.ID = ""
			}
			l.Resources = append(l.Resources, plan.Resource{Word: r.Raw, Script: r.Script, Args: r.Args, Kind: spec.Kind, ID: spec.ID})
		}
		lines = append(lines, l)
	}
	plan.Identify(lines)
	return lines
}

// Model returns the model of a configuration. found has the findings of hb_check for it.
func Model(c *config.Config, found config.Findings) plan.Model {
	m := plan.Model{Lines: Lines(c), Nodes: c.HA.Nodes, Keys: c.Keys}
	for i := range m.Lines {
		for _, r := range resource.FromConfig(c.Resources.Groups[i]).Resources {
			if ip := r.Spec().VIP.IP; ip.IsValid() {
				m.VIPs = append(m.VIPs, ip)
			}
		}
	}
	for _, l := range c.HA.Media {
		if !strings.HasPrefix(l.Kind, "ping") {
			m.Links = append(m.Links, plan.Link{Kind: l.Kind, Name: l.Link, Device: nic.Default.Name(l.Link), Port: l.Port, Target: l.Addr.WithZone("")})
		}
	}
	for _, f := range found {
		if f.Level == config.Fail && !f.Refuse { // The daemon judges what prevents a start.
			m.Faults = append(m.Faults, plan.Fault{ID: lineNumber.ReplaceAllString(f.Text, "line"), Text: c.Secrets().Text(f.Sentence())})
		}
	}
	return m
}

var lineNumber = regexp.MustCompile(`line \d+`)

// FactsChanged reports whether a parameter file or mount unit of a resource has changed since c was loaded.
func FactsChanged(dir string, c *config.Config) bool {
	if c.Resources == nil {
		return false
	}
	f := sysenv.Files(dir).Haresources
	now, _ := config.ParseHaresources(f.Name, f.Data, c.HA.Nodes, sysenv.Env(dir))
	return !slices.EqualFunc(c.Resources.Groups, now.Groups, func(a, b config.Group) bool {
		return slices.EqualFunc(a.Resources, b.Resources, func(a, b config.Resource) bool { return maps.Equal(a.Spec().Params, b.Spec().Params) })
	})
}
