package drill

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// safeOptions has the file systems whose view can be mounted without a risk to the host, and the option that this takes.
// An aborted drill loses its view, which must not panic the kernel. XFS would refuse the real device while a view with
// its UUID is mounted. Btrfs is missing because it would take the view and the real device for one file system.
var safeOptions = map[string]string{"ext2": "errors=remount-ro", "ext3": "errors=remount-ro", "ext4": "errors=remount-ro", "xfs": "nouuid"}

// mountView makes a Filesystem resource mount a view. It returns why that is impossible, or "".
func (s *step) mountView(volumes []volume) string {
	f := s.Spec.FS
	if f.InMemory() || f.IsBind() {
		return ""
	}
	i := slices.IndexFunc(volumes, func(v volume) bool { return slices.Contains(v.paths, f.Device) || slices.Contains(v.aliases, f.Device) })
	if i < 0 {
		return "its device is not a mirror of this group, so there is no view of it"
	}
	v := volumes[i]
	found := cmp.Or(v.tags["TYPE"], f.Type, "ext4") // If the view has no file system, fsck reports that.
	switch {
	case safeOptions[found] == "":
		return "the drill can mount only ext2, ext3, ext4 and XFS, and this is " + found
	case v.tags["EXT_JOURNAL"] != "" || f.HasOption("journal_dev", "journal_path", "logdev", "rtdev"):
		return "its journal or a part of its data is on another device"
	}
	s.Device, s.FSType = v.paths[0], found
	options := strings.TrimPrefix(f.Options+","+safeOptions[found], ",")
	if s.Spec.IsOCF() { // The last value of a parameter counts.
		s.Resource.Args = append(slices.Clip(s.Resource.Args), "device="+s.Device, "options="+options)
	} else {
		s.Resource.Args = []string{s.Device, f.Dir, cmp.Or(f.Type, found), options}
	}
	return ""
}

// fsck checks the whole file system of a view. It repairs nothing, which would hide damage that a failover would meet.
func fsck(ctx context.Context, device, fsType string) (printed []byte, err error) {
	if err := replayJournal(device, fsType); err != nil {
		return nil, fmt.Errorf("the kernel cannot mount it: %w", err)
	}
	if fsType == "xfs" {
		return exec.CommandContext(ctx, "xfs_repair", "-n", device).CombinedOutput()
	}
	return exec.CommandContext(ctx, "e2fsck", "-f", "-n", device).CombinedOutput()
}

// replayJournal leaves the recovery to the kernel, as a failover does. Some versions of e2fsck mishandle orphan_file
// and fast_commit.
func replayJournal(device, fsType string) error {
	dir, err := os.MkdirTemp("/run", "replay")
	if err != nil {
		return err
	}
	if err := unix.Mount(device, dir, fsType, 0, safeOptions[fsType]); err != nil {
		return err
	}
	return unix.Unmount(dir, 0)
}
