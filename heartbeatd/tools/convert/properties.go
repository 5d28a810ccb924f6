package convert

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/config"
)

// carried are properties that other functions look at; inner ones belong to how Pacemaker works, or are written by it.
var (
	offByDefault = []string{"maintenance-mode", "stop-all-resources"}
	carried      = []string{"cluster-name", "no-quorum-policy", "symmetric-cluster", "priority-fencing-delay", "stonith-enabled", "stonith-timeout", "stonith-watchdog-timeout", "stonith-action"}
	inner        = []string{"dc-version", "cluster-infrastructure", "have-watchdog", "last-lrm-refresh", "expected-quorum-votes", "pe-error-series-max", "pe-warn-series-max", "pe-input-series-max",
		"batch-limit", "cluster-recheck-interval", "dc-deadtime", "startup-fencing", "concurrent-fencing", "shutdown-escalation", "election-timeout", "cluster-ipc-limit", "cluster-delay",
		"stop-orphan-resources", "stop-orphan-actions", "stop-removed-resources", "stop-removed-actions", "enable-startup-probes"}
)

// properties writes what is for the whole cluster.
func (w *writer) properties() {
	w.back = w.failback()
	for _, s := range w.c.Properties {
		name := strings.ReplaceAll(s.Name, "_", "-")
		if of, ok := strings.CutPrefix(name, "fencing-"); ok { // Pacemaker 3
			name = "stonith-" + of
		}
		switch {
		case oldDefaultNames[name] != "" || slices.Contains(carried, name) || slices.Contains(inner, name) || slices.Contains(offByDefault, name) && !s.On():
		case name == "stop-all-resources":
			w.leave(s.At, s.Name, "heartbeatd starts all groups, although the input keeps them stopped")
		case name == "maintenance-mode":
			w.leave(s.At, s.Name, "the cluster will manage its services, because maintenance mode is not a configuration setting; run \"hb maint on\" on each node")
		default:
			w.leave(s.At, "cluster property "+plain(s.Name), "it has no equivalent, so the result ignores it")
		}
	}
	w.quorum()
	for _, name := range []string{"start", "stop"} {
		w.limit(name)
	}
	for _, name := range []string{"wait_for_peer", "failback_delay"} {
		if s, ok := w.c.Ours.Find(name); ok && (name == "wait_for_peer" || w.back.text == "auto_failback on") {
			w.ext = append(w.ext, line{text: name + " " + s.Value, note: s.What, what: s.What, at: s.At})
		}
	}
}

// oldDefaultNames maps the cluster properties of Pacemaker 1 to the resource and operation defaults that replaced them.
var oldDefaultNames = map[string]string{"default-resource-stickiness": "resource-stickiness", "is-managed-default": "is-managed", "default-action-timeout": "timeout"}

// oldDefaults adds those properties to the defaults, which take precedence.
func (w *writer) oldDefaults() {
	for _, s := range w.c.Properties {
		name, to := oldDefaultNames[strings.ReplaceAll(s.Name, "_", "-")], &w.c.Defaults
		if name == "timeout" {
			to = &w.c.Operations
		}
		if _, set := to.Find(name); name != "" && !set {
			*to = append(*to, Setting{Name: name, Value: s.Value, What: s.String(), At: s.At})
		}
	}
}

