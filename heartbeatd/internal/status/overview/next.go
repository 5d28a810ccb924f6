package overview

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/arbiter"
	"example.org/classicha.git/heartbeatd/internal/status/health"
)

// This file chooses the next step. Only the cluster core knows when a command that can lose data or make a second owner
// is appropriate. Such a command is therefore taken from the core's Override, together with its risk.

// Step is something for the operator to do.
type Step struct {
	Text    string `json:"text"`
	Command string `json:"command,omitempty"` // It must not be shown without Text, which may be its condition.
}

// Sentence returns Text with the punctuation that leads to the command, if there is one.
func (s Step) Sentence() string {
	if s.Command == "" {
		return s.Text + "."
	}
	return s.Text + ":"
}

var (
	toolName    = regexp.MustCompile(`\bhb_(takeover|standby|cleanup|maint|link|check|drill|timeline)\b`)
	commandName = regexp.MustCompile(toolName.String() + `|\bhb_mon\b|\bha_propagate\b|"(hb|drbdadm|systemctl|ResourceManager) `)
	plainWord   = regexp.MustCompile(`^[\w.:/@=+,-]+$`)
	newNames    = strings.NewReplacer("hb_mon", "hb status", "ha_propagate", "hb apply", "hb_standby", "hb move GROUP")
)

// split separates the remedy from a text of the daemon. The remedy begins with the first later clause that names a command.
func (f *facts) split(text string) (fact, remedy string) {
	text = health.NameNode(text, f.Node)
	for _, at := range commandName.FindAllStringIndex(text, -1) {
		before := text[:at[0]]
		if open := strings.LastIndex(before, " ("); open > strings.LastIndex(before, ")") {
			inside, after, _ := strings.Cut(text[open+2:], ")")
			return text[:open] + after, withVerbs(inside)
		}
		if end := max(strings.LastIndex(before, "; "), strings.LastIndex(before, ": ")); end > 0 {
			return text[:end], withVerbs(text[end+2:])
		}
	}
	return text, ""
}

func withVerbs(text string) string { return toolName.ReplaceAllString(newNames.Replace(text), "hb $1") }

// word quotes a name for a command that the operator will paste into a shell.
func word(name string) string {
	if plainWord.MatchString(name) {
		return name
	}
	return "'" + strings.ReplaceAll(name, "'", `'\''`) + "'"
}

// remedy returns the step that the daemon itself proposes for p, if any.
func (f *facts) remedy(p cluster.Problem) []Step {
	_, text := f.split(p.Text)
	if isOutage(p) {
		_, specific := f.split(notStarted(f.group(p.Subject)).Text)
		text = cmp.Or(specific, text)
	}
	if text == "" {
		return nil
	}
	if strings.Contains(text, `"drbdadm`) || strings.Contains(text, `"hb takeover`) {
		text += " (on " + p.Node + ")"
	}
	if !strings.HasPrefix(text, "hb ") {
		text = capitalized(text)
	}
	return []Step{{Text: text}}
}

func capitalized(text string) string {
	if text[0] < 'a' || text[0] > 'z' {
		return text
	}
	return strings.ToUpper(text[:1]) + text[1:]
}

const waitCommand = "hb status --wait"

var restoreStep = Step{Text: "If the data of the peer is lost for good, restore a backup"}

func (f *facts) next(p cluster.Problem, effects []cluster.Problem) []Step {
	if p.Kind == cluster.KindNodeDead {
		return f.nextAfterLoss(f.node(p.Subject), effects)
	}
	for _, source := range []func(cluster.Problem) []Step{f.nextForGroup, f.nextForMirror, f.nextForNode, f.remedy} {
		if steps := source(p); steps != nil {
			return steps
		}
	}
	switch {
	case p.Severity == health.Busy, oneOf(p.Kind, "group_unavailable", "check_retrying", "heartbeat_late", "reload_waiting",
		cluster.KindStraysUnchecked, cluster.KindMirrorResync, health.KindFencePending, "node_being_fenced"):
		return []Step{{"The cluster is working on it. To wait for the result", waitCommand}}
	case p.Severity == health.Critical, isSymptom(p), p.Kind == "transition_stalled":
		return []Step{{"To see what led to it", "hb timeline --since=1h --peer=all"}}
	}
	return []Step{{"To check the nodes and their configuration", "hb check --peer=all"}}
}

