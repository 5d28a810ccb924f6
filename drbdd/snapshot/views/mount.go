package views

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/mounts"
	"example.org/classicha.git/internal/private"
)

// This file mounts the views of drbdadm view --exec.
//
// It uses the caller's mount namespace. A private namespace would clean up by itself, but on a Primary it could hold
// a copy of the service's mount and so block a demotion.

// maxPlaces is more than the number of views that a resource can have.
const maxPlaces = 64

// MountPlace is a directory that one process has reserved for its mounts.
type MountPlace struct {
	Dir  string
	lock *os.File
}

// ReserveMount returns root/RESOURCE, or root/RESOURCE+N while that is taken. The path is normally the same each time,
// because restic and borg recognize unchanged files by their absolute paths.
// With a tag, the path is always root/RESOURCE@TAG, and Reserve fails while that is taken.
func ReserveMount(root, resource, tag string) (*MountPlace, error) {
	if err := private.Dir(root); err != nil {
		return nil, err
	}
	root, err := filepath.EvalSymlinks(root) // as the mount table shows it
	if err != nil {
		return nil, err
	}
	for n := range maxPlaces {
		p := &MountPlace{Dir: filepath.Join(root, url.QueryEscape(resource))}
		if tag != "" {
			p.Dir += "@" + url.QueryEscape(tag)
		} else if n > 0 {
			p.Dir += fmt.Sprint("+", n)
		}
		if p.lock, err = os.OpenFile(p.Dir+"+lock", os.O_CREATE|os.O_RDWR, 0o600); err != nil {
			return nil, err
		}
		if err = unix.Flock(int(p.lock.Fd()), unix.LOCK_EX|unix.LOCK_NB); err == nil {
			err = p.clear() // the last owner may have been killed
		}
		if err == nil {
			return p, nil
		}
		_ = p.lock.Close()
		if tag != "" {
			return nil, fmt.Errorf("another command is using %s: %w", p.Dir, err)
		}
	}
	return nil, fmt.Errorf("no mount point in %s is free: %w", root, err)
}

// Mount mounts a view on a subdirectory of the place, or on the place itself if sub is empty.
func (p *MountPlace) Mount(device, sub string) error {
	fs, err := ProbeFileSystem(device)
	if err != nil {
		return err
	}
	dir := filepath.Join(p.Dir, sub)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	// Access times would use scratch space for every file that a backup reads.
	if err := unix.Mount(device, dir, fs.Type, unix.MS_NOATIME|unix.MS_NODEV|unix.MS_NOSUID, fs.Options); err != nil {
		return fmt.Errorf("mount as %s: %w (see dmesg)", fs.Type, err)
	}
	return nil
}

// Release unmounts everything in the place, even if it is in use, and frees the place.
func (p *MountPlace) Release() error { return errors.Join(p.clear(), p.lock.Close()) }

func (p *MountPlace) clear() error {
	err := detach(func(m *mounts.Mount) bool { return within(m.Mountpoint, p.Dir) })
	if err != nil {
		return err
	}
	// Only empty directories are removed: a command may have stored a result beside the mount points.
	entries, _ := os.ReadDir(p.Dir)
	for _, e := range entries {
		_ = unix.Rmdir(filepath.Join(p.Dir, e.Name()))
	}
	_ = unix.Rmdir(p.Dir)
	return nil
}

// DetachDevice removes the mounts of a device below root, which a killed drbdadm leaves behind.
func DetachDevice(root, device string) error {
	if resolved, err := filepath.EvalSymlinks(root); err == nil {
		root = resolved
	}
	return detach(func(m *mounts.Mount) bool { return m.Source == device && within(m.Mountpoint, root) })
}

func within(path, dir string) bool { return strings.HasPrefix(path+"/", dir+"/") }

func detach(match func(*mounts.Mount) bool) error {
	table, err := mounts.Read(mounts.Self)
	if err != nil {
		return err
	}
	// A lazy unmount takes the mounts below with it, whose paths may lead through a failed file system.
	slices.SortFunc(table, func(a, b *mounts.Mount) int { return strings.Compare(a.Mountpoint, b.Mountpoint) })
	for _, m := range table {
		if !match(m) {
			continue
		}
		err := unix.Unmount(m.Mountpoint, unix.MNT_DETACH|unix.UMOUNT_NOFOLLOW)
		if err != nil && !errors.Is(err, unix.EINVAL) && !errors.Is(err, unix.ENOENT) { // these mean that it is gone
			return fmt.Errorf("unmount %s: %w", m.Mountpoint, err)
		}
	}
	return nil
}