// quorum says what a node does that has lost the others. Two nodes need a witness for more than to go on.
func (w *writer) quorum() {
	p := w.c.Properties
	policy, given := p.Find("no-quorum-policy")
	witness, third := w.c.Ours.Find("witness")
	word := map[string]string{"ignore": "ignore", "freeze": "freeze"}[policy.Value]
	if word == "" {
		word = "stop 20s"
		policy.What = "no-quorum-policy=stop"
	}
	switch {
	case third && len(w.c.Nodes) > 2:
		w.leave(witness.At, "quorum device", "three or more nodes decide by majority, so the result has no witness")
		third = false
	case third && word == "ignore":
		w.leave(witness.At, "quorum device", "with no-quorum-policy=ignore it has no effect, so the result has no witness")
	case len(w.c.Nodes) == 2 && !third && given && word != "ignore" && policy.Value != "stop":
		w.leave(policy.At, policy.Name, "one of two nodes never has a majority, so quorum is not enforced; add a witness and no_quorum to haext.cf")
		return
	}
	if word == "ignore" || !third && (len(w.c.Nodes) < 3 || len(p) == 0) {
		return // Heartbeat's own way
	}
	w.ext = append(w.ext, line{text: "no_quorum " + word, note: policy.String(), what: policy.String(), at: policy.At})
	if third {
		w.ext = append(w.ext, line{text: "witness " + witness.Value, note: witness.What, what: "quorum device", at: witness.At})
	}
	if word != "freeze" {
		w.ha = append(w.ha, line{text: "watchdog /dev/watchdog", note: "no_quorum stop needs a watchdog"})
	}
}

// limit is the longest time that an action of any resource may take. One that says nothing has that of all operations,
// which is 20 s if nobody says otherwise.
func (w *writer) limit(action string) {
	const usual, unknown = 20 * time.Second, 15 * time.Minute
	var most time.Duration
	said, note := false, "the longest op "+action+" timeout"
	for _, r := range w.c.Resources {
		own := time.Duration(0)
		for _, op := range r.Operations {
			as := map[string]string{"start": "start", "promote": "start", "stop": "stop", "demote": "stop"}[op.Name]
			if t, ok := span(op.Options.Get("timeout")); ok && as == action {
				own, said = max(own, t), true
			}
		}
		if t, ok := span(w.c.Operations.Get("timeout")); ok && own == 0 {
			said = true
			if !r.agentTimeouts {
				own = t
			}
		}
		if r.agentTimeouts && own == 0 { // A stop that is cut short reboots the node, so the guess must be generous.
			if own = unknown; most < own {
				note = "pcs takes timeouts from the agents, and the script does not show them; compare with \"pcs config\""
			}
		}
		if r.Class != "stonith" {
			most = max(most, cmp.Or(own, usual))
		}
	}
	if said && most >= time.Second {
		w.ext = append(w.ext, line{text: fmt.Sprintf("%s_timeout %s", action, config.ShortTime(most.Round(time.Second))), note: note})
	}
}

// failback says whether groups go home when their node is back, which is one setting for all. A group stays where it is
// if it sticks to a node at least as much as it likes its home better.
func (w *writer) failback() line {
	var stay, leave []string // the reasons
	var homesick []*row
	for _, r := range w.rows {
		other := -infinity
		for _, n := range w.c.Nodes {
			if n != r.home {
				other = max(other, r.likes[n])
			}
		}
		better := r.likes[r.home] - max(other, 0)
		if better <= 0 {
			continue // it does not care
		}
		members := 0
		var said []Settings
		for _, u := range r.units {
			said = append(said, u.members[0].Meta, u.meta)
			members += len(u.members)
		}
		sticky := find("resource-stickiness", append(said, w.c.Defaults)...)
		if n, _ := score(sticky.Value); min(n*members, infinity) >= better {
			stay = append(stay, sticky.String())
		} else {
			leave, homesick = append(leave, r.liked+" outweighs "+cmp.Or(sticky.String(), "the default resource-stickiness")), append(homesick, r)
		}
	}
	if len(leave) > 0 && len(stay) == 0 {
		return line{text: "auto_failback on", note: cmp.Or(w.c.failbackNote, leave[0])}
	}
	for _, r := range homesick {
		w.leave(r.units[0].at, r.units[0].what, "this group no longer fails back automatically, because auto_failback off applies to all groups")
	}
	return line{text: "auto_failback off", note: strings.Join(stay[:min(1, len(stay))], "")}
}
