package overview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/heartbeatd/status/proof"
)

// This file chooses the next step. Only the cluster core knows when a command that can lose data or make a second owner
// is appropriate. Such a command is therefore taken from the core's Override, together with its risk.

// Step is something for the operator to do.
type Step struct {
	Text    string `json:"text"`
	Command string `json:"command,omitempty"` // It must not be shown without Text, which may be its condition.
	Node    string `json:"node,omitempty"`    // The command runs on this node.
}

// Sentence returns Text with the punctuation that leads to the command, if there is one.
func (s Step) Sentence() string {
	if s.Command == "" {
		return s.Text + "."
	}
	return s.Text + ":"
}

// word quotes a name for a command that the operator will paste into a shell.
func word(name string) string { return shellescape.Quote(name) }

// remedy returns what the node that has found p proposes, if anything.
func (f *facts) remedy(p cluster.Problem) string {
	if remedy := notStarted(f.group(p.Subject)).Remedy; isOutage(p) && remedy != "" {
		return capitalized(remedy) + " (on " + f.Node + ")"
	}
	if p.Remedy != "" && problem.Of(p.Kind).Is(problem.OfMirror) {
		return capitalized(p.Remedy) + " (on " + p.Node + ")"
	}
	return capitalized(p.Remedy)
}

// stepsOf fills in the steps of a kind's row for p.
func (f *facts) stepsOf(kind string, p cluster.Problem) (steps []Step) {
	group := cmp.Or(f.group(p.Subject).Label(), f.group(f.mirror(p.Subject).Group).Label(), p.Subject)
	resource := model.MirrorView{Name: p.Subject}.Resource()
	names := []string{"{node}", p.Node, "{subject}", p.Subject, "{group}", group, "{resource}", resource, "{remedy}", f.remedy(p)}
	quoted := slices.Clone(names)
	for i := 1; i < len(quoted); i += 2 {
		quoted[i] = word(quoted[i])
	}
	inText, inCommand := strings.NewReplacer(names...), strings.NewReplacer(quoted...)
	for _, s := range problem.Of(kind).Next {
		step := Step{Text: inText.Replace(s.Text)}
		if s.Command != "" {
			step.Command, step.Node = inCommand.Replace(s.Command), cmp.Or(inText.Replace(s.On), f.Node)
		}
		if step.Text != "" {
			steps = append(steps, step)
		}
	}
	return steps
}

func capitalized(text string) string {
	if text == "" || text[0] < 'a' || text[0] > 'z' {
		return text
	}
	return strings.ToUpper(text[:1]) + text[1:]
}

const waitCommand = "hb status --wait"

var restoreStep = Step{Text: "If the data of the peer is lost for good, restore a backup"}

// next returns the steps of p's row, unless the state of the cluster allows better ones.
func (f *facts) next(p cluster.Problem, effects []cluster.Problem) []Step {
	if f.isolates(p) {
		return f.nextWhenIsolated()
	}
	usual := f.stepsOf(p.Kind, p)
	if m := f.mirror(p.Subject); m.Name != "" && m.Group == "" && oneOf(p.Kind, model.KindMirrorSplitBrain, model.KindMirrorDiskFailed) {
		return []Step{usual[0], {Text: "No group names this mirror, so repair it with drbdadm, as compat/recovery.md in the manual shows"}}
	}
	switch p.Kind {
	case model.KindNodeDead:
		if f.isDeaf(f.node(p.Subject)) {
			return f.nextWhenDeaf(p.Subject)
		}
		return f.nextAfterLoss(f.node(p.Subject), effects, usual)
	case model.KindMirrorDiskFailed:
		return f.nextForDisk(f.mirror(p.Subject), usual)
	case model.KindMirrorDisconnected:
		return f.nextForConnection(f.mirror(p.Subject), usual)
	case model.KindMirrorDifferences:
		if m := f.mirror(p.Subject); m.Undecided > 0 {
			return append([]Step{f.scrub(m)}, f.chooseCopy(m)...)
		}
	case model.KindMirrorSuspended:
		if m := f.mirror(p.Subject); m.Suspended == model.SuspendedByUser {
			return []Step{{"To resume it, run on " + f.Node, "drbdadm resume-io " + word(m.Name), f.Node}}
		}
	case proof.KindNotListening:
		return append(listenSteps(f.group(p.Subject)), usual...)
	case model.KindDegraded:
		return append(usual, instanceSteps(f.group(p.Subject), p.Node)...)
	case "start_failed":
		if f.group(p.Subject).State == "running" {
			return f.stepsOf("last_start_failed", p)
		}
	case "group_runs_nowhere":
		if oneOf(notStarted(f.group(p.Subject)).Reason, problem.ReasonStopped, problem.ReasonStartFailed) {
			return f.stepsOf("stopped_by_operator", p)
		}
	case "carrier_lost", "address_lost":
		if !f.hasFitStandby(f.group(p.Subject)) {
			return f.wait("Repair the network interface of " + p.Node)
		}
	case "node_starting":
		if n := f.node(f.partner()); n.PoweredOn {
			return f.awaitBoot(n)
		}
		if awaited := f.awaitedNodes(); len(awaited) > 0 {
			if _, manual := f.find("no_witness", "cluster"); manual {
				return f.wait("Start " + awaited[0] + ". When initdead has expired, the status shows how to continue without it")
			}
			return f.wait("Start " + strings.Join(awaited, " and ") + ", or let initdead expire")
		}
	case "fence_device_failed":
		if p.Severity == health.Critical && p.Remedy != "" {
			return append([]Step{{Text: f.remedy(p)}}, usual...)
		}
	case "node_lossy":
		return f.nextWhenLossy(p.Subject, usual)
	case "witness_unreachable":
		if w := f.witness(); w != nil && config.IsBucket(w.Name) {
			return []Step{{"To test the bucket, run on each node", "hb check", f.Node}}
		}
	}
	return usual
}

