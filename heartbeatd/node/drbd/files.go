package drbd

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
)

// fileTroubles names the backing files that were deleted, renamed or replaced. drbdd goes on with the open file, so the
// mirror looks healthy until the next attach, which finds no copy or an old one.
func fileTroubles(node string, running []control.Resource) (list []problem.Trouble) {
	all := drbddVolumes(control.Answer{Resources: running})
	for _, r := range running {
		for i, v := range r.Volumes[:min(len(r.Volumes), len(r.View.Volumes))] {
			name := volume{resource: r.View.Name, number: r.View.Volumes[i].Vol}.name(all)
			fates := map[string]string{}
			for file, inode := range v.Inodes {
				fates[file] = fateOf(file, inode)
			}
			for _, device := range []string{v.Disk, v.Meta} {
				if file, deleted := deletedLoopFile(device); deleted && r.View.Volumes[i].HasDisk {
					fates[file+" behind "+device] = "deleted or replaced"
				}
			}
			for _, file := range slices.Sorted(maps.Keys(fates)) {
				if fate := fates[file]; fate != "" {
					list = append(list, problem.Trouble{Kind: "backing_file_gone", Subject: name,
						Text: fmt.Sprintf("mirror %s on %s: %s was %s, so this copy is lost at the next restart", name, node, file, fate)})
				}
			}
		}
	}
	return list
}

func fateOf(file string, inode uint64) string {
	var now unix.Stat_t
	switch err := unix.Stat(file, &now); {
	case !path.IsAbs(file): // It is relative to drbdd's directory.
	case errors.Is(err, unix.ENOENT):
		return "deleted or renamed"
	case err == nil && now.Ino != inode:
		return "replaced by another file"
	}
	return ""
}

// deletedLoopFile returns the file of a loop device, or of a partition of one, and whether that file has no name any more.
func deletedLoopFile(device string) (file string, deleted bool) {
	var st unix.Stat_t
	if !path.IsAbs(device) || unix.Stat(device, &st) != nil || st.Mode&unix.S_IFMT != unix.S_IFBLK {
		return "", false
	}
	for _, parent := range []string{".", ".."} {
		if text, err := os.ReadFile(fmt.Sprintf("/sys/dev/block/%d:%d/%s/loop/backing_file", unix.Major(st.Rdev), unix.Minor(st.Rdev), parent)); err == nil {
			return strings.CutSuffix(string(text), " (deleted)\n")
		}
	}
	return "", false
}

// storeTroubles names the mirrors that have a backup, but no snapshot store on this node. Each node has its own drbdd.cf,
// and the backup would fail only when it is this node's turn.
func storeTroubles(node string, backups []config.Backup, running []control.Resource) (list []problem.Trouble) {
	for _, r := range running {
		if name := r.View.Name; r.Snapshots == nil && slices.ContainsFunc(backups, func(b config.Backup) bool { return b.Mirror == name }) {
			list = append(list, problem.Trouble{Kind: "snapshot_store_missing", Subject: name,
				Text: fmt.Sprintf("mirror %s has no snapshot store on %s, so a backup on that node would fail", name, node)})
		}
	}
	return list
}
