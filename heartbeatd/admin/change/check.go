package change

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// parse reads the new files with this program's parsers.
func (c *Change) parse() (err error) {
	c.conf, err = c.next[c.s.Local].Config(c.s.Env())
	if err == nil && c.touchesDRBD(c.nodes[0]) {
		_, err = c.next[c.s.Local].DRBD(c.s.Env(), c.s.Local)
	}
	return err
}

func (c *Change) touchesDRBD(n *node) bool {
	return slices.ContainsFunc(changedNames(c.old[n.name], c.next[n.name]), readByDrbdadm) || slices.Contains(n.Unadjusted, "?") && !c.onlyStops()
}

// load finds out what the steps need to know.
func (c *Change) load(ctx context.Context) error {
	if err := c.parse(); err != nil {
		return err
	}
	if witness := c.witness(); witness != "" {
		var err error
		if c.keysByHand, err = c.s.ReachWitnessForKeys(ctx, c.conf.Ext.Quorum); err != nil {
			return fmt.Errorf("the witness needs new keys: %w\nIf you have copied the output of hb_keygen --witness there yourself, use --without=%s", err, witness)
		}
	}
	if c.Options.Services == allServices {
		guards := c.guards(c.next[c.s.Local])
		for _, n := range c.nodes {
			n.unguarded, _ = c.s.On(n.name).Unguarded(ctx, guards)
		}
	}
	return c.planServices(ctx)
}

// check asks each node what the new files would do.
func (c *Change) check(ctx context.Context) error {
	if err := c.load(ctx); err != nil {
		return err
	}
	if secrets := c.conf.Ext.Quorum.Bucket.Secrets; c.Undoes == "" && slices.Contains(c.ServiceFiles, secrets) { // The daemons would notice only within an hour.
		if err := c.s.Here.CheckBucket(ctx, c.conf); err != nil {
			return fmt.Errorf("the witness cannot be used with the changed %s: %w", secrets, err)
		}
	}
	c.planDrbdd()
	for _, n := range c.nodes {
		if err := c.checkDrbdd(ctx, n); err != nil {
			return err
		}
		stopped := n.view == nil // Only a check tells whether it would start again.
		if stopped && c.onlyStops() || !c.concerns(n) && (!stopped || c.Options.Services != allServices) {
			continue
		}
		steps, err := c.ask(ctx, n, !c.lacksFiles(n))
		if err != nil {
			return err
		}
		if len(steps) > 0 {
			c.effects = append(c.effects, c.withGroupNames(fmt.Sprintf("On %s, heartbeat will %s.", n.name, strings.Join(steps, ", "))))
		}
	}
	for _, t := range c.tests {
		if t.node != c.s.Local || len(c.Written) > 0 { // The files are not there yet.
			continue
		}
		if err := c.testService(ctx, t); err != nil {
			return err
		}
	}
	if err := c.planRebinds(ctx); err != nil {
		return err
	}
	return c.refuseMaintenance()
}

// refuseMaintenance refuses a change of resources that a node would defer, because it could be neither verified nor taken
// back. With KeepWarnings, such a change may wait for the end of the mode, unless a service must be restarted.
func (c *Change) refuseMaintenance() error {
	const name = config.HaresourcesName
	for _, n := range c.nodes {
		if n.view != nil && n.view.Maintenance && !equivalent(name, c.old[n.name][name], c.next[n.name][name]) && (c.Rebinds || !c.Options.KeepWarnings) {
			return fmt.Errorf(`%s is in maintenance mode, so a change of %s cannot be verified; run "hb maint off" there first`, n.name, name)
		}
	}
	return nil
}