func (f *facts) hasFitStandby(g cluster.GroupView) bool {
	return slices.ContainsFunc(f.Nodes, func(n cluster.NodeView) bool {
		return n.Status == "active" && !n.Left && n.Name != g.Owner && !slices.ContainsFunc(g.Unfit, func(u cluster.UnfitView) bool { return u.Node == n.Name })
	})
}

func (f *facts) wait(sentence string) []Step {
	return []Step{{sentence + ". To wait for the result", waitCommand, f.Node}}
}

func (f *facts) awaitBoot(n cluster.NodeView) []Step {
	return append(f.wait(f.Node+" has powered "+n.Name+" on"), Step{Text: "If it does not boot, switch it off. The status then shows how to continue without it"})
}

func hasTrait(list []cluster.Problem, trait problem.Trait) bool {
	return slices.ContainsFunc(list, func(p cluster.Problem) bool { return problem.Of(p.Kind).Is(trait) })
}

// nextAfterLoss puts the end of an outage before the repair of the lost node. The effects begin with the blockers.
func (f *facts) nextAfterLoss(n cluster.NodeView, effects []cluster.Problem, usual []Step) []Step {
	unusable := first(f.Mirrors, func(m model.MirrorView) bool {
		return m.Group != "" && arbiter.NoCopy(m.Disk) && !m.Connected() && !f.group(m.Group).Disabled
	})
	switch {
	case hasTrait(effects, problem.Misjudged):
	case n.PoweredOn:
		return f.awaitBoot(n)
	case unusable.Name != "" && n.Name == f.partner():
		return []Step{{Text: fmt.Sprintf("The disk of %s on %s is %s and holds no usable copy. Start %s, reconnect it, or reset it if it hangs",
			unusable.Name, f.Node, unusable.Disk, n.Name)}, restoreStep}
	case n.Override != nil:
		return f.override(n)
	}
	for _, e := range effects {
		switch remedy := f.remedy(e); {
		case problem.Of(e.Kind).Is(problem.Misjudged | problem.StaysOff): // The usual advice would be wrong.
			return []Step{{Text: f.public(e)}}
		case notStarted(f.group(e.Subject)).Reason == problem.ReasonMaintenance:
			return f.stepsOf(model.KindMaintenance, cluster.Problem{Subject: f.Node})
		case remedy != "":
			return []Step{{Text: remedy}}
		case e.Kind == health.KindFencePending && !slices.ContainsFunc(f.Mirrors, model.MirrorView.Connected):
			return f.wait("The fencing of " + n.Name + " has not finished")
		}
	}
	switch {
	case slices.ContainsFunc(effects, f.recovers):
		return []Step{{"The failover is under way. To watch it", "hb mon", f.Node}}
	case n.Left, n.Maintenance != nil && n.Maintenance.Left:
		return []Step{{"If " + n.Name + " is on and not rebooting, run there", startCommand, n.Name}}
	case n.Name == f.partner() && slices.ContainsFunc(f.Mirrors, model.MirrorView.Connected),
		hasTrait(effects, problem.MayRun):
		return []Step{{n.Name + " may be running. Check the network, and run there", "hb status", n.Name}}
	}
	return usual
}

