package config

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/services"
)

// This file is the directive sync_writes of haext.cf, and the choice of the directories that need it.

// SyncWrites is the name of the directive.
const SyncWrites = "sync_writes"

// SyncDir is one such line. The innermost line decides for a directory.
type SyncDir struct {
	Dir  string
	Sync bool
}

// Value returns the arguments of the line.
func (s SyncDir) Value() string {
	if s.Sync {
		return "yes " + pathArgument(s.Dir)
	}
	return "no " + pathArgument(s.Dir)
}

// Reason is the comment of the line.
func (s SyncDir) Reason() string {
	if s.Sync {
		return "the service may answer before it syncs, so its writes are synchronous"
	}
	return "writes here are durable only when the service syncs them"
}

func parseSyncWrites(e *Ext, _, rest token, at func(token) Pos) ([]string, Findings) {
	const remedy = "write yes or no and one directory, as in: " + SyncWrites + " yes /var/www"
	all := words(rest.text, " \t", rest.col)
	if len(all) < 2 || !slices.Contains([]string{"yes", "no"}, strings.ToLower(all[0].text)) {
		return nil, extFail(at(rest), SyncWrites+": the line needs two values", remedy)
	}
	dirs, fs := parsePaths(SyncWrites, token{text: rest.text[all[1].col-rest.col:], col: all[1].col}, at)
	switch {
	case len(dirs) == 0:
		return nil, fs
	case len(dirs) > 1:
		return nil, extFail(dirs[1].Pos, SyncWrites+": a line has only one directory", "give each a line of its own, and put a path with spaces in quotes")
	case slices.ContainsFunc(e.SyncWrites, func(s SyncDir) bool { return s.Dir == dirs[0].Text }):
		return nil, extFail(dirs[0].Pos, fmt.Sprintf("%s: %q has a line already", SyncWrites, dirs[0].Text), "delete one of the two")
	}
	line := SyncDir{Dir: dirs[0].Text, Sync: strings.EqualFold(all[0].text, "yes")}
	e.SyncWrites = append(e.SyncWrites, line)
	return strings.SplitN(line.Value(), " ", 2), fs
}

// MirroredDirs returns the data directories of a group: the bind mounts from each of its mirrors, or else the mount point.
// It leaves out a mirror that is read-only or has the option sync.
func MirroredDirs(group []catalog.Spec) (dirs []string) {
	for _, s := range group {
		if !catalog.IsDRBDDevice(s.FS.Device) || !path.IsAbs(s.FS.Dir) || s.FS.HasOption("ro", "sync") {
			continue
		}
		before := len(dirs)
		for _, bind := range group {
			if bind.FS.IsBind() && path.IsAbs(bind.FS.Dir) && services.Within(path.Clean(bind.FS.Device), path.Clean(s.FS.Dir)) {
				dirs = append(dirs, path.Clean(bind.FS.Dir))
			}
		}
		if len(dirs) == before {
			dirs = append(dirs, path.Clean(s.FS.Dir))
		}
	}
	return dirs
}

// WantedSyncDirs returns the lines for a group with a program that may answer before it syncs. The directories of its
// other services keep their speed.
func WantedSyncDirs(group []catalog.Spec) (lines []SyncDir) {
	var safe []string
	atRisk := false
	for _, s := range group {
		switch data, syncs := services.Syncs(s.Name); {
		case s.GuestDir() != "":
			safe = append(safe, s.GuestDir())
		case syncs:
			safe = append(safe, data...)
		case s.RunsProgram() && !services.IsTrigger(s.Name):
			atRisk = true
		}
	}
	if !atRisk {
		return nil
	}
	slices.Sort(safe)
	safe = slices.Compact(safe)
	for _, dir := range MirroredDirs(group) {
		if services.Within(dir, safe...) {
			continue
		}
		lines = append(lines, SyncDir{Dir: dir, Sync: true})
		for _, inner := range safe {
			if services.Within(inner, dir) {
				lines = append(lines, SyncDir{Dir: inner})
			}
		}
	}
	return lines
}

// UnchosenSyncDirs returns the lines that the groups need, and for whose directories haext.cf has none.
func (c *Config) UnchosenSyncDirs() (lines []SyncDir) {
	for _, g := range c.Resources.Groups {
		lines = append(lines, WantedSyncDirs(g.Specs())...)
	}
	return slices.DeleteFunc(lines, func(wanted SyncDir) bool {
		return slices.ContainsFunc(c.Ext.SyncWrites, func(s SyncDir) bool { return s.Dir == wanted.Dir })
	})
}

// Specs describes the resources of the group.
func (g Group) Specs() (specs []catalog.Spec) {
	for _, r := range g.Resources {
		specs = append(specs, r.Spec())
	}
	return specs
}

// DirSyncEnv returns the variable that lists the mount points for which Filesystem adds the option dirsync to XFS. XFS
// ignores the flags of a directory when it creates, renames or deletes a file.
func (c *Config) DirSyncEnv() []string {
	var points []string
	for _, g := range c.Resources.Groups {
		specs := g.Specs()
		for _, s := range specs {
			own := slices.DeleteFunc(slices.Clone(specs), func(o catalog.Spec) bool { return !o.FS.IsBind() && o.FS != s.FS })
			if slices.ContainsFunc(c.Ext.SyncWrites, func(l SyncDir) bool { return l.Sync && services.Within(l.Dir, MirroredDirs(own)...) }) {
				points = append(points, s.FS.Dir)
			}
		}
	}
	if len(points) == 0 {
		return nil
	}
	return []string{"HA_DIRSYNC=::" + strings.Join(points, "::") + "::"}
}
