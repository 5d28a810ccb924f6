package verbs

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/setup"
	"example.org/classicha.git/heartbeatd/config"
)

// This file writes the files of hb init on this machine, and keeps it away from a cluster that runs here, whoever has
// configured it. With --apply, the preflight does that for all nodes.

// initFiles are in the order in which they are shown.
type initFiles []setup.File

func (list initFiles) set() files.Set {
	set := files.Set{}
	for _, f := range list {
		set[f.Name] = f.Text
	}
	return set
}

// understood reads the files as heartbeat would, on any machine.
func (list initFiles) understood(node string) error {
	_, found := list.load(node)
	if n := slices.IndexFunc(found, func(f config.Finding) bool { return f.Refuse || f.Level == config.Fail }); n >= 0 {
		return errors.New(found[n].Sentence())
	}
	return nil
}

func (list initFiles) load(node string) (*config.Config, config.Findings) {
	set := list.set()
	file := func(name string) config.File { return config.File{Name: name, Data: []byte(set[name]), Mode: 0o600} }
	return config.Load(config.Files{HA: file(config.HACfName), Authkeys: file(config.AuthkeysName), Haresources: file(config.HaresourcesName), Ext: file(config.ExtName)},
		config.Env{Hostname: node})
}

// place is where a file is written. With -d, those of DRBD are in that directory too.
func (i *initializing) place(name string) string {
	if i.usual() {
		return files.Path(path.Clean(i.Dir), name)
	}
	return path.Join(i.target, name)
}

// existing returns the names of the files that are there already.
func (i *initializing) existing(list initFiles) (names []string) {
	for _, f := range list {
		if i.Here.Exists(i.place(f.Name)) {
			names = append(names, f.Name)
		}
	}
	return names
}

// show prints the files without their secrets.
func (i *initializing) show(list initFiles) {
	for _, f := range list {
		text := config.RedactFile(f.Name, f.Text)
		if f.Name == config.AuthkeysName {
			text = "(secret, not shown)\n"
		}
		i.Printf("# ==> %s\n%s", i.place(f.Name), strings.TrimSuffix(text, "\n"))
	}
	if there := i.existing(list); len(there) > 0 {
		i.Printf("These files already exist and will be kept as FILE.DATE: %s", strings.Join(there, ", "))
	}
}

// put shows the files, asks, and writes them.
func (i *initializing) put(ctx context.Context, list initFiles, nodes []string, closed map[string]fs.FileMode) error {
	if err := i.mayWrite(ctx, list); err != nil {
		return err
	}
	if !i.Yes && (i.usual() || len(i.existing(list)) > 0) {
		if !i.Interactive() {
			return usageError("there is no terminal to ask for confirmation; add -y, or write to a new directory with -d DIR")
		}
		i.show(list)
		if !i.Agrees(ctx, "Write these files?") {
			return errors.New("nothing was written")
		}
		if err := i.mayWrite(ctx, list); err != nil { // The answer may have taken long.
			return err
		}
	}
	i.Record.NoteStep("Write the configuration files.")
	if err := i.writeFiles(ctx, list, closed); err != nil {
		return err
	}
	names := []string{i.place(list[0].Name)}
	for _, f := range list[1:] {
		names = append(names, f.Name)
	}
	i.Printf("%s: written for %s", strings.Join(names, "  "), strings.Join(nodes, " and "))
	return nil
}

// writeFiles keeps each old file as FILE.DATE. closed has the permissions that a file must not get.
func (i *initializing) writeFiles(ctx context.Context, list initFiles, closed map[string]fs.FileMode) error {
	var set host.Set
	for _, f := range list {
		set = append(set, host.File{Name: f.Name, Path: i.place(f.Name), Data: []byte(f.Text), Mode: fileMode(f) &^ closed[f.Name]})
	}
	return i.Here.PlaceConfig(ctx, i.target, set)
}

