package verbs

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/design"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/setup"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/redact"
)

func (c *call) nameKept(d design.Difference) {
	for _, t := range design.Topics(d.Kept) {
		c.Printf("%s", redact.Text("Your setting is kept: "+t.Present()+".\n    Cost: "+t.Cost()+".\n    "+
			`"hb tune --reset=`+t[0].Name+`" would write `+t.Wanted()+"."))
	}
}

// stages returns the files after each stage of a difference. All of them can be parsed.
func (c *call) stages(set files.Set, d design.Difference) (after [design.Stages]files.Set, err error) {
	for stage := range design.Stages {
		if set, err = design.Apply(set, c.Env(), d.Stage(stage)); err != nil {
			return after, err
		}
		if _, err = set.Config(c.Env()); err != nil {
			return after, err
		}
		after[stage] = set
	}
	return after, nil
}

// applyStep returns a step that brings next into effect, or none if it equals old.
func (c *call) applyStep(text string, old, next files.Set) []run.Step {
	if maps.Equal(old, next) {
		return nil
	}
	return []run.Step{{Text: text, Run: func(ctx context.Context) error { return change.Apply(ctx, c.Session, next, change.Options{}) }}}
}

// withManagementLinks returns the files with heartbeats on the networks that lead to the targets, unless the operator
// has chosen the links.
func (c *call) withManagementLinks(ctx context.Context, set files.Set, ha *config.HA, targets []string) (files.Set, error) {
	inUse, standard := design.Links(ha)
	if !standard {
		return set, nil
	}
	links, err := c.ManagementLinks(ctx, ha.Nodes, targets, inUse, ha.UDPPort)
	if err != nil {
		return nil, err
	}
	e := set.Edit(c.Env())
	for _, l := range links {
		e.Add(config.HACfName, design.LinkLine(l.Name, l.Addresses[0].Is6(), ha.UDPPort))
	}
	return e.Done()
}

// withFencing returns the files with the devices of --fence, and with the links and the settings that follow from them.
func (c *call) withFencing(ctx context.Context, set files.Set) (files.Set, error) {
	conf, err := set.Config(c.Env())
	if err != nil || !c.has("fence") {
		return set, err
	}
	nodes := conf.HA.Nodes
	if len(nodes) != 2 {
		return nil, usageError(`--fence: with %d nodes, edit the stonith_host lines in ha.cf and run "hb apply"`, len(nodes))
	}
	a := setup.Answers{Nodes: []setup.Node{{Name: nodes[0]}, {Name: nodes[1]}}, ConfDir: c.Dir}
	for _, value := range c.options["fence"] {
		if err := a.AddDevice(value); err != nil {
			return nil, usageError("--fence: %v", err)
		}
	}
	if err := c.askPasswords(ctx, &a); err != nil {
		return nil, err
	}
	if a.Peers, err = reachedPeers(ctx, c.Session); err != nil {
		return nil, err
	}
	next, err := withDevices(set, c.Env(), &a)
	if err != nil {
		return nil, err
	}
	if next, err = c.withManagementLinks(ctx, next, conf.HA, a.ManagementHosts()); err != nil {
		return nil, err
	}
	next, d, err := c.withGroupSettings(ctx, set, next)
	c.nameKept(d)
	return next, err
}

// withDevices returns the files with the lines for the devices, in place of those for the same nodes.
func withDevices(set files.Set, env files.Env, a *setup.Answers) (files.Set, error) {
	byUser, nodes := map[string][]string{}, a.Names()
	all, secrets := a.FenceLines()
	for _, line := range all {
		user := strings.Fields(line)[1]
		byUser[user] = append(byUser[user], line)
	}
	e := set.Edit(env)
	for _, f := range secrets {
		e.SetSecrets(f.Name, f.Text)
	}
	for _, user := range []string{"*", nodes[1], nodes[0]} {
		lines := byUser[user]
		if len(lines) == 0 || reflect.DeepEqual(files.Find(config.HACfName, strings.Join(lines, "\n")), set.Find(config.HACfName, "stonith_host", user)) {
			continue
		}
		e.Remove(config.HACfName, "stonith_host", user)
		for _, line := range lines {
			e.Add(config.HACfName, line)
		}
	}
	return e.Done()
}

// requireInSync refuses unless the nodes are in contact and the mirrors have two current copies. A cluster could
// otherwise forget that a copy is stale.
func (c *call) requireInSync(ctx context.Context, mirrors []string) error {
	err := c.AwaitView(ctx, c.Local, 20*time.Second, func(v cluster.View) (string, error) {
		for _, n := range v.Nodes {
			if n.Type != "ping" && n.Status != "active" {
				return n.Name + " is not active", nil
			}
		}
		for _, d := range v.Disks {
			if name, _, _ := strings.Cut(d.Resource, "/"); slices.Contains(mirrors, name) && len(c.Nodes) > 1 && (d.Disk != "UpToDate" || d.PeerDisk != "UpToDate") {
				return fmt.Sprintf("the mirror %s needs two current copies, but its disks are %s and %s", d.Resource, d.Disk, d.PeerDisk), nil
			}
		}
		return "", nil
	})
	if err != nil {
		return fmt.Errorf("%w\nNothing was changed; see \"hb status\"", err)
	}
	return nil
}