// override offers the safe way first, and then the commands that continue without the lost node n, with their risk.
func (f *facts) override(n cluster.NodeView) []Step {
	steps := []Step{{Text: "The safe way is to start " + n.Name + ", reconnect it, or reset it if it hangs"}}
	if n.Left || n.Maintenance != nil && n.Maintenance.Left {
		steps[0] = Step{"The safe way is to run on " + n.Name, startCommand, n.Name}
	}
	if f.Maintenance {
		steps = append(steps, Step{"Or let the cluster decide, which may reset a node that is cut off. Run on each node that is up, beginning with " + f.Node, "hb maint off", f.Node})
	}
	risk := "Or continue without it, which loses no data"
	if loss := n.Override.DataLoss; loss.Text != "" {
		risk = "Or take a risk: " + loss.Text
	}
	text := risk + ". Make sure that " + n.Name + " is powered off. Only then run on " + f.Node
	for _, command := range n.Override.Commands {
		words := strings.Fields(command)
		for i := range words {
			words[i] = word(words[i])
			if i == 0 && words[i] == "hb_takeover" {
				words[i] = "hb takeover"
			}
		}
		steps, text = append(steps, Step{text, strings.Join(words, " "), f.Node}), "Then run"
	}
	return steps
}

// nextForDisk offers a replacement only while the other disk is good.
func (f *facts) nextForDisk(m model.MirrorView, usual []Step) (steps []Step) {
	failed := slices.DeleteFunc(f.failedDisks(m), func(node string) bool { return node == UnnamedPeer })
	for _, node := range failed {
		steps = append(steps, Step{"If the disk of " + node + " works again, run there", "drbdadm attach " + word(m.Name), node})
	}
	if len(failed) != 1 || m.Group == "" || !oneOf("UpToDate", m.Disk, m.PeerDisk) {
		return append(usual, steps...)
	}
	return append(steps, Step{"If the disk of " + failed[0] + " does not recover, replace it and run",
		"hb disk replace " + word(f.group(m.Group).Label()) + " " + word(failed[0]), f.Node})
}

// nextForConnection covers both ends, because DRBD cannot tell a peer that is StandAlone from a broken link.
func (f *facts) nextForConnection(m model.MirrorView, usual []Step) []Step {
	resource, peer := word(m.Resource()), f.partner()
	switch {
	case m.Problem != "":
		return f.stepsOf(model.KindMirrorUnknown, cluster.Problem{Subject: m.Name, Node: f.Node})
	case m.Connection == "StandAlone":
		return []Step{{"To connect the mirror again, run on " + f.Node, "drbdadm connect " + resource, f.Node}}
	case m.Name == "", peer == "", m.Connected():
		return usual
	}
	return append(usual, Step{"If the mirror is StandAlone on " + peer + ", run there", "drbdadm connect " + resource, peer},
		Step{"If it is down on " + peer + ", run there", "drbdadm up " + resource, peer})
}

func (f *facts) scrub(m model.MirrorView) Step {
	command := "drbdadm scrub " + word(m.Resource()) + " --wait"
	if n := m.Scrub.OverLimit; n > 0 {
		return Step{"This is too much for bit rot. Unless a node was reverted or a backing disk was written directly, let the checksums decide, which can be undone",
			fmt.Sprintf("%s --limit=%d", command, n), f.Node}
	}
	return Step{"Unless a scrub has just left these blocks undecided, let one repair what its checksums prove, which can be undone", command, f.Node}
}

// chooseCopy returns the steps that overwrite the differing blocks of one node. drbdd refuses that on the active node.
func (f *facts) chooseCopy(m model.MirrorView) []Step {
	steps := []Step{{Text: `Your own choice applies to all blocks that still differ, and loses the other copy of each, even if each disk has some good ones. The node that loses its copy must be the standby; see "The disks differ" in the runbook`}}
	if g := f.group(m.Group); g.Owner != "" {
		steps = append(steps, Step{"If the bad copy is on " + g.Owner + ", which is active, first run", "hb move " + word(g.Label()), f.Node})
	}
	return append(steps,
		Step{"To keep the copy of " + f.Node + ", run there", "drbdadm invalidate-remote --reset-bitmap=no " + word(m.Name), f.Node},
		Step{"Or, to overwrite it with the peer's copy, run on " + f.Node, "drbdadm invalidate --reset-bitmap=no " + word(m.Name), f.Node})
}
