package compose

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/sysenv"
)

// storage has the mount points that move with the resource, and those of the groups that move on their own.
type storage struct{ own, foreign []string }

// systemPaths may be mounted into a container for writing, although they are local: they hold no application data.
var systemPaths = []string{"/dev", "/proc", "/sys", "/run", "/tmp", "/etc/localtime", "/etc/timezone", "/lib/modules", "/usr/lib/modules"}

// groupStorage reads the mount points from haresources. There are none if the resource is not in haresources.
func (a *agent) groupStorage() (storage, error) {
	files := sysenv.Files(haDir())
	for _, f := range []config.File{files.HA, files.Haresources} {
		if f.Err != nil && !errors.Is(f.Err, fs.ErrNotExist) {
			return storage{}, fmt.Errorf("cannot find out which file systems move with %s: %w", a.path, f.Err)
		}
	}
	// The daemon and hb_check report the findings.
	env := sysenv.Env(haDir())
	files.HA.Err, files.Haresources.Err = nil, nil // A missing file counts as an empty one.
	c, _ := config.Load(files, config.Env{ReadFile: env.ReadFile})
	return storageOf(c, a.path), nil
}

func storageOf(c *config.Config, path string) (s storage) {
	groups, id := c.Resources.Groups, catalog.Describe(catalog.Compose, []string{path}, nil).ID
	isUs := func(r config.Resource) bool { return r.Spec().ID == id }
	ours := slices.IndexFunc(groups, func(g config.Group) bool { return slices.ContainsFunc(g.Resources, isUs) })
	for i, g := range groups {
		if ours < 0 || g.Home != groups[ours].Home && !c.GroupsMoveAlone() {
			continue
		}
		for _, r := range g.Resources {
			switch dir := r.Spec().FS.Dir; {
			case dir == "":
			case i != ours && c.GroupsMoveAlone() && !slices.Contains(c.RunsEverywhere, r.Raw):
				s.foreign = append(s.foreign, realPath(dir))
			case g.Home == groups[ours].Home:
				s.own = append(s.own, realPath(dir))
			}
		}
	}
	return s
}

// realPath resolves the symbolic links of a path, even if their targets are on a file system that is not mounted.
func realPath(path string) string {
	links := 40 // as many as Linux follows
	var resolve func(string) string
	resolve = func(path string) string {
		if filepath.Dir(path) == path {
			return path
		}
		parent := resolve(filepath.Dir(path))
		path = filepath.Join(parent, filepath.Base(path))
		target, err := os.Readlink(path)
		if err != nil || links == 0 {
			return path
		}
		if links--; !filepath.IsAbs(target) {
			target = filepath.Join(parent, target)
		}
		return resolve(filepath.Clean(target))
	}
	return resolve(filepath.Clean(path))
}

func below(path, dir string) bool {
	return strings.HasPrefix(path+"/", strings.TrimSuffix(dir, "/")+"/")
}

// innermost returns the longest of the mount points that contain a path, or "".
func innermost(dirs []string, path string) (found string) {
	for _, dir := range dirs {
		if below(realPath(path), dir) && len(dir) > len(found) {
			found = dir
		}
	}
	return found
}

func (s storage) holds(path string) bool { return innermost(s.own, path) != "" }

// unmounted returns a mount point above the path on which nothing is mounted, or "".
func (s storage) unmounted(path string) string {
	for _, dir := range slices.Concat(s.own, s.foreign) {
		if below(realPath(path), dir) && !isMounted(dir) {
			return dir
		}
	}
	return ""
}

func isMounted(dir string) bool {
	var here, parent unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, dir, 0, 0, &here) != nil || unix.Statx(unix.AT_FDCWD, filepath.Dir(dir), 0, 0, &parent) != nil {
		return false
	}
	if here.Attributes_mask&unix.STATX_ATTR_MOUNT_ROOT != 0 { // since Linux 5.8
		return here.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0
	}
	return here.Dev_major != parent.Dev_major || here.Dev_minor != parent.Dev_minor
}

// checkData refuses containers that would write data which a failover leaves behind. It looks at the created
// containers and not at the files, because an image can declare volumes too.
func (s storage) checkData(ctx context.Context, containers []container) error {
	var list []error
	for _, c := range containers {
		for _, m := range c.Mounts {
			if !m.RW || slices.Contains(c.localPaths(), filepath.Clean(m.Destination)) {
				continue
			}
			if err := s.checkMount(ctx, c, m); err != nil {
				list = append(list, err)
			}
		}
	}
	return firstOf(list)
}

func (s storage) checkMount(ctx context.Context, c container, m mount) error {
	source := m.Source
	switch m.Type {
	case "bind":
	case "volume":
		v, err := c.engine.volume(ctx, m.Name)
		switch {
		case err != nil:
			return err
		case v.Driver != "local":
			return nil // A volume plugin has its own storage.
		case strings.Contains(v.Options["o"], "bind"):
			source = v.Options["device"]
		case v.Options["device"] != "":
			return nil // NFS, CIFS, tmpfs or a block device
		case !s.holds(source):
			return fmt.Errorf("service %s keeps %s in a volume, which is not on the mirror; use a bind mount such as ./data:%[2]s, "+
				"or add the label %[3]s=%[2]s if a failover may lose that data (the volume is %[4]s)", c.service(), m.Destination, labelLocal, source)
		}
	default:
		return nil
	}
	if dir := innermost(s.foreign, source); len(dir) > len(innermost(s.own, source)) {
		return fmt.Errorf("service %s writes to %s, but %s is mounted by another group, which may run on another node; merge the two groups in haresources", c.service(), source, dir)
	}
	if dir := s.unmounted(source); dir != "" {
		return fmt.Errorf("service %s writes to %s, but %s is not mounted; Filesystem must come before Compose in haresources", c.service(), source, dir)
	}
	if len(s.own) == 0 || s.holds(source) || !holdsLocalData(source) {
		return nil
	}
	return fmt.Errorf("service %s writes to %s, which is not on the mirror; move it below %s, mount it read-only (:ro), "+
		"or add the label %s=%s if a failover may lose that data", c.service(), source, s.own[0], labelLocal, m.Destination)
}

// holdsLocalData reports whether a path is a file or directory that only this node has. The engine creates a directory
// for a path that does not exist.
func holdsLocalData(path string) bool {
	if slices.ContainsFunc(systemPaths, func(dir string) bool { return below(path, dir) || below(realPath(path), dir) }) {
		return false
	}
	if info, err := os.Stat(path); err == nil && !info.IsDir() && !info.Mode().IsRegular() {
		return false
	}
	var st unix.Statfs_t
	network := []uint32{unix.NFS_SUPER_MAGIC, unix.CIFS_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC, unix.CEPH_SUPER_MAGIC}
	return unix.Statfs(path, &st) != nil || !slices.Contains(network, uint32(st.Type)) //nolint:gosec // Magic numbers have 32 bits.
}

type volume struct {
	Driver  string
	Options map[string]string
}

func (e engine) volume(ctx context.Context, name string) (volume, error) {
	out, err := e.run(ctx, "volume", "inspect", name)
	if err != nil {
		return volume{}, err
	}
	var list []volume
	if json.Unmarshal([]byte(out), &list) != nil || len(list) != 1 {
		return volume{}, fmt.Errorf("cannot read the output of %s volume inspect %s", e, name)
	}
	return list[0], nil
}
