package verbs

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"

	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// This file installs the configuration of a backup.

// sourceRoot precedes the paths of the files that count. The installed files count once the data is restored.
func (r *restoration) sourceRoot() string {
	if r.progress.Stage >= storage.Copied {
		return ""
	}
	return restoreDir
}

func (r *restoration) readFiles(ctx context.Context) error {
	set, err := r.Here.ReadBackup(ctx, r.sourceRoot())
	if err != nil {
		return err
	}
	r.files = files.Set{}
	for _, f := range set {
		r.files[f.Name] = string(f.Data)
	}
	env := r.Env()
	env.Dir = r.sourceRoot() + r.Dir
	if r.conf, err = r.files.Config(env); err == nil {
		r.drbdConf, err = r.files.DRBD(r.Env(), r.Local)
	}
	if err != nil {
		return fmt.Errorf("%w\n%s", err, r.editAdvice())
	}
	r.saved, err = r.Here.SharedFiles(ctx, r.conf, restoreDir)
	return err
}

func (r *restoration) configSteps() []run.Step {
	job, all := r.everyNode()
	whole, nodes := &storage.State{Job: job}, change.List(r.Reached())
	install := "Install the configuration of the backup on " + nodes + "."
	var same []string
	for _, w := range r.conf.Ext.Same {
		same = append(same, w.Text)
	}
	if peers := r.Reached()[1:]; len(same) > 0 && len(peers) > 0 { // The files are not here yet, so they cannot be compared.
		install += " Files in " + change.List(same) + " that " + r.Local + " lacks are removed on " + change.List(peers) + "; a backup is kept."
		r.Removals = map[string][]string{}
		for _, node := range peers {
			r.Removals[node] = same
		}
	}
	steps := []run.Step{
		{Text: "On " + nodes + ", stop and disable the services, and mark any data that they have as stale.", Run: func(ctx context.Context) error {
			if err := r.perform(ctx, whole, storage.Hold, all...); err != nil {
				return err
			}
			for _, s := range r.states {
				if err := r.setupCluster(s.Job).MakeStandby(ctx, 1); err != nil {
					return err
				}
			}
			return r.save(ctx, storage.Claimed)
		}},
		{Text: install, Run: r.installFiles},
		{Text: "Check the configuration, and ask each fence device for its status. No node is fenced.", Run: func(ctx context.Context) error {
			if err := r.examine(ctx); err != nil { // What the units of the backup need is known only now.
				return err
			}
			return r.perform(ctx, whole, storage.TestConfig, all...)
		}},
	}
	if r.conf.Ext.Quorum.Witness != "" {
		steps = append(steps, run.Step{Text: "Check that the witness answers.", Run: func(ctx context.Context) error {
			return r.perform(ctx, whole, storage.TestWitness, 0)
		}})
	}
	return steps
}

func (r *restoration) installFiles(ctx context.Context) error {
	r.warnOfGaps(r.saved)
	present, err := r.Here.SharedFiles(ctx, r.conf, "")
	if err != nil {
		return err
	}
	saved := maps.Clone(r.saved)
	for name := range r.files {
		saved[files.Path(r.Dir, name)] = samefiles.File{Entry: manifest.Entry{Kind: manifest.File}}
	}
	if err := r.Here.Install(ctx, placements(saved, present, path.Dir(r.program)), r.owners(), config.StateDir+"/backup/restore"); err != nil {
		return err
	}
	settings, err := r.Here.ReadText(ctx, restoreDir+storage.DrbddSettingsFile)
	if err != nil {
		return err
	}
	for _, node := range r.Reached() {
		if settings != "" {
			err = change.EditDrbdd(ctx, r.Session, node, func(storage.DrbddSettings) storage.DrbddSettings { return storage.DrbddSettings(settings) })
		}
		if err == nil && node != r.Local {
			err = r.installOnPeer(ctx, node)
		}
		if err != nil {
			return err
		}
	}
	return r.guard(ctx, r.conf, r.drbdConf, r.Reached()...)
}

func (r *restoration) installOnPeer(ctx context.Context, node string) error {
	if err := r.exchangeKeys(ctx, node); err != nil {
		return err
	}
	own, _, err := r.filesFor(ctx, node, r.files)
	if err != nil {
		return err
	}
	return r.push(ctx, node, own)
}

func (r *restoration) warnOfGaps(saved map[string]samefiles.File) {
	for _, name := range slices.Sorted(maps.Keys(saved)) {
		if saved[name].Kind == manifest.Unknown {
			r.Printf("    Warning: %s is not installed, because %s; copy it from %s.", manifest.Printable(name), saved[name].Sum, restoreDir)
		}
	}
	for _, w := range r.conf.Ext.Same {
		if _, found := saved[w.Text]; !found && !samefiles.Below(w.Text, "/etc") {
			r.Printf("    Warning: %s is listed under same, but is not restored, because it is outside /etc.", w.Text)
		}
	}
	for _, w := range r.conf.Ext.PerNode {
		r.Printf("    Warning: %s is listed under per_node, and is not installed; %s has the version of one node.", w.Text, restoreDir)
	}
}

// placements make the present files equal to the saved ones. The files in the directory kit stay, because they open the
// repository now, which may have moved since the backup.
func placements(saved, present map[string]samefiles.File, kit string) (list []host.Placement) {
	inKit := func(name string) bool {
		return kit != "/etc" && samefiles.Below(name, kit) && present[name].Origin == samefiles.Listed
	}
	for _, name := range slices.Sorted(maps.Keys(present)) { // A new package may have added files that the service would read.
		_, has := saved[name]
		if parent := saved[path.Dir(name)]; !has && parent.Kind == manifest.Dir && parent.Origin == samefiles.Listed && present[name].Kind != manifest.Ignored && !inKit(name) {
			list = append(list, host.Placement{Path: name})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(saved)) {
		f := saved[name]
		_, exists := present[name]
		stays := exists && (inKit(name) || f.Origin == samefiles.Installed)
		if f.Kind != manifest.Ignored && f.Kind != manifest.Unknown && !stays {
			list = append(list, host.Placement{Source: restoreDir + name, Path: name})
		}
	}
	return list
}