// nextAfterLoss puts the end of an outage before the repair of the lost node. The effects begin with the blockers.
func (f *facts) nextAfterLoss(n cluster.NodeView, effects []cluster.Problem) []Step {
	misleading := func(e cluster.Problem) bool { return oneOf(e.Kind, "generation_behind", "cannot_decrypt") }
	unusable := first(f.Mirrors, func(m cluster.MirrorView) bool {
		return arbiter.NoCopy(m.Disk) && !m.Connected() && !f.group(m.Group).Disabled
	})
	switch {
	case slices.ContainsFunc(effects, misleading):
	case unusable.Name != "" && n.Name == f.partner():
		return []Step{{Text: fmt.Sprintf("The disk of %s on %s is %s and holds no usable copy. Start %s, or reconnect it if it is running",
			unusable.Name, f.Node, unusable.Disk, n.Name)}, restoreStep}
	case n.Override != nil:
		return f.override(n)
	}
	for _, e := range effects {
		switch steps := f.remedy(e); {
		case misleading(e), oneOf(e.Kind, "witness_vote_elsewhere", "witness_not_informed"): // The usual advice would be wrong.
			return []Step{{Text: withVerbs(e.Text)}}
		case steps != nil:
			return steps
		case e.Kind == health.KindFencePending && !slices.ContainsFunc(f.Mirrors, cluster.MirrorView.Connected):
			return []Step{{"The fencing of " + n.Name + " has not finished. To wait for the result", waitCommand}}
		}
	}
	switch {
	case slices.ContainsFunc(effects, f.recovers):
		return []Step{{"The failover is under way. To watch it", "hb mon"}}
	case n.Left, n.Maintenance != nil && n.Maintenance.Left:
		return []Step{{"Unless " + n.Name + " is rebooting, run there", startCommand}}
	case n.Name == f.partner() && slices.ContainsFunc(f.Mirrors, cluster.MirrorView.Connected),
		slices.ContainsFunc(effects, func(e cluster.Problem) bool { return oneOf(e.Kind, "group_unknown", "no_quorum", "groups_paused") }):
		return []Step{{n.Name + " may be running. Check the network, and run there", "hb status"}}
	}
	return []Step{{"Check the power and the network of " + n.Name + ". If you replace it, run", "hb node add " + word(n.Name)}}
}

// override offers the safe way first, and then the commands that continue without the lost node n, with their risk.
func (f *facts) override(n cluster.NodeView) []Step {
	steps := []Step{{Text: "The safe way is to start " + n.Name + ", or to reconnect it if it is running"}}
	if n.Left || n.Maintenance != nil && n.Maintenance.Left {
		steps[0] = Step{"The safe way is to run on " + n.Name, startCommand}
	}
	if f.Maintenance {
		steps = append(steps, Step{"Or let the cluster decide, and run on " + f.Node, "hb maint off"})
	}
	risk := "Or continue without it, which loses no data"
	if loss := n.Override.DataLoss; loss.Text != "" {
		risk = "Or take a risk: " + loss.Text
	}
	text := risk + ". Make sure that " + n.Name + " is powered off. Only then run on " + f.Node
	for _, command := range n.Override.Commands {
		words := strings.Fields(withVerbs(command))
		for i := range words {
			words[i] = word(words[i])
		}
		steps, text = append(steps, Step{text, strings.Join(words, " ")}), "Then run"
	}
	return steps
}

func (f *facts) nextForGroup(p cluster.Problem) []Step {
	g := f.group(p.Subject)
	switch name := word(g.Label()); {
	case g.Key == "":
	case p.Kind == cluster.KindGroupFailed:
		return []Step{{"Fix the cause on " + p.Node + ", then run", "hb start " + name}}
	case p.Kind == "stopped_by_operator", p.Kind == "group_runs_nowhere" && oneOf(notStarted(g).Reason, "stopped", "start_failed"):
		return []Step{{"To start the group", "hb start " + name}}
	case p.Kind == cluster.KindStopFailed:
		return []Step{{"Stop what is left of the group on " + p.Node + ", then run there", "hb cleanup"}}
	case p.Kind == "service_failed":
		return []Step{{"If the cluster does not recover it, fix the cause on " + p.Node + " and run", "hb start " + name}}
	case oneOf(p.Kind, "group_barred", "last_start_failed", "last_stop_failed"):
		return []Step{{"Fix the cause on " + p.Node + ", then run", "hb cleanup " + name}}
	case oneOf(p.Kind, "carrier_lost", "address_lost") && len(f.peers()) > 0:
		return []Step{{"Repair the network interface of " + p.Node + ", or switch over", "hb move " + name}}
	case oneOf(p.Kind, cluster.KindBackupFailed, cluster.KindBackupOverdue):
		return []Step{{"See the output of the backup", "hb backup --log " + name}, {"Fix the cause, then run", "hb backup " + name}}
	case p.Kind == cluster.KindBackupSuspect:
		return []Step{{"The cluster repeats the backup soon. To do that now, run", "hb backup " + name}}
	case oneOf(p.Kind, "drill_failed", "drill_missed"):
		return []Step{{"Fix the cause, then run on " + p.Node, "hb drill --standby " + name}}
	}
	return nil
}

