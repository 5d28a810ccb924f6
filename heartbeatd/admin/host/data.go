package host

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
)

// Data changes the disks, the file systems and the data directories of a host.
type Data interface {
	// Allocate creates or enlarges a file that is a disk, and fills its holes. drbdd then starts after its file system is mounted.
	Allocate(ctx context.Context, file string, size int64) error
	// Zero zeroes a disk from an offset on for a few seconds, and returns how far it has come.
	Zero(ctx context.Context, disk string, from, size int64) (int64, error)
	// Format creates a file system.
	Format(ctx context.Context, fs FileSystem) error
	// Mount creates the directory. It does nothing if that is a mount point. Without a device, it uses /etc/fstab.
	Mount(ctx context.Context, fs FileSystem, dir string) error
	// Unmount does nothing unless the directory is a mount point.
	Unmount(ctx context.Context, dir string) error
	// CreateDirs gives a missing directory the owner of its parent.
	CreateDirs(ctx context.Context, dirs []string) error
	// Retire marks directories as stale copies of the data on a disk, and closes them. It skips a mount point.
	Retire(ctx context.Context, dirs []string, disk string) error
	// Reopen undoes Retire.
	Reopen(ctx context.Context, dirs []string) error
}

// FileSystem is one on a device. Only Format uses UUID and Inodes, which may be unset.
type FileSystem struct {
	Device string
	Type   string // The default is ext4.
	UUID   string
	Inodes int64
}

func (m *machine) Allocate(ctx context.Context, file string, size int64) error {
	return m.change(ctx, "data.allocate", file, strconv.FormatInt(size, 10))
}

func (m *machine) Zero(ctx context.Context, disk string, from, size int64) (int64, error) {
	out, err := m.call(ctx, request{function: "data.zero", args: []string{disk, strconv.FormatInt(from, 10), strconv.FormatInt(size, 10)}, changes: true})
	if err != nil {
		return 0, err
	}
	out = strings.TrimSpace(out)
	reached := parseSize(out[strings.LastIndexByte(out, '\n')+1:])
	if reached < from {
		return 0, fmt.Errorf("%s: unexpected output while zeroing %s: %q", m.name, disk, out)
	}
	return reached, nil
}

func (m *machine) Format(ctx context.Context, fs FileSystem) error {
	inodes := ""
	if fs.Inodes > 0 {
		inodes = strconv.FormatInt(fs.Inodes, 10)
	}
	return m.change(ctx, "data.format", fs.Device, cmp.Or(fs.Type, "ext4"), fs.UUID, inodes)
}

func (m *machine) Mount(ctx context.Context, fs FileSystem, dir string) error {
	return m.change(ctx, "data.mount_on", fs.Device, dir, cmp.Or(fs.Type, "ext4"))
}

func (m *machine) Unmount(ctx context.Context, dir string) error {
	return m.change(ctx, "data.unmount", dir)
}

func (m *machine) CreateDirs(ctx context.Context, dirs []string) error {
	return m.change(ctx, "data.create", dirs...)
}

func (m *machine) Retire(ctx context.Context, dirs []string, disk string) error {
	return m.change(ctx, "data.retire", append([]string{disk}, dirs...)...)
}

func (m *machine) Reopen(ctx context.Context, dirs []string) error {
	return m.change(ctx, "data.reopen", dirs...)
}
