package reports

import (
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/internal/mechanism/holdings"
	"example.org/classicha.git/heartbeatd/cluster/internal/settings"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/plan"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

// This file compares what must be equal on all nodes: haresources, haext.cf, and the nodes, auto_failback and timings of ha.cf.
// Texts are sent as digests keyed with authkeys, because haresources may contain passwords.

// sameUnchecked is the entry of FieldSame by which a node delays a failback until it knows whether it could serve.
const sameUnchecked = " fitness=unchecked"

func (x *Exchange) ChecksEntry() string {
	if x.cfg.AutoFailback != model.FailbackOff && (x.cfg.ReadsAnnouncements || x.FindsStrays() && x.strays.Unchecked()) {
		return sameUnchecked
	}
	return ""
}

// OwnSettings returns the value of FieldSame: NAME=VALUE entries, separated by spaces.
func (x *Exchange) OwnSettings() string {
	c := x.cfg
	all := []string{
		settings.SameResources + "=" + c.Keys.Seal(c.ResourcesText()),
		settings.SameNodes + "=" + c.Keys.Seal(c.NodesText()),
		settings.SameFailback + "=" + c.AutoFailback.String(),
		settings.SameKeepalive + "=" + c.Keepalive.String(),
		settings.SameDeadtime + "=" + c.Deadtime.String(),
		settings.SameSettings + "=" + c.Keys.Seal(c.SettingsText()),
	}
	if c.Alerts {
		all = append(all, settings.SameAlerts)
	}
	if c.PerGroup {
		all = append(all, SamePerGroup)
	}
	if c.Fencing && c.FenceDelay > 0 {
		all = append(all, fenceDelay+"="+c.FenceDelay.String())
	}
	return strings.Join(all, " ") + x.HoldingsEntry() + x.ChecksEntry() + x.keysEntry()
}

// fenceDelay need not be equal on all nodes. It is sent because a fencing race depends on whether the peer delays too.
const fenceDelay = "stonith_delay"

// compare returns which settings of p differ from those of this node, and logs each change.
func (x *Exchange) compare(p *roster.Peer, theirs string) (differences []roster.Difference, delaysFencing bool) {
	was := &p.Report
	for w := range strings.FieldsSeq(theirs) {
		name, value, _ := strings.Cut(w, "=")
		delaysFencing = delaysFencing || name == fenceDelay
		if x.cfg.IsSame(name, value) {
			continue
		}
		d := roster.Difference{Name: name, Value: value}
		differences = append(differences, d)
		if was.Differs(name) {
			continue
		}
		level := model.Error
		if name == settings.SameKeepalive || name == settings.SameDeadtime || name == settings.SameSettings {
			level = model.Warn
		}
		fact, remedy := x.describeDrift(p, d, "here")
		x.log.Logf(level, "%s: %s", fact, remedy)
	}
	for _, d := range was.Differences {
		if !slices.ContainsFunc(differences, func(now roster.Difference) bool { return now.Name == d.Name }) {
			x.log.Infof("%s is the same here and on %s again", d.File(), p.Name)
		}
	}
	return differences, delaysFencing
}

// DriftTrouble puts a difference into words. It names both nodes, because it may be read on any machine.
func (x *Exchange) DriftTrouble(p *roster.Peer, d roster.Difference) problem.Trouble {
	fact, remedy := x.describeDrift(p, d, "on "+x.cfg.Node)
	return problem.Trouble{Node: p.Name, Kind: model.KindDrift, Subject: d.File(), Fact: fact, Text: fact + ": " + remedy} // The status offers "hb apply" instead.
}

func (x *Exchange) describeDrift(p *roster.Peer, d roster.Difference, here string) (fact, remedy string) {
	ours, us := "", x.cfg.Node
	switch d.Name {
	case settings.SameFailback:
		ours = x.cfg.AutoFailback.String()
	case settings.SameKeepalive:
		ours = x.cfg.Keepalive.String()
	case settings.SameDeadtime:
		ours = x.cfg.Deadtime.String()
	default:
		text := fmt.Sprintf("%s is not the same %s and on %s", d.File(), here, p.Name)
		none := settings.Config{}
		switch {
		case d.Name == settings.SameSettings && len(x.cfg.Settings) == 0:
			return text, onOneOnly(p.Name, us)
		case d.Name == settings.SameSettings && x.cfg.Keys.Sealed(d.Value, none.SettingsText()):
			return text, onOneOnly(us, p.Name)
		}
		return text, fmt.Sprintf("copy the right one from %s to %s, or back, then run \"systemctl reload heartbeat\" (or \"heartbeat -r\") there", us, p.Name)
	}
	return fmt.Sprintf("%s is not the same %s (%s) and on %s (%.20s)", d.File(), here, ours, p.Name, d.Value),
		fmt.Sprintf("correct it on %s or %s, then run \"systemctl reload heartbeat\" (or \"heartbeat -r\") there", us, p.Name)
}

// onOneOnly returns the remedy if only one of two nodes has haext.cf settings that must be equal.
func onOneOnly(has, lacks string) string {
	return fmt.Sprintf("%s has no such file, or none of its settings; copy it from %s to %s, then run \"systemctl reload heartbeat\" (or \"heartbeat -r\") there", lacks, has, lacks)
}

// sameKeys begins the entry of FieldSame that has the fingerprints of a node's keys.
const sameKeys = " keys="

func (x *Exchange) keysEntry() string {
	if x.HoldingsEntry() == "" {
		return ""
	}
	return sameKeys + strings.Join(plan.Fingerprints(x.cfg.Keys), ",")
}

func readFingerprints(same string) []string {
	_, rest, found := strings.Cut(same, sameKeys)
	if !found {
		return nil
	}
	word, _, _ := strings.Cut(rest, " ")
	return strings.Split(word, ",")
}

// HoldingsEntry returns the entry of FieldSame that shows whether an edit of haresources is still being applied.
func (x *Exchange) HoldingsEntry() string {
	switch {
	case len(x.cfg.Groups) > 0 && x.cfg.Groups[0].IDs == nil:
		return ""
	case x.groups.EditIsOpen(), x.holdings.Waiting():
		return holdings.Open
	}
	return holdings.Closed
}

// FindsStrays reports whether this node probes the resources that it does not own.
func (x *Exchange) FindsStrays() bool {
	return x.cfg.FindStrays && !x.cfg.NoResources && !x.life.Stopping()
}