func (f *facts) nextForMirror(p cluster.Problem) []Step {
	m := f.mirror(p.Subject)
	if m.Name == "" {
		return nil
	}
	group, resource := word(f.group(m.Group).Label()), word(m.Resource())
	inspect := "drbdadm status " + resource
	switch p.Kind {
	case cluster.KindMirrorSplitBrain:
		return []Step{{"See what each node has changed", "drbdadm split-brain " + resource},
			{"Then choose the NODE whose acknowledged writes you give up. They are saved to a file, but the service loses them",
				"hb disk discard " + group + " NODE --force"}}
	case cluster.KindMirrorDiskFailed:
		if failed := f.failedDisks(m); len(failed) == 1 && failed[0] != UnnamedPeer && oneOf("UpToDate", m.Disk, m.PeerDisk) {
			return []Step{{"If the disk of " + failed[0] + " does not recover, replace it and run", "hb disk replace " + group + " " + word(failed[0])}}
		}
		return []Step{{"Do not replace a disk yet. First run on each node", inspect}}
	case cluster.KindMirrorDisconnected:
		if m.Connection == "StandAlone" {
			return []Step{{"To connect the mirror again, run on " + f.Node, "drbdadm connect " + resource}}
		}
		return []Step{{"Check the replication link, and run on both nodes", inspect}}
	case cluster.KindUnreadableBlocks:
		return []Step{{`See "Unreadable blocks" in the runbook. To list the blocks, run on ` + p.Node, inspect}}
	case cluster.KindScrubChanged:
		return []Step{{"Check the data at the places in the log of drbdd. To accept it, run", "drbdadm scrub " + resource}}
	case cluster.KindScrubOverdue:
		return []Step{{"To scrub the mirror now, run on " + p.Node, "drbdadm scrub " + resource}}
	case cluster.KindMirrorDifferences:
		if m.Undecided > 0 {
			scrub := Step{"Unless a scrub has just left these blocks undecided, let one repair what its checksums prove, which can be undone", "drbdadm scrub " + resource + " --wait"}
			if n := m.Scrub.OverLimit; n > 0 {
				scrub = Step{"This is too much for bit rot. Unless a node was reverted or a backing disk was written directly, let the checksums decide, which can be undone",
					fmt.Sprintf("%s --limit=%d", scrub.Command, n)}
			}
			return append([]Step{scrub}, f.chooseCopy(m)...)
		}
		fallthrough
	case cluster.KindMirrorUnknown, cluster.KindMirrorNoData, cluster.KindSlowCopy:
		return []Step{{"For details, run on " + p.Node, inspect}}
	}
	return nil
}

// chooseCopy returns the steps that overwrite the differing blocks of one node. drbdd refuses that on the active node.
func (f *facts) chooseCopy(m cluster.MirrorView) []Step {
	steps := []Step{{Text: `Your own choice applies to all blocks that still differ, and loses the other copy of each, even if each disk has some good ones. The node that loses its copy must be the standby; see "A verify found differences" in the runbook`}}
	if g := f.group(m.Group); g.Owner != "" {
		steps = append(steps, Step{"If the bad copy is on " + g.Owner + ", which is active, first run", "hb move " + word(g.Label())})
	}
	return append(steps,
		Step{"To keep the copy of " + f.Node + ", run there", "drbdadm invalidate-remote --reset-bitmap=no " + word(m.Name)},
		Step{"Or, to overwrite it with the peer's copy, run on " + f.Node, "drbdadm invalidate --reset-bitmap=no " + word(m.Name)})
}

func (f *facts) nextForNode(p cluster.Problem) []Step {
	switch p.Kind {
	case "node_starting":
		if len(f.awaitedNodes()) > 0 {
			return []Step{{"Start " + strings.Join(f.awaitedNodes(), " and ") + ", or let initdead expire. To wait for the result", waitCommand}}
		}
	case cluster.KindMaintenance:
		return []Step{{"When the work is done, run on " + p.Subject, "hb maint off"}}
	case "reload_needed", "drbd_adjust_needed":
		return []Step{{"To review and apply the files, run on " + p.Node, "hb apply"}}
	case cluster.KindDrift:
		if !strings.Contains(p.Text, "per_node") { // Copying would not be enough.
			return []Step{{"On the node that has the correct files, run", "hb apply"}}
		}
	case cluster.KindLinkDead, "standby_no_carrier", "link_lossy", "link_not_open", cluster.KindPingDead:
		return []Step{{"Check the cable, the switch and the firewall. To see the links", "hb link"}}
	case cluster.KindSnapshotStore:
		if strings.Contains(p.Text, "snapshot-ack") { // The other problems of a store need a repair.
			return []Step{{"To see which snapshots are left, run on " + p.Node, "drbdadm snapshots " + word(p.Subject)},
				{"To clear the warning, run there", "drbdadm snapshot-ack " + word(p.Subject)}}
		}
	case cluster.KindLinkFaulty:
		return []Step{{"Repair the link, then run", "hb link reset"}}
	case "fence_device_failed", "fence_device_unproven":
		return []Step{{"To test the fence device, run on " + p.Node, "hb check --fence"}}
	case "witness_unreachable":
		if w := f.witness(); w != nil && config.IsBucket(w.Name) {
			return []Step{{"To test the bucket, run on each node", "hb check"}}
		}
		return []Step{{"Check the witness host and the network. If you replace it, run", "hb witness HOST"}}
	}
	return nil
}
