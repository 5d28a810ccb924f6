package host

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"example.org/classicha.git/heartbeatd/admin/remote"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/backup/demand"
	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/internal/proc"
)

// Backups brings a backup onto the local machine. The backup is extracted below a directory root.
type Backups interface {
	// FindProgram returns the absolute path of a command.
	FindProgram(name string) (string, error)
	// Extract runs the operator's command in root, with its output on the terminal, and flushes the file system of root.
	Extract(ctx context.Context, command []string, root string) error
	// Measure returns what a copy of a file or a directory needs, which is nothing if it is missing.
	Measure(ctx context.Context, path string) (demand.Files, error)
	// RemoveTree removes a file or a directory, if it exists.
	RemoveTree(ctx context.Context, path string) error
	// ReadBackup is ReadConfig below root.
	ReadBackup(ctx context.Context, root string) (Set, error)
	// SharedFiles returns the files below root that must be equal on all nodes, by their paths without root.
	SharedFiles(ctx context.Context, conf *config.Config, root string) (map[string]samefiles.File, error)
	// Install carries out the placements, and moves what they replace below the directory replaced.
	Install(ctx context.Context, list []Placement, owners Owners, replaced string) error
	// OwnersIn returns the IDs that own a directory and its contents. It returns none if the directory is empty.
	OwnersIn(ctx context.Context, dir string) (users, groups []int, err error)
	// ChangeOwners changes a directory and its contents, and flushes them. It must not be repeated, because the new ID
	// of one account may be the old ID of another.
	ChangeOwners(ctx context.Context, dir string, owners Owners) error
}

// Placement gives a path the contents and the mode of a source. Of a directory, it takes only the mode. Without a
// source, it moves the path away.
type Placement struct{ Source, Path string }

// Owners has the new ID for each old one that changes.
type Owners struct{ Users, Groups map[int]int }

func (o Owners) of(info fs.FileInfo) (uid, gid int) {
	translate := func(ids map[int]int, old uint32) int {
		if id, changes := ids[int(old)]; changes {
			return id
		}
		return int(old)
	}
	st := info.Sys().(*syscall.Stat_t)
	return translate(o.Users, st.Uid), translate(o.Groups, st.Gid)
}

// ParseAccounts reads the names and IDs of a passwd or group file.
func ParseAccounts(text string) map[string]int {
	ids := map[string]int{}
	for line := range strings.Lines(text) {
		if fields := strings.Split(line, ":"); len(fields) > 3 {
			_, seen := ids[fields[0]]
			if id, err := strconv.ParseUint(fields[2], 10, 31); err == nil && !seen {
				ids[fields[0]] = int(id)
			}
		}
	}
	return ids
}

func (l *local) FindProgram(name string) (string, error) {
	program, err := exec.LookPath(name)
	if err != nil {
		return "", err
	}
	return filepath.Abs(program)
}

func (l *local) Extract(ctx context.Context, command []string, root string) error {
	if err := os.MkdirAll(root, 0o700); err != nil {
		return err
	}
	result := proc.Run(ctx, proc.Command{Path: command[0], Args: command[1:], Dir: root,
		Stdout: os.Stdout, Stderr: os.Stderr, Grace: 10 * time.Second, KillLeftovers: true, DieWithCaller: true})
	if err := result.Failure(); err != nil {
		return err
	}
	return l.change(ctx, "backup.flush", root)
}

func (l *local) Measure(ctx context.Context, path string) (demand.Files, error) {
	return demand.Walk(ctx, path, nil)
}

func (l *local) RemoveTree(_ context.Context, path string) error { return os.RemoveAll(path) }

func (l *local) ReadBackup(_ context.Context, root string) (Set, error) {
	set := remote.Here(root + l.dir)
	return set, set.Closed(l.name)
}

func (l *local) SharedFiles(_ context.Context, conf *config.Config, root string) (map[string]samefiles.File, error) {
	spec := samefiles.SpecOf(conf, root+l.dir)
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
	return files, nil
}

func (l *local) Install(ctx context.Context, list []Placement, owners Owners, replaced string) error {
	var c calls
	c.add("keep_in", replaced)
	for _, p := range list {
		if p.Source == "" {
			c.add("displace", p.Path)
			continue
		}
		info, err := os.Lstat(p.Source)
		if err != nil {
			return err
		}
		function := "put_file"
		if info.IsDir() {
			function = "put_directory"
		}
		uid, gid := owners.of(info)
		c.add(function, p.Source, p.Path, fmt.Sprintf("%d:%d", uid, gid))
	}
	return l.change(ctx, "backup.each", append(c, "take_effect")...)
}

func (l *local) OwnersIn(ctx context.Context, dir string) (users, groups []int, err error) {
	uids, gids, entries := map[int]bool{}, map[int]bool{}, 0
	err = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			uid, gid := Owners{}.of(info)
			uids[uid], gids[gid], entries = true, true, entries+1
		}
		return cmp.Or(err, ctx.Err())
	})
	if err != nil || entries < 2 {
		return nil, nil, err
	}
	return slices.Sorted(maps.Keys(uids)), slices.Sorted(maps.Keys(gids)), nil
}

func (l *local) ChangeOwners(ctx context.Context, dir string, owners Owners) error {
	changed := map[uint64]bool{} // These files have several names.
	err := filepath.Walk(dir, func(name string, info fs.FileInfo, err error) error {
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		st := info.Sys().(*syscall.Stat_t)
		uid, gid := owners.of(info)
		if changed[st.Ino] || uid == int(st.Uid) && gid == int(st.Gid) {
			return nil
		}
		if st.Nlink > 1 {
			changed[st.Ino] = true
		}
		if err := os.Lchown(name, uid, gid); err != nil || info.Mode()&(fs.ModeSetuid|fs.ModeSetgid) == 0 {
			return err
		}
		return os.Chmod(name, info.Mode()) // The change of the owner has cleared these bits.
	})
	if err != nil {
		return err
	}
	return l.change(ctx, "backup.flush", dir)
}
