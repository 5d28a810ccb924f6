package host

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/docs"
)

// KitDir is the recovery kit: all that is needed to open the repository of the backups. scripts/repository.sh has the same path.
const KitDir = "/etc/backup"

// KitRestic runs restic on that repository.
const KitRestic = KitDir + "/restic"

// Repository is a host's part in the backups with restic.
type Repository interface {
	// HasRestic reports whether restic is installed.
	HasRestic(ctx context.Context) (bool, error)
	// OpenRepository fails unless the host's kit opens the repository.
	OpenRepository(ctx context.Context) error
	// RemoveSnapshotStore deletes the store of a mirror that no longer exists.
	RemoveSnapshotStore(ctx context.Context, file string) error
}

// Versions creates the repository from the local machine, and reads earlier versions of files there.
type Versions interface {
	// CreateKit completes the kit, and creates the repository unless it exists. script replaces KitRestic only if it works.
	// With a login for sftp, the kit gets a key, which is authorized there if root can log in without a password.
	CreateKit(ctx context.Context, script, login string) error
	// Snapshots returns those of a mirror on this node whose data is neither stale nor damaged.
	Snapshots(ctx context.Context, mirror string) ([]Version, error)
	// ResticBackups returns the complete ones that have a directory.
	ResticBackups(ctx context.Context, dir string) ([]Version, error)
	// Fetch copies a path of a version to target. It creates the directory of target, which must not exist, and removes that
	// again unless it finds the path. name is relative for a snapshot, and absolute for a backup.
	Fetch(ctx context.Context, v Version, name, target string) (found bool, err error)
}

// Version is a snapshot or a backup.
type Version struct {
	ID     string
	Time   time.Time
	Mirror string // It is empty for a backup.
}

func (m *machine) HasRestic(ctx context.Context) (bool, error) {
	out, err := m.read(ctx, "repository.find_restic")
	return err == nil && out != "", err
}

func (m *machine) OpenRepository(ctx context.Context) error {
	_, err := m.call(ctx, request{function: "repository.open_repository", limit: 5 * time.Minute})
	return err
}

func (m *machine) RemoveSnapshotStore(ctx context.Context, file string) error {
	return m.change(ctx, "repository.remove_store", file)
}

func (l *local) CreateKit(ctx context.Context, script, login string) error {
	r := request{function: "repository.create_kit", args: []string{login}, inputs: []string{script}, changes: true}
	for _, name := range []string{"run", "extract"} {
		text, err := fs.ReadFile(docs.Manual, "examples/restic/"+name)
		if err != nil {
			return err
		}
		r.inputs = append(r.inputs, string(text))
	}
	_, err := l.call(ctx, r)
	return err
}

func (l *local) Snapshots(ctx context.Context, mirror string) (list []Version, _ error) {
	var answer struct {
		Snapshots []struct {
			ID         string
			Created    time.Time
			State      string `json:"data_state"`
			Suspect    int64  `json:"suspect_bytes"`
			Distrusted bool
		}
	}
	out, err := l.read(ctx, "repository.list_snapshots", mirror)
	if err != nil || out == "" {
		return nil, err
	}
	if err := json.Unmarshal([]byte(out), &answer); err != nil {
		return nil, fmt.Errorf("the snapshots of %s cannot be listed: %w", mirror, err)
	}
	for _, s := range answer.Snapshots {
		if (s.State == "current" || s.State == "unknown") && s.Suspect == 0 && !s.Distrusted {
			list = append(list, Version{s.ID, s.Created, mirror})
		}
	}
	return list, nil
}

func (l *local) ResticBackups(ctx context.Context, dir string) (list []Version, _ error) {
	var answer []struct {
		ID    string
		Time  time.Time
		Paths []string
	}
	out, err := l.call(ctx, request{function: "repository.list_backups", limit: time.Hour})
	if err != nil || out == "" {
		return nil, err
	}
	if err := json.Unmarshal([]byte(out), &answer); err != nil {
		return nil, fmt.Errorf("the output of restic snapshots cannot be read: %w", err)
	}
	for _, b := range answer {
		if slices.Contains(b.Paths, dir) {
			list = append(list, Version{ID: b.ID, Time: b.Time})
		}
	}
	return list, nil
}

// literalPattern keeps restic from reading a name as a pattern.
var literalPattern = strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`)

func (l *local) Fetch(ctx context.Context, v Version, name, target string) (bool, error) {
	r := request{function: "repository.fetch", args: []string{path.Dir(target), path.Base(target), "from_backup", v.ID, name, literalPattern.Replace(name)}, limit: changeTime}
	if v.Mirror != "" {
		r.args = append(r.args[:2], "from_snapshot", v.ID, name, v.Mirror)
	}
	out, err := l.call(ctx, r)
	return err == nil && out != "", err
}