// deviceLine is a fence device with parameters, among which its password is.
var deviceLine = regexp.MustCompile(`(?m)^\s*stonith_host([ \t]+\S+){3}`)

// fileMode keeps a file with secrets from other users.
func fileMode(f setup.File) fs.FileMode {
	if f.Name == config.AuthkeysName || config.IsSecretFile(f.Name) || files.IsDRBD(f.Name) || deviceLine.MatchString(f.Text) || config.HasSecrets(f.Name, f.Text) {
		return 0o600
	}
	return 0o644
}

// join takes the files of another node.
func (i *initializing) join(ctx context.Context) error {
	if err := host.CheckLogin(i.source); err != nil {
		return usageError("%v", err)
	}
	if err := i.Reach(ctx, i.source, i.source); err != nil {
		return err
	}
	set, err := i.On(i.source).ReadConfig(ctx)
	if err != nil {
		return err
	}
	ha := set.Find(config.HACfName)
	if ha == nil || set.Find(config.AuthkeysName) == nil {
		return fmt.Errorf("%s has no configuration yet; run hb init there first, or run it here without --join", i.source)
	}
	own := i.Here.Env().Hostname
	c, _ := config.ParseHA(ha.Path, ha.Data, config.Env{Hostname: own})
	if !slices.Contains(c.Nodes, i.Local) {
		return fmt.Errorf("%s is not a node in the ha.cf of %s (its nodes are %s); add \"node %[1]s\" there and try again", own, i.source, strings.Join(c.Nodes, ", "))
	}
	var list initFiles
	closed := map[string]fs.FileMode{}
	for _, f := range set {
		list = append(list, setup.File{Name: f.Name, Text: string(f.Data)})
		closed[f.Name] = fs.ModePerm &^ f.Mode
		if f.ACL {
			closed[f.Name] |= 0o077
		}
	}
	if err := i.put(ctx, list, c.Nodes, closed); err != nil {
		return err
	}
	i.check(i.target, nil)
	i.Printf("Only the cluster's files were copied. To set up the services and mirrors of this node, run on %s: hb node add %s", i.source, own)
	return nil
}

const (
	changeAdvice       = "To add a service or a mirror, use hb add. To dissolve the cluster, use hb remove --all. See hb(8)"
	heartbeatIsRunning = "heartbeat is running on this node"
)

// inUse returns "" unless heartbeat runs here or, if mirrors is set, a DRBD resource may be up.
func (i *initializing) inUse(ctx context.Context, mirrors bool) string {
	if i.Here.HeartbeatRuns() {
		return heartbeatIsRunning
	}
	if !mirrors {
		return ""
	}
	switch up, err := i.Here.MirrorsUp(ctx); {
	case err != nil:
		return "drbdsetup does not answer, so a mirror may be up on this node"
	case len(up) > 0:
		return "the DRBD resource " + up[0] + " is up on this node"
	}
	return ""
}

func refuseInUse(reason string) error {
	return fmt.Errorf("%s, and hb init does not replace a configuration that is in use; nothing was changed.\n%s", reason, changeAdvice)
}

// mayWrite refuses to change the files of a running heartbeat, or of a mirror that is up.
func (i *initializing) mayWrite(ctx context.Context, list initFiles) error {
	for _, f := range list {
		file := i.place(f.Name)
		if !i.usual() && !i.Here.SameFile(file, files.Path(i.Dir, f.Name)) { // A link or a relative path can lead to the file in use.
			continue
		}
		if old, err := i.Here.ReadText(ctx, file); err == nil && old == f.Text {
			continue
		}
		// A first cluster may be set up over a mirror, and --join may restore the files of the mirror's own cluster.
		concernsMirror := files.IsDRBD(f.Name) || i.Here.Exists(file) && i.source == ""
		if reason := i.inUse(ctx, concernsMirror && !i.resumes); reason != "" {
			return refuseInUse(reason)
		}
	}
	return nil
}
