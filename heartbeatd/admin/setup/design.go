package setup

import (
	"strings"

	"example.org/classicha.git/heartbeatd/admin/design"
	"example.org/classicha.git/heartbeatd/config"
)

// arbitrated reports whether the answers name a fence device or a witness.
func (a *Answers) arbitrated() bool { return len(a.Devices) > 0 || a.Witness != "" }

func (a *Answers) settings() design.Settings { return a.cluster().Settings() }

// cluster returns the cluster that the answers describe. The lines of --set are the operator's values.
func (a *Answers) cluster() design.Cluster {
	c := design.Cluster{Nodes: len(a.Nodes), Links: a.linkCount(), Witness: a.Witness, Timings: a.timings(), Pausable: a.Pausable, NoFreeze: a.Peers == OlderPeers, Virtual: a.Virtual,
		Own:     design.Values{},
		Clients: a.Address != "" || len(a.Groups) > 0, Legacy: a.sets("auto_failback", "legacy")}
	for _, d := range a.Devices {
		c.Devices = append(c.Devices, d.Type)
	}
	if a.Disk != "" {
		c.Mirrors = []string{a.Slot.Resource()}
	}
	for _, l := range a.Lines {
		text, _, _ := strings.Cut(l.Text, "#")
		if words := strings.Fields(strings.ToLower(text)); l.Once {
			c.Own[design.Directive(l.name())] = strings.Join(words[1:], " ")
		} else if l.name() == "stonith_host" && len(words) > 2 {
			c.Devices = append(c.Devices, words[2])
		}
	}
	return c
}

// WithoutProof returns the warning for two nodes that have neither a fence device nor a witness.
func WithoutProof(gap config.Gap) string {
	if gap == config.NoFailover {
		return `Warning: without a fence device or a witness, a failover after a crash waits for "hb takeover --off". To make it automatic, run "hb witness HOST".`
	}
	return `Warning: without a fence device or a witness, both nodes serve if all links between them fail (split brain). To prevent that, run "hb witness HOST".`
}
