package verbs

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/internal/admin/change"
	"example.org/classicha.git/heartbeatd/internal/admin/files"
	"example.org/classicha.git/heartbeatd/internal/admin/run"
	"example.org/classicha.git/heartbeatd/internal/admin/storage"
	"example.org/classicha.git/heartbeatd/internal/manifest"
	"example.org/classicha.git/heartbeatd/internal/samefiles"
	"example.org/classicha.git/heartbeatd/remote"
)

// This file installs the configuration of a backup.

// sourceDir is the directory of the ha.cf that counts. The installed files count once the data is restored.
func (r *restoration) sourceDir() string {
	if r.progress.Stage >= storage.Copied {
		return r.Dir
	}
	return restoreDir + r.Dir
}

func (r *restoration) readFiles(context.Context) (err error) {
	set := remote.Here(r.sourceDir())
	if err := set.Closed(r.Local); err != nil {
		return err
	}
	r.files = files.Set{}
	for _, f := range set {
		r.files[f.Name] = string(f.Data)
	}
	if r.conf, err = r.files.Config(files.Env{Dir: r.sourceDir(), Heartbeat: sysenv.Env(r.sourceDir())}); err == nil {
		r.drbdConf, err = r.files.DRBD(r.Env(), r.Local)
	}
	if err != nil {
		return fmt.Errorf("%w\n%s", err, r.editAdvice())
	}
	return nil
}

func (r *restoration) savedFiles() map[string]samefiles.File {
	return sharedFiles(r.conf, restoreDir, r.Dir)
}

// sharedFiles returns the files below root that must be equal on all nodes, by their paths without root.
func sharedFiles(conf *config.Config, root, dir string) map[string]samefiles.File {
	spec := samefiles.SpecOf(conf, root+dir)
	for _, list := range [][]string{spec.Same, spec.PerNode} {
		for i := range list {
			list[i] = root + list[i]
		}
	}
	if spec.Secrets != "" {
		spec.Secrets = root + spec.Secrets
	}
	files := map[string]samefiles.File{}
	for name, f := range (&samefiles.Scanner{Verbatim: true}).Scan(spec).Files {
		shipped := spec.Ships(name) // The scripts of an old release must not replace the installed ones.
		if name, inside := strings.CutPrefix(name, root); inside && !shipped {
			files[name] = f
		}
	}
	return files
}

// assumeInstalled accepts a missing resource script or unit that the backup has. hb check examines the OCF agents.
func assumeInstalled(s *storage.State, g config.Group, saved map[string]samefiles.File) {
	for i, service := range s.Job.Services {
		name, _, _ := strings.Cut(service.Word, "::")
		template, _, _ := strings.Cut(name, "@")
		kind := ""
		if slices.ContainsFunc(g.Resources, func(r config.Resource) bool { return r.Raw == service.Word && r.Spec().IsOCF() }) {
			kind = "script"
		}
		for file := range saved {
			switch base := path.Base(file); {
			case saved[file].Origin == samefiles.Listed:
			case base == template+".service", base == template+"@.service":
				kind = "unit"
			case kind == "" && (base == name || base == name+".container"):
				kind = "script"
			}
		}
		for n := range s.Facts {
			if f := &s.Facts[n].Services[i]; f.Kind == "" {
				f.Kind = kind
			}
		}
	}
}

func (r *restoration) configSteps() []run.Step {
	job, all := r.everyNode()
	whole, nodes := &storage.State{Job: job}, change.List(r.Reached())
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
			return r.save(storage.Claimed)
		}},
		{Text: "Install the configuration of the backup on " + nodes + ".", Run: r.installFiles},
		{Text: "Check the configuration, and ask each fence device for its status. No node is fenced.", Run: func(ctx context.Context) error {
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
	owners, err := r.owners(ctx)
	if err != nil {
		return err
	}
	saved := r.savedFiles()
	r.warnOfGaps(saved)
	for _, f := range remote.Here(r.sourceDir()) {
		saved[strings.TrimPrefix(f.Path, restoreDir)] = samefiles.File{Entry: manifest.Entry{Path: f.Path, Kind: manifest.File}}
	}
	script, err := installScript(saved, sharedFiles(r.conf, "", r.Dir), path.Dir(r.program), owners)
	if err != nil {
		return err
	}
	script = "replaced=" + config.StateDir + "/backup/restore\n" + script + "systemctl daemon-reload\n"
	if _, err := r.Change(ctx, r.Local, script+"sync -f /etc"); err != nil {
		return err
	}
	if err := r.guard(ctx, r.conf, r.drbdConf, r.Local); err != nil {
		return err
	}
	for _, node := range r.Reached() {
		if text, err := os.ReadFile(restoreDir + "/etc/drbdd.cf"); err == nil {
			if _, err := r.Change(ctx, node, run.WriteFile("/etc/drbdd.cf", string(text))+"chmod 644 /etc/drbdd.cf"); err != nil {
				return err
			}
		}
		if node != r.Local {
			if err := r.installOnPeer(ctx, node); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *restoration) installOnPeer(ctx context.Context, node string) error {
	old, err := r.Shell().Read(ctx, r.Host(node), r.Dir)
	if err != nil {
		return err
	}
	n := &newcomer{call: r.call, name: node, joined: r.files, conf: r.conf, drbdConf: r.drbdConf}
	if err := n.exchangeKeys(ctx); err != nil {
		return err
	}
	return n.copyFiles(ctx, old)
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

const installFunctions = `mkdir -p -m 700 "${replaced%/*}" "$replaced"
displace() { # PATH
	[ -e "$1" ] || [ -L "$1" ] || return 0
	mkdir -p "$replaced${1%/*}"
	mv -T --backup=numbered "$1" "$replaced$1"
}
put_file() { displace "$2"; mkdir -p "${2%/*}"; cp -aT "$1" "$2"; chown -h "$3" "$2"; } # SOURCE PATH OWNER
put_directory() { [ -d "$2" ] || { displace "$2"; mkdir -p "$2"; }; chown "$3" "$2"; chmod --reference="$1" "$2"; }
`

// installScript makes the present files equal to the saved ones, and moves what it replaces to $replaced. The files in
// the directory kit stay, because they open the repository now, which may have moved since the backup.
func installScript(saved, present map[string]samefiles.File, kit string, owners ownerMap) (string, error) {
	script := installFunctions
	inKit := func(name string) bool {
		return kit != "/etc" && samefiles.Below(name, kit) && present[name].Origin == samefiles.Listed
	}
	for _, name := range slices.Sorted(maps.Keys(present)) { // A new package may have added files that the service would read.
		_, has := saved[name]
		if parent := saved[path.Dir(name)]; !has && parent.Kind == manifest.Dir && parent.Origin == samefiles.Listed && present[name].Kind != manifest.Ignored && !inKit(name) {
			script += run.Command("displace", name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(saved)) {
		f, function := saved[name], "put_file"
		_, exists := present[name]
		switch {
		case f.Kind == manifest.Ignored, f.Kind == manifest.Unknown, exists && (inKit(name) || f.Origin == samefiles.Installed):
			continue
		case f.Kind == manifest.Dir:
			function = "put_directory"
		}
		info, err := os.Lstat(f.Path)
		if err != nil {
			return "", err
		}
		uid, gid := owners.of(info)
		script += run.Command(function, f.Path, name, fmt.Sprintf("%d:%d", uid, gid))
	}
	return script, nil
}
