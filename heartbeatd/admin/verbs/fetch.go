package verbs

import (
	"context"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/service/samefiles"
	"example.org/classicha.git/heartbeatd/wire/manifest"
	"example.org/classicha.git/internal/filetext/typed"
	"example.org/classicha.git/internal/wording"
)

// This file is hb restore --to, which gets one path back.

// savedPath says where the snapshots and the backups have what the operator has named.
type savedPath struct {
	name   string // This is a path or a group.
	mirror string // It is empty for /etc.
	root   string // A backup has the mirror, or /etc, under this path.
	inner  string // This is the path relative to root.
}

// backupRoot returns the directory in which a backup finds the snapshot of a mirror.
func backupRoot(mirror string) string { return "/run/drbdd/mnt/" + url.QueryEscape(mirror) + "@backup" }

// locate needs only the local files, so that it works while the peer or heartbeat is down.
func (c *call) locate(ctx context.Context, word string) (savedPath, error) {
	set, err := change.Read(ctx, c.Session, c.Local)
	if err != nil {
		return savedPath{}, err
	}
	conf, err := set.Config(c.Env())
	if err != nil {
		return savedPath{}, err
	}
	mirrors, err := set.DRBD(c.Env(), c.Local)
	if err != nil {
		return savedPath{}, err
	}
	named, groupErr := conf.FindGroup(word)
	name, known := c.absolute(word), []string{"/etc"}
	for i, g := range conf.Resources.Groups {
		onMirror := name
		for _, r := range slices.Backward(g.Resources) { // This follows the bind mounts.
			if fs := r.Spec().FS; path.IsAbs(fs.Dir) && path.IsAbs(fs.Device) && !samefiles.Below(fs.Device, "/dev") && samefiles.Below(onMirror, path.Clean(fs.Dir)) {
				onMirror = path.Join(fs.Device, strings.TrimPrefix(onMirror, path.Clean(fs.Dir)))
			}
		}
		jobs := storage.JobsOf(conf, mirrors, g, []storage.Node{{Name: c.Local}})
		for _, job := range jobs {
			found := savedPath{name: name, mirror: job.Resource(), root: backupRoot(job.Resource()), inner: "."}
			volumes := slices.DeleteFunc(slices.Clone(jobs), func(other *storage.Job) bool { return other.Resource() != job.Resource() })
			switch known = append(known, job.Dirs()...); {
			case job.Mount == "":
			case groupErr == nil && !strings.Contains(word, "/"):
				if found.name = word; i == named && len(volumes) == len(jobs) {
					return found, nil
				}
			case samefiles.Below(onMirror, job.Mount):
				if len(volumes) > 1 {
					found.inner = fmt.Sprint(job.Volume)
				}
				found.inner = path.Join(found.inner, strings.TrimPrefix(onMirror, job.Mount))
				return found, nil
			}
		}
	}
	if samefiles.Below(name, "/etc") {
		return savedPath{name: name, root: "/etc", inner: path.Join(".", strings.TrimPrefix(name, "/etc"))}, nil
	}
	return savedPath{}, usageError("%s is neither a group with one mirror nor below %s; write the path without symbolic links", manifest.Printable(word), strings.Join(known, " or "))
}

// versionsOf returns the newest first. It fails only if there is none.
func (c *call) versionsOf(ctx context.Context, p savedPath, until time.Time) ([]host.Version, error) {
	list, err := c.Here.ResticBackups(ctx, p.root)
	if p.mirror != "" {
		snapshots, err := c.Here.Snapshots(ctx, p.mirror)
		if err != nil {
			c.Printf("Warning: %v", err)
		}
		list = append(list, snapshots...)
	}
	slices.SortFunc(list, func(a, b host.Version) int { return b.Time.Compare(a.Time) })
	switch {
	case len(list) == 0 && err != nil:
		return nil, err
	case err != nil:
		c.Printf("Warning: only the snapshots are searched: %v", err)
	case len(list) == 0:
		return nil, fmt.Errorf(`%s has neither a snapshot nor a restic backup for %s; the peer may have a snapshot, and "hb backup --restic" sets up backups`, c.Local, manifest.Printable(p.name))
	}
	first := slices.IndexFunc(list, func(v host.Version) bool { return until.IsZero() || v.Time.Before(until) })
	if first < 0 {
		return nil, fmt.Errorf("no copy is that old; the oldest is %s", versionText(list[len(list)-1]))
	}
	return list[first:], nil
}

func versionText(v host.Version) string {
	kind := "the snapshot of "
	if v.Mirror == "" {
		kind = "the backup of "
	}
	return kind + v.Time.Local().Format(time.DateTime)
}

func (c *call) fetch(ctx context.Context) error {
	at, span, valid := typed.Moment(c.value("at"), time.Now())
	switch {
	case c.has("overwrite") || c.has("size") || c.has("no-start"):
		return usageError("--to cannot be combined with --overwrite, --size or --no-start")
	case c.value("to") == "" || c.Args[0] == "":
		return usageError("the path or the value of --to is empty")
	case c.has("at") && !valid:
		return usageError("--at: %q is not a valid time; use 2h, 3d or %q", c.value("at"), time.Now().Format("2006-01-02 15:04"))
	case c.Here.Exists(c.absolute(c.value("to"))):
		return fmt.Errorf("%s already exists, and this verb overwrites nothing; name a new directory", c.value("to"))
	}
	if parent := path.Dir(c.absolute(c.value("to"))); !c.Here.Exists(parent) && parent != "/" {
		return fmt.Errorf("%s does not exist; name a new directory in one that does", parent)
	}
	p, err := c.locate(ctx, c.Args[0])
	if err != nil {
		return err
	}
	versions, err := c.versionsOf(ctx, p, at.Add(span))
	if err != nil {
		return err
	}
	name, target := manifest.Printable(p.name), path.Join(c.absolute(c.value("to")), path.Base(p.name))
	if err := c.Announce(ctx, fmt.Sprintf("Copy %s to %s, from %s or the newest earlier copy that has it.", name, manifest.Printable(target), versionText(versions[0]))); err != nil {
		return err
	}
	for _, v := range versions {
		inner := p.inner
		if v.Mirror == "" {
			inner = path.Join(p.root, inner)
		}
		switch found, err := c.Here.Fetch(ctx, v, inner, target); {
		case err != nil:
			return fmt.Errorf("%s cannot be read: %w\nTo use an earlier copy, add --at", versionText(v), err)
		case found:
			c.Printf("%s is %s from %s.", manifest.Printable(target), name, versionText(v))
			return nil
		}
		c.Progress(5*time.Second, "It is not in "+versionText(v)+".")
	}
	return fmt.Errorf("%s is in no copy; the search covered %s, back to %s", name, wording.Count(len(versions), "copy", "copies"), versionText(versions[len(versions)-1]))
}
