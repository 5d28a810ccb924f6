package change

import (
	"context"
	"fmt"
	"path"
	"reflect"
	"slices"

	"example.org/classicha.git/heartbeatd/internal/admin/files"
	"example.org/classicha.git/heartbeatd/internal/admin/run"
	"example.org/classicha.git/heartbeatd/internal/samefiles"
	"example.org/classicha.git/heartbeatd/internal/services"
	"example.org/classicha.git/heartbeatd/remote"
)

// This file handles the files of the services: resource scripts, units, and the paths under "same".

const servicesArchive = "old/services.tar"

func (c *Change) planServices(ctx context.Context) error {
	c.services = map[string]*remote.Plan{}
	if c.Options.Services == NoServices || len(c.nodes) == 1 {
		return nil
	}
	old, err := c.old[c.s.Local].Config(c.s.Env())
	if err != nil {
		old = c.conf
	}
	if c.Options.Services == NewServices && reflect.DeepEqual(samefiles.SpecOf(old, c.s.Dir), samefiles.SpecOf(c.conf, c.s.Dir)) {
		return nil
	}
	before, after := remote.ScanServices(old, c.s.Dir), remote.ScanServices(c.conf, c.s.Dir)
	for _, n := range c.nodes[1:] {
		p, err := c.s.Shell().Plan(ctx, c.s.Host(n.name), after)
		if err != nil {
			return err
		}
		edited, err := c.s.Shell().Plan(ctx, c.s.Host(n.name), before)
		if err != nil {
			return err
		}
		p.Omit(func(name string) bool { return path.Base(name) == services.GuardName }) // Each node writes its own.
		// Only a file that was equal before has its previous version on the peer.
		if c.Options.Services == NewServices {
			p.Omit(edited.Has)
		} else if c.ServiceFiles == nil {
			copied, _ := p.Files()
			c.ServiceFiles, _ = edited.Files()
			c.ServiceFiles = slices.DeleteFunc(c.ServiceFiles, func(name string) bool { return !slices.Contains(copied, name) })
		}
		c.addServices(n.name, p)
	}
	if len(c.services) > 0 && c.Options.Source != c.s.Local {
		return fmt.Errorf(`files of the services have yet to be copied from %s; run "hb apply" there, or "hb undo"`, c.Options.Source)
	}
	if len(c.ServiceFiles) > 0 {
		c.effects = append(c.effects, `A running service reads its new files when you reload it, or with "hb restart GROUP".`)
	}
	return nil
}

func (c *Change) addServices(peer string, p *remote.Plan) {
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

func (c *Change) copyServices(ctx context.Context, n *node) error {
	copied, err := c.s.Shell().CopyAll(ctx, c.s.Host(n.name), c.s.Dir, nil, nil, nil, c.services[n.name])
	if err != nil {
		return fmt.Errorf("%s: %w", n.name, err)
	}
	if copied.ReloadError != "" {
		return fmt.Errorf("%s: systemctl daemon-reload has failed: %s", n.name, copied.ReloadError)
	}
	_, err = c.preview(ctx, n)
	return err
}

// saveServices returns an archive of the files that are about to be replaced.
func (c *Change) saveServices(ctx context.Context) (files.Set, error) {
	if len(c.ServiceFiles) == 0 {
		return files.Set{}, nil
	}
	from := c.s.Local
	if i := slices.IndexFunc(c.nodes, func(n *node) bool { return c.services[n.name] != nil }); i >= 0 {
		from = c.nodes[i].name
	}
	archive, err := readBinary(ctx, c.s, from, "set -- "+run.Command(c.ServiceFiles...)+`tar -cP --acls --ignore-failed-read --no-recursion -- "$@" 2>/dev/null | base64`)
	return files.Set{servicesArchive: string(archive)}, err
}

// undoServices puts back the files that the undone change has replaced, and removes those that it has added.
func (c *Change) undoServices(ctx context.Context) error {
	i := max(slices.IndexFunc(c.nodes, func(n *node) bool { return n.history.find(c.Undoes) != nil }), 0)
	archive, err := c.s.Run(ctx, c.nodes[i].name, run.Command("base64", historyDir+"/"+c.Undoes+"/"+servicesArchive))
	if err != nil {
		return err
	}
	return c.onAll(ctx, "archive() { printf %s "+remote.Quote(archive)+" | base64 -d; }\nset -- "+run.Command(c.ServiceFiles...)+`archive | tar -xpP --acls
for file; do archive | tar -tP -- "$file" >/dev/null 2>&1 || rm -f "$file"; done
sync -f /etc
[ ! -d /run/systemd/system ] || systemctl daemon-reload`)
}
