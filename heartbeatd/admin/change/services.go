package change

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/heartbeatd/wire/manifest"
	"example.org/classicha.git/internal/wording"
)

// This file copies the files of the services: resource scripts, units, and the paths under "same".

func (r *record) servicePaths() []string { return slices.Concat(r.ServiceFiles, r.ServiceDirs) }

// inScope returns a function that reports whether a scan has looked for a path.
func inScope(m *manifest.Manifest) func(name string) bool {
	roots, excluded := manifest.NewPatterns(m.Roots), manifest.NewPatterns(unexamined(m))
	return func(name string) bool { return roots.Cover(name) && !excluded.Cover(name) }
}

// unexamined returns the patterns of the paths of which a scan does not know whether they exist.
func unexamined(m *manifest.Manifest) []string {
	patterns := slices.Clone(m.Excluded)
	for _, e := range m.Entries {
		if e.Kind == manifest.Ignored || e.Kind == manifest.Unknown {
			patterns = append(patterns, e.Path)
		}
	}
	return patterns
}

// notOfServices reports whether another step writes a path.
func (c *Change) notOfServices(name string) bool {
	_, inSet := c.next[c.s.Local][files.Name(c.s.Dir, name)]
	return inSet || c.writes(name) || path.Base(name) == services.GuardName
}

func (c *Change) planServices(ctx context.Context) (err error) {
	c.services = map[string]*host.Services{}
	if c.Options.Services == NoServices {
		return nil
	}
	old, err := c.old[c.s.Local].Config(c.s.Env())
	sameScope := err != nil || reflect.DeepEqual(samefiles.SpecOf(old, c.s.Dir), samefiles.SpecOf(c.conf, c.s.Dir))
	if c.Options.Services == NewServices && sameScope {
		return nil
	}
	c.scan, err = c.s.Here.ScanServices(ctx, c.conf)
	before := c.scan
	if err == nil && !sameScope {
		before, err = c.s.Here.ScanServices(ctx, old)
	}
	if err == nil {
		c.saving.baseline, err = c.baselineOn(ctx, c.s.Local)
	}
	if err != nil {
		return err
	}
	wasCompared := inScope(before.Manifest)
	for _, e := range c.scan.Entries { // Its warning would take the change back a minute later.
		if e.Sum == samefiles.ReasonTooMany && !slices.Contains(before.Roots, e.Path) && !c.Options.KeepWarnings {
			return fmt.Errorf(`%s cannot be under "same", because %s; name a smaller directory, or put it on a mirror`, manifest.Printable(e.Path), e.Sum)
		}
	}
	if err := c.planWritten(ctx); err != nil {
		return err
	}
	for _, n := range c.nodes[1:] {
		p, err := c.s.On(n.name).CompareServices(ctx, c.scan)
		if err != nil {
			return err
		}
		p.Omit(func(name string) bool {
			waits := !c.notOfServices(name) && c.Options.Services == NewServices && wasCompared(name)
			c.saving.pending = c.saving.pending || waits
			return waits || c.notOfServices(name)
		})
		for _, text := range keepOthers(n.name, p, c.mayRemove(n.name)) {
			c.s.Printf("    %s", text)
		}
		c.addServices(n.name, p)
		if c.history.find(c.ID) == nil {
			c.planSaving(n, p, wasCompared)
		}
	}
	if c.history.find(c.ID) == nil && c.Options.Services == allServices {
		if err := c.planCommonEdits(ctx); err != nil {
			return err
		}
	}
	if len(c.services) > 0 && c.Options.Source != c.s.Local {
		return fmt.Errorf(`files of the services have yet to be copied from %s; run "hb apply" there, or "hb undo"`, c.Options.Source)
	}
	if len(c.ServiceFiles) > 0 {
		c.effects = append(c.effects, `A running service reads its new files when you reload it, or with "hb restart GROUP".`)
	}
	c.planTests()
	return nil
}

func (c *Change) addServices(peer string, p *host.Services) {
	for _, item := range p.Changes {
		c.services[peer] = p
		if item.Removal {
			c.effects = append(c.effects, item.Path+" "+item.Text+", and will be removed.")
		} else {
			c.effects = append(c.effects, item.Path+" "+item.Text+", and will be copied from "+c.s.Local+" to "+peer+".")
		}
	}
	for _, item := range p.Skipped {
		c.effects = append(c.effects, "Warning: "+item.Path+" "+item.Text+"; "+item.Remedy+".")
	}
}

// Differences says how many files below a path of the services are copied to or removed on the peers, or returns "".
func (c *Change) Differences(name string) string {
	var parts []string
	for _, peer := range slices.Sorted(maps.Keys(c.services)) {
		below := slices.DeleteFunc(slices.Clone(c.services[peer].Differences), func(d manifest.Difference) bool {
			return !services.Within(d.Path, name) || cmp.Or(d.Ours, d.Theirs).Kind == manifest.Dir
		})
		if len(below) > 0 {
			parts = append(parts, wording.Count(len(below), "file differs", "files differ")+" on "+peer)
		}
	}
	if len(parts) == 0 {
		return ""
	}
	return strings.Join(parts, ", ") + ", and will be copied"
}

// copyServices also lets the local systemd read the edited units. Otherwise only the peer would run the new version.
func (c *Change) copyServices(ctx context.Context, n *node) error {
	var units []string
	for _, item := range c.services[n.name].Changes {
		if strings.Contains(item.Path, "/systemd/") {
			units = append(units, item.Path)
		}
	}
	if err := c.s.Here.Systemctl(ctx, host.Reread, units...); err != nil {
		return err
	}
	copied, err := c.s.On(n.name).CopyConfig(ctx, host.Copy{Services: c.services[n.name]})
	switch {
	case err != nil:
		return onNode(n.name, err)
	case copied.ReloadError != "":
		return fmt.Errorf("%s: systemctl daemon-reload has failed: %s", n.name, copied.ReloadError)
	case c.lacksFiles(n):
		_, err = c.ask(ctx, n, true)
	}
	return err
}
