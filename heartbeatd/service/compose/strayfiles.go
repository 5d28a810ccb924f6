package compose

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// expendable matches the paths in a container that hold no data of the service: what the engine provides, accounts that an
// entrypoint adds, logs, caches and temporary files.
var expendable = regexp.MustCompile(`(?i)^/(dev|proc|sys|run|var/run|var/lock|var/lib/apt)/` +
	`|^/etc/(hosts|hostname|resolv\.conf|mtab|localtime|timezone|(passwd|group|g?shadow|sub[ug]id)-?)$` +
	`|/[._]*(logs?|(py)?caches?|te?mp)_*/` +
	`|([._]log([.-][0-9.-]+)?(\.gz)?|\.(pid|lock|tmp|cache|pyc)|/\.[a-z]+_history)$`)

// localPaths returns the paths in the container that a failover may lose, as the user has declared them.
func (c container) localPaths() (paths []string) {
	for word := range strings.SplitSeq(c.Config.Labels[labelLocal], ",") {
		if word = strings.TrimSpace(word); path.IsAbs(word) {
			paths = append(paths, path.Clean(word))
		}
	}
	return paths
}

// accepts reports whether a file outside the mounts is in one of the localPaths. A mount must be named itself.
func (c container) accepts(file string) bool {
	return slices.ContainsFunc(c.localPaths(), func(dir string) bool { return below(file, dir) })
}

// strayFile returns a file with data that the container has written outside its mounts, or "".
func (c container) strayFile(ctx context.Context) (string, error) {
	out, err := c.engine.run(ctx, "container", "diff", c.ID)
	for _, file := range changedLeaves(out) {
		mounted := slices.ContainsFunc(c.Mounts, func(m mount) bool { return m.Destination == file })
		if !mounted && !expendable.MatchString(file) && !c.accepts(file) && c.mayHoldData(file) {
			return file, nil
		}
	}
	return "", err
}

// changedLeaves returns the added and changed paths in the output of "diff" that have no other changes below them.
func changedLeaves(diff string) (files []string) {
	parents := map[string]bool{}
	for line := range strings.Lines(diff) {
		change, file, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		parents[path.Dir(file)] = true
		if (change == "A" || change == "C") && path.IsAbs(file) {
			files = append(files, file)
		}
	}
	slices.Sort(files)
	return slices.DeleteFunc(files, func(file string) bool { return parents[file] })
}

// mayHoldData leaves out directories, links, sockets and empty files, which "diff" does not tell apart.
func (c container) mayHoldData(file string) bool {
	layer := c.GraphDriver.Data.UpperDir
	if layer == "" {
		return true
	}
	info, err := os.Lstat(filepath.Join(layer, file))
	if err != nil {
		return !c.live() || !errors.Is(err, fs.ErrNotExist) // A running container may have removed it since.
	}
	return info.Mode().IsRegular() && info.Size() > 0
}

// Finding is a container with data outside its mounts.
type Finding struct {
	Engine, Container string
	File              string // This is one of the files.
	Kept              bool   // The container is no longer in use.
}

// Survey examines the containers on this node. args are those of the resource in haresources.
func Survey(ctx context.Context, args []string) (list []Finding, err error) {
	a := &agent{path: filepath.Clean(args[0]), wanted: strings.Join(args[1:], " ")}
	var failures []error
	for _, e := range a.engines() {
		all, err := e.list(ctx)
		failures = append(failures, err)
		for _, c := range a.kept(all) {
			list = append(list, Finding{Engine: string(e), Container: c.Name, File: c.Config.Labels[labelKeptFile], Kept: true})
		}
		for _, c := range a.own(all) {
			file, err := c.strayFile(ctx)
			if failures = append(failures, err); file != "" {
				list = append(list, Finding{Engine: string(e), Container: c.Name, File: file, Kept: !c.live() && a.readRecord() == nil})
			}
		}
	}
	return list, errors.Join(failures...)
}
