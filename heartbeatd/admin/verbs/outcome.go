package verbs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/status/overview"
	"example.org/classicha.git/heartbeatd/status/proof"
)

// This file decides for all verbs whether they have left the groups working. A verb does not answer for a fault that it
// has found, unless its task was to make that group run.

const (
	// proofTime is how long a verb waits for a start that it has not requested itself, and for the proofs.
	proofTime = 90 * time.Second
	// faultTime is how long a fault must last. The report of a peer may be on its way.
	faultTime = 3 * time.Second
)

// errNotWorking marks the error of a verb that has carried out its steps.
var errNotWorking = errors.New("")

// expectation is how a group must be when a verb ends.
type expectation struct {
	Node    string   // The group has last worked on this node.
	Excused []string // The group may be in these states of package overview.
	Proofs  []string // These proofs have passed, and must not fail.
}

// expectations has the groups by groupID. A group that it lacks was added or started by the verb, and has no excuse.
type expectations map[string]expectation

func groupID(v cluster.View, g cluster.GroupView) string {
	twin := func(o cluster.GroupView) bool {
		return o.Home == g.Home && o.Key == g.Key && !slices.Equal(o.Resources, g.Resources)
	}
	if slices.ContainsFunc(v.Groups, twin) {
		return g.Home + "/" + strings.Join(g.Resources, " ")
	}
	return g.Home + "/" + g.Key
}

// expectationsOf returns what holds in a View, as far as the named proofs go.
func expectationsOf(v cluster.View, proofs ...string) expectations {
	all := expectations{}
	for i, state := range overview.Availabilities(v) {
		g := v.Groups[i]
		if g.Disabled {
			continue
		}
		e, listens := expectation{Node: g.Owner}, false
		for _, p := range g.Proofs {
			listens = listens || p.Name == proof.Reachable && p.State == proof.Passed
			if p.State == proof.Passed && slices.Contains(proofs, p.Name) && canProve(v, g, p) { // A new standby may only reveal a fault.
				e.Proofs = append(e.Proofs, p.Name)
			}
		}
		switch {
		case state == overview.Down, state == overview.Changing:
			e = expectation{Excused: []string{overview.Down, overview.Changing, overview.Unreachable}}
		case state == overview.Unreachable:
			e.Node, e.Excused = "", []string{overview.Unreachable}
		case !listens: // A verb that turns the proofs on only makes the fault visible.
			e.Excused = []string{overview.Unreachable}
		}
		all[groupID(v, g)] = e
	}
	return all
}

// noteGroups records what the verb finds. Without a status, every group is one that the verb has started.
func (c *call) noteGroups(ctx context.Context) {
	c.expected = expectations{}
	if v, err := c.status(ctx); err == nil {
		c.expected = expectationsOf(v, proof.Service, proof.Reachable)
	}
}

// excuseNewGroups lets a service that has never listened on its virtual IP be configured after the setup, as finishGroups advises.
func (c *call) excuseNewGroups(ctx context.Context) {
	v, _ := c.status(ctx)
	for _, g := range v.Groups {
		if _, known := c.expected[groupID(v, g)]; !known && c.expected != nil && notListening(v, g.Key) != "" {
			c.expected[groupID(v, g)] = expectation{Excused: []string{overview.Unreachable}}
		}
	}
}

// answerFor takes the excuses from a group that the verb is to start, restart or move.
func (e expectations) answerFor(v cluster.View, g cluster.GroupView) {
	if found, ok := e[groupID(v, g)]; ok {
		found.Excused = nil
		e[groupID(v, g)] = found
	}
}

// worksOn records the node on which a group has last worked.
func (e expectations) worksOn(v cluster.View, g cluster.GroupView, node string) {
	found := e[groupID(v, g)]
	found.Node = node
	e[groupID(v, g)] = found
}

// shortfall says how far a group is from its expectation.
type shortfall struct {
	grade grade
	text  string
}

type grade uint8

const (
	met      grade = iota
	untested       // A proof that had not passed before is being made. It may never be.
	pending        // A start, or a proof that had passed, is still missing.
	broken
)

func (e expectation) judge(v cluster.View, g cluster.GroupView, state string) (worst shortfall) {
	switch {
	case g.Disabled, slices.Contains(e.Excused, state):
		return worst
	case state == overview.Changing:
		return shortfall{pending, "group " + g.Label() + " is not up yet" + causeOf(v, g)}
	case state != "" && g.Owner == "":
		return shortfall{broken, "group " + g.Label() + " is " + state + causeOf(v, g)}
	case state != "":
		return shortfall{broken, "group " + g.Label() + " is " + state + " on " + g.Owner + causeOf(v, g)}
	}
	has := func(kind string) bool {
		return slices.ContainsFunc(v.Health.Problems, func(p cluster.Problem) bool { return p.Kind == kind && p.Subject == g.Key })
	}
	for _, p := range g.Proofs {
		text := "group " + g.Label() + " runs on " + g.Owner + ", but " + p.Text
		switch required := slices.Contains(e.Proofs, p.Name); {
		case proof.Holds(p), p.Name == proof.Service && has(model.KindDegraded):
		case p.State == proof.Failed && required:
			return shortfall{broken, text + causeOf(v, g)}
		case p.State == proof.Failed, !canProve(v, g, p):
		case required:
			worst = shortfall{pending, text}
		case (p.Name == proof.Service || p.Name == proof.Reachable) && len(e.Excused) == 0 && worst.grade == met && !has(proof.KindMissing):
			worst = shortfall{untested, text}
		}
	}
	return worst
}

