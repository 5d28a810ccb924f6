package demand

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// The records are in heartbeat's configuration directory, because hb restore extracts /etc before it writes to a disk.
const (
	// Probe is a file that is one hole. Its extracted copy shows whether a command keeps holes.
	Probe     = "backup-demand/hole"
	probeSize = 16 << 20

	version = 1
)

// RecordName returns the path of a mirror's record in the configuration directory.
func RecordName(mirror string) string {
	return filepath.Join(filepath.Dir(Probe), url.QueryEscape(mirror)+".json")
}

// Volume is the demand of a mounted file system, and what that provides.
type Volume struct {
	Files
	Size      int64  `json:"size"`
	MaxInodes int64  `json:"max_inodes"`
	Type      string `json:"type,omitempty"`      // It is set only for xfs, which can store more than ext4.
	DiskFile  int64  `json:"disk_file,omitempty"` // This is the size of the file that is the mirror's disk. The records of 0.6.0 lack it.
}

// Record has the volumes of a mirror by their directories in the snapshot, which is "." for a single one.
type Record struct {
	Version int               `json:"version"`
	Volumes map[string]Volume `json:"volumes"`
}

// Parse reads a record. A backup without one, whose text is empty, demands nothing.
func Parse(text string) (r Record, err error) {
	if text == "" {
		return r, nil
	}
	if err := json.Unmarshal([]byte(text), &r); err != nil {
		return Record{}, err
	}
	if r.Version != version {
		return Record{}, fmt.Errorf("it has version %d, and this release reads version %d", r.Version, version)
	}
	for name, v := range r.Volumes {
		if min(v.Bytes, v.Holes, v.Inodes, v.MaxInodes, v.DiskFile) < 0 || max(v.Bytes, v.Holes) > maxHoles || v.Inodes > 1<<40 || v.Type != "" && v.Type != "xfs" {
			return Record{}, fmt.Errorf("the volume %q has impossible values", name)
		}
	}
	return r, nil
}

// Measure is Walk for a mount point.
func Measure(ctx context.Context, dir string) (v Volume, err error) {
	var fs unix.Statfs_t
	if err := unix.Statfs(dir, &fs); err != nil {
		return v, fmt.Errorf("%s: %w", dir, err)
	}
	v.Size, v.MaxInodes = int64(fs.Blocks*uint64(fs.Bsize)), int64(min(fs.Files, 1<<40))
	if fs.Type == unix.XFS_SUPER_MAGIC {
		v.Type = "xfs"
	}
	v.Files, err = Walk(ctx, dir, nil)
	return v, err
}

// Store measures the volumes of a mounted snapshot, and replaces the mirror's record. disks has the disk of each volume.
func Store(ctx context.Context, confDir, mirror string, volumes []string, disks map[string]string) (err error) {
	file, r := filepath.Join(confDir, RecordName(mirror)), Record{Version: version, Volumes: map[string]Volume{}}
	defer func() {
		if err != nil {
			_ = os.Remove(file) // It is about other data.
			err = fmt.Errorf("the backup will not say how much room it needs: %w", err)
		}
	}()
	for _, dir := range volumes {
		v, err := Measure(ctx, dir)
		if err != nil {
			return err
		}
		if info, err := os.Stat(disks[dir]); err == nil && info.Mode().IsRegular() {
			v.DiskFile = info.Size()
		}
		r.Volumes[dir] = v
	}
	data, err := json.Marshal(r)
	if err := errors.Join(err, createProbe(filepath.Join(confDir, Probe))); err != nil {
		return err
	}
	// The name stays, because the backup of another group fails if a file vanishes under it.
	return os.WriteFile(file, append(data, '\n'), 0o644)
}

// createProbe keeps an existing one, unless a copy of the directory has filled it.
func createProbe(name string) error {
	var st unix.Stat_t
	if unix.Stat(name, &st) == nil && st.Size == probeSize && dataBytes(name, &st) == 0 {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(name, nil, 0o644); err != nil {
		return err
	}
	return os.Truncate(name, probeSize)
}
