// Package writes observes where running services keep their data. Settings only predict that: a package can have another
// default, and an operator can mistype a directory.
//
//	Service --> its processes --> the files that they have open or mapped for writing --> Usage
//
// The files come from /proc, and their file systems from the mount tables, so the mount namespace of a process does not
// matter. Observe accesses only files on local disks: never one on a mirror, a network file system or FUSE. Reading
// /proc can still wait for a process that hangs, so a daemon calls Observe in a child process.
package writes

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/services"
)

// Service says how the processes of one resource are found. Each field adds some, and so do their descendants.
type Service struct {
	Name    string   // This is the script or unit, without arguments.
	Word    string   // This is its word in haresources, if it is a stock service. Other words may have secrets.
	Cgroups []string // These are the cgroups of its units.
	Mark    string   // Its script has passed this variable, as NAME=VALUE, on to the processes that it has started.
	Guest   string   // This is the name of a libvirt guest.
	Project string   // This file lists the IDs of its containers.

	StateDirs []string // These are the absolute paths of StateDirectory= of its units.
	Known     []File   // These were certain before. They still count after a close, until the service starts again.
	Closed    []string // A CloseWatch has reported these files.
}

// Query names the services of one group.
type Query struct {
	Services []Service
	Mirrored []string // These mount points move with a group. A DRBD device always does.
	Exclude  []string // Files in these directories are no data.
}

// Usage is what one service has been seen to write.
type Usage struct {
	Service  string
	Running  bool
	OnMirror bool   // It has a file open for writing on storage that moves.
	Local    []File // These are its data files on this node's own disks, the certain ones first.
	Closed   []File // These are those of Service.Closed that seem to be data.

	Databases []string // These data directories of PostgreSQL are on storage that moves. Linked takes them.
}

// File is a data file.
type File struct {
	Path    string // This is the host's name for it, if the host has one.
	Dir     string // This directory holds it and the related files.
	Certain bool   // It belongs to a known database, or lies in a StateDirectory=. Any other may be of no value.
	InImage bool   // It is in the writable layer of a container, and has the container's name for it.
}

// maxFiles bounds Usage.Local. Further files of a directory are left out first.
const maxFiles = 32

// Observe returns the usage of each service. Without root, it sees only the caller's own processes.
func Observe(ctx context.Context, q Query) []Usage {
	all, disks := readProcesses(), newStorage(q.Mirrored)
	list := make([]Usage, len(q.Services))
	for i, s := range q.Services {
		o := observation{Service: s, storage: disks, exclude: q.Exclude, usage: Usage{Service: s.Name}, seen: map[string]bool{}}
		o.run(all.of(ctx, s))
		list[i] = o.usage
	}
	return list
}

// Processes returns the PIDs of each service.
func Processes(ctx context.Context, list []Service) [][]int {
	all, pids := readProcesses(), make([][]int, len(list))
	for i, s := range list {
		for _, p := range all.of(ctx, s) {
			pids[i] = append(pids[i], p.pid)
		}
	}
	return pids
}

// home is a directory that is known to be for data.
type home struct {
	seen string // The service calls it so.
	host string // It is empty unless the directory is on a local disk, and the host can reach it.
}

type observation struct {
	Service
	storage *storage
	exclude []string

	homes []home
	seen  map[string]bool // These files have been judged.
	usage Usage
}

func (o *observation) run(processes []process) {
	if o.usage.Running = len(processes) > 0; !o.usage.Running {
		return
	}
	for _, dir := range o.StateDirs {
		o.homes = append(o.homes, home{dir, o.storage.resolve(dir)})
	}
	for _, p := range processes {
		view, database := o.storage.viewOf(p), services.IsDatabase(p.name, o.Name)
		if database {
			o.addWorkingDir(view, p)
		}
		for _, f := range p.writtenFiles(func(name string) bool { return o.seen[view.id+name] }) {
			o.seen[view.id+f.name] = true
			o.judge(view, f, database)
		}
	}
	began := startOf(processes)
	for _, h := range o.homes { // A file may be open only for a moment.
		if name := o.storage.changedFile(h.host, began); name != "" {
			o.add(File{Path: name, Dir: h.host, Certain: true})
		}
	}
	for _, f := range o.Known {
		if o.storage.resolve(f.Path) == f.Path && changedSince(f.Path, began) {
			o.add(f)
		}
	}
	o.usage.Local = abridge(o.usage.Local)
	o.judgeClosed(began)
}

// addWorkingDir asks a database for its data directory: each of the known ones makes that its working directory.
func (o *observation) addWorkingDir(v *view, p process) {
	dir := p.link("cwd")
	if !path.IsAbs(dir) || dir == "/" || slices.ContainsFunc(o.homes, func(h home) bool { return h.seen == dir }) {
		return
	}
	h := home{seen: dir}
	switch m := v.holding(dir); o.storage.kindOf(m) {
	case localDisk:
		h.host = o.storage.hostPath(m, dir)
	case moving: // The links of a container mean nothing to the host.
		if services.IsPostgres(p.name) && o.storage.hostPath(m, dir) == dir && !o.storage.isLayer(v.holding("/")) {
			o.usage.Databases = append(o.usage.Databases, dir)
		}
	case other:
	}
	o.homes = append(o.homes, h)
}

func (o *observation) judge(v *view, f openFile, database bool) {
	m := v.mountOf(f)
	kind := o.storage.kindOf(m)
	o.usage.OnMirror = o.usage.OnMirror || kind == moving || catalog.IsDRBDDevice(f.name)
	if kind != localDisk || f.isOutput() {
		return
	}
	name := cmp.Or(o.storage.hostPath(m, f.name), f.name)
	found := File{Path: name, Dir: dirOf(name), Certain: database && f.randomAccess, InImage: o.storage.isLayer(m)}
	scratch := isScratch(f.name) || isScratch(name)
	if found.Certain { // A database may keep a log that it needs in a directory for logs.
		scratch = isScratch(path.Base(name))
	}
	for _, h := range o.homes {
		dir := cmp.Or(h.host, h.seen)
		if rest, inside := strings.CutPrefix(name, dir+"/"); inside {
			found.Dir, found.Certain, scratch = dir, true, isScratch(rest)
		}
	}
	if !scratch && !services.Within(f.name, o.exclude...) && f.isRegular() {
		o.add(found)
	}
}

func (o *observation) add(f File) {
	excluded := func(h home) bool { return f.Dir == h.host && services.Within(h.seen, o.exclude...) }
	if !services.Within(f.Path, o.exclude...) && !slices.ContainsFunc(o.homes, excluded) {
		o.usage.Local = append(o.usage.Local, f)
	}
}

// abridge sorts the files, and keeps the first few of each directory.
func abridge(files []File) (list []File) {
	const perDir = 4
	for _, certain := range []bool{true, false} {
		some := slices.DeleteFunc(slices.Clone(files), func(f File) bool { return f.Certain != certain })
		slices.SortFunc(some, func(a, b File) int { return strings.Compare(a.Path, b.Path) })
		count := map[string]int{}
		for _, f := range slices.Compact(some) {
			if count[f.Dir]++; count[f.Dir] <= perDir && len(list) < maxFiles {
				list = append(list, f)
			}
		}
	}
	return list
}

// Stranded returns the file that shows best that a failover would leave data of the service behind. If no file is certain,
// that is suspected only of a service that writes nothing to its mirror.
func (u Usage) Stranded() (f File, found bool) {
	if len(u.Local) == 0 || u.OnMirror && !u.Local[0].Certain {
		return f, false
	}
	return u.Local[0], true
}