// canProve reports whether the nodes are there that a proof needs. The active node's part of the proof Reachable
// is made when it names the ports.
func canProve(v cluster.View, g cluster.GroupView, p cluster.ProofView) bool {
	var owner, standby bool
	for _, n := range v.Nodes {
		if n.Type != "ping" && n.Ours && n.Status == "active" && !n.Left && n.Maintenance == nil {
			owner, standby = owner || n.Name == g.Owner, standby || n.Name != g.Owner
		}
	}
	return owner && (standby || len(p.Ports) == 0)
}

// causeOf returns a colon and the worst problem of a group, or "".
func causeOf(v cluster.View, g cluster.GroupView) string {
	concerns := func(p overview.Problem) bool { return overview.Names(p.Subject, g) }
	for _, p := range overview.Of(v).Problems {
		if concerns(p) && !problem.Of(p.Kind).Is(problem.Foresight) || slices.ContainsFunc(p.Effects, concerns) {
			return ": " + p.Text
		}
	}
	return ""
}

// worstShortfall asks the active node of each group, because a peer's view may be a heartbeat behind.
func (c *call) worstShortfall(ctx context.Context, e expectations) (worst shortfall, _ error) {
	first, err := c.status(ctx)
	if err != nil {
		return worst, err
	}
	views := []cluster.View{first}
	for _, node := range c.Reached() {
		if node != first.Node && slices.ContainsFunc(first.Groups, func(g cluster.GroupView) bool { return g.Owner == node }) {
			if v, err := c.View(ctx, node); err == nil {
				views = append(views, v)
			}
		}
	}
	for _, v := range views {
		for i, state := range overview.Availabilities(v) {
			g := v.Groups[i]
			if g.Owner != v.Node && slices.ContainsFunc(views, func(o cluster.View) bool { return o.Node == g.Owner && ownsIn(o, g) }) {
				continue
			}
			wanted := e[groupID(v, g)]
			if refuseMaintenance(v) != nil { // The operator has asked that nothing starts.
				wanted.Excused = []string{overview.Down, overview.Changing}
			}
			if found := wanted.judge(v, g, state); found.grade > worst.grade {
				worst = shortfall{found.grade, found.text + wayBack(v, g, wanted.Node)}
			}
		}
	}
	return worst, nil
}

func ownsIn(v cluster.View, g cluster.GroupView) bool {
	same, _ := groupIn(v, g)
	return same.Owner == v.Node
}

// wayBack returns a line about the node on which a group has last worked, or "" if it has not left that node.
func wayBack(v cluster.View, g cluster.GroupView, node string) string {
	if node == "" || node == g.Owner {
		return ""
	}
	if g.Owner == "" {
		return fmt.Sprintf("\nIt has last worked on %s. To start it again, run: hb start %s", node, quoted(g.Label()))
	}
	command := "hb move " + quoted(g.Label()) + " " + node
	if slices.ContainsFunc(g.Unfit, func(u cluster.UnfitView) bool { return u.Node == node }) && onlyFilesDiffer(v, g, node) {
		command += " --force"
	}
	return fmt.Sprintf("\nIt has last worked on %s. Unless the service has converted its data on %s, go back with: %s", node, g.Owner, command)
}

// awaitExpected fails unless the groups come to meet the expectations.
func (c *call) awaitExpected(ctx context.Context, e expectations) error {
	began := time.Now()
	sound := began.Add(proof.Interval) // A fault that shows at once may have been repaired since its last probe.
	return c.Await(ctx, 2*proofTime, func() (string, error) {
		worst, err := c.worstShortfall(ctx, e)
		if err != nil && time.Since(began) > proofTime {
			return "", err
		} else if err != nil {
			return err.Error(), nil
		}
		if worst.grade < broken {
			sound = time.Now()
		}
		switch late := time.Since(began) > proofTime; {
		case late && worst.grade <= untested:
			return "", nil
		case late, time.Since(sound) > faultTime:
			return "", fmt.Errorf("%s%w", worst.text, errNotWorking)
		}
		waiting, _, _ := strings.Cut(worst.text, "\n")
		return waiting, nil
	})
}

// requireWorking ends a verb whose steps have succeeded. Only its first call has an effect. A cluster that is not
// running has no groups for which the verb could answer.
func (c *call) requireWorking(ctx context.Context) error {
	e := c.expected
	if c.expected = nil; e == nil {
		return nil
	}
	if _, err := c.status(ctx); err != nil {
		return ctx.Err()
	}
	err := c.awaitExpected(ctx, e)
	if errors.Is(err, errNotWorking) {
		return fmt.Errorf("all steps are done, but %w\nSee \"hb status\"", err)
	}
	return err
}
