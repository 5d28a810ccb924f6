package drbd

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/heartbeatd/cluster"
)

// fileTroubles names the backing files that were deleted, renamed or replaced. drbdd goes on with the open file, so the
// mirror looks healthy until the next attach, which finds no copy or an old one.
func fileTroubles(node string, running []control.Resource) (list []cluster.Trouble) {
	all := drbddVolumes(control.Answer{Resources: running})
	for _, r := range running {
		for i, v := range r.Volumes[:min(len(r.Volumes), len(r.View.Volumes))] {
			name := volume{resource: r.View.Name, number: r.View.Volumes[i].Vol}.name(all)
			for _, file := range slices.Sorted(maps.Keys(v.Inodes)) {
				if fate := fateOf(file, v.Inodes[file]); fate != "" {
					list = append(list, cluster.Trouble{Kind: "backing_file_gone", Subject: name,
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