// lacksFiles reports whether the node's planner could miss a script or a parameter that is still to be copied.
func (c *Change) lacksFiles(n *node) bool {
	isScript := func(name string) bool {
		return strings.HasPrefix(name, c.s.Dir+"/") || strings.Contains(name, "/systemd/")
	}
	return slices.ContainsFunc(c.Written, isScript) || c.services[n.name] != nil && slices.ContainsFunc(c.services[n.name].Differences, func(d manifest.Difference) bool {
		return d.Theirs == nil || d.Ours != nil && d.Ours.Mode != d.Theirs.Mode || strings.HasPrefix(d.Path, c.s.Dir+"/")
	})
}

func (c *Change) withGroupNames(text string) string {
	for _, g := range c.conf.Resources.Groups {
		for _, end := range []string{" ", ",", "."} {
			text = strings.ReplaceAll(text, "group "+g.Key+end, "group "+g.Label()+end)
		}
	}
	return text
}

// ask lets the daemons of a node judge a private copy of its new files. With plan, it returns what a reload would do.
func (c *Change) ask(ctx context.Context, n *node, plan bool) ([]string, error) {
	next, on := c.next[n.name], c.s.On(n.name)
	if adjust, _ := c.mirrors(n, c.old[n.name], next); len(adjust) > 0 || c.touchesDRBD(n) {
		if err := errors.Join(c.checkDRBD(ctx, n, next, adjust), c.checkAddresses(n)); err != nil {
			return nil, err
		}
	}
	if !plan || n.Loaded == nil {
		return nil, c.checkHeartbeat(ctx, n)
	}
	preview, err := on.PlanReload(ctx, next)
	if preview.Refusal != "" {
		return nil, c.refusal(ctx, n, preview.Refusal)
	}
	return preview.Steps, err
}

func (c *Change) checkDRBD(ctx context.Context, n *node, set files.Set, adjust []string) error {
	if settings, err := c.settingsOf(set, n); len(settings) == 0 {
		return err
	}
	harmed, err := c.s.On(n.name).CheckDRBD(ctx, set, adjust)
	if err == nil && len(harmed) > 0 {
		return fmt.Errorf(`%s: the DRBD resource %s would lose its disk or its device; use "hb disk replace" to move a mirror to another disk`, n.name, harmed[0])
	}
	return err
}

func (c *Change) checkDrbdd(ctx context.Context, n *node) error {
	text := c.next[n.name][drbddCF]
	if text == "" || text == c.old[n.name][drbddCF] && c.Options.Services != allServices {
		return nil
	}
	why, err := c.s.On(n.name).CheckDrbdd(ctx, text)
	if err != nil || why == "" {
		return err
	}
	return c.refusal(ctx, n, "drbdd would not start: "+why)
}

// checkHeartbeat fails if heartbeat would not start with the new files. A running daemon reloads without a device that it
// needs for a start, so then only new failures count.
func (c *Change) checkHeartbeat(ctx context.Context, n *node) error {
	found, err := c.s.On(n.name).CheckHeartbeat(ctx, c.next[n.name])
	if err != nil || found.Starts {
		return err
	}
	var before host.Findings
	if n.view != nil {
		before, err = c.s.On(n.name).CheckHeartbeat(ctx, c.old[n.name])
	}
	why := ""
	for _, f := range found.Failures() {
		if !slices.ContainsFunc(before.Findings, func(old host.Finding) bool { return old.Text == f.Text }) {
			why += "\n    " + f.String()
		}
	}
	if err != nil || why == "" {
		return err
	}
	return c.refusal(ctx, n, "heartbeat would not start:"+why)
}

// refusal names the release of a peer if that may be the cause.
func (c *Change) refusal(ctx context.Context, n *node, why string) error {
	err := fmt.Errorf("%s refuses the change: %s", n.name, why)
	software, unknown := c.s.On(n.name).Software(ctx)
	if n.view != nil && n.view.Program != "" && software.AtLeast(n.view.Program) {
		software.Version = n.view.Program
	}
	if own := host.Own(); unknown == nil && !software.AtLeast(own.Version) {
		return fmt.Errorf("%w\n%s runs %s, and this command is %s. If that is the cause, upgrade %[2]s first", err, n.name, software, own)
	}
	return err
}
