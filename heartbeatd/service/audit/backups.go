package audit

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/backup/demand"
	"example.org/classicha.git/internal/infile"
	"example.org/classicha.git/internal/wording"
)

// measureTime limits the search of a mounted mirror. The node that runs the backups has the complete figures.
const measureTime = 2 * time.Second

// checkBackups reports data that would not fit onto its own disk again.
func (a *audit) checkBackups() {
	for _, b := range a.conf.Backups {
		for _, v := range a.demandOf(b) {
			pos, subject := a.groups[b.Group].Pos, "on "+a.Name+", a restore of "+b.Mirror
			switch size, filled := wording.Size(v.Size), wording.Size(v.Bytes+v.Holes); {
			case v.Bytes+v.Holes <= v.Size:
			case v.Bytes > v.Size:
				a.add(config.Warn, pos, "plan for larger disks", "%s would need %s, and its file system has %s: files share blocks, or are compressed", subject, wording.Size(v.Bytes), size)
			case a.resticFillsHoles():
				a.add(config.Warn, pos, "install restic 0.15 or later, and keep it with the recovery kit", "%s would need %s, and its file system has %s: this restic fills the holes of sparse files", subject, filled, size)
			default:
				a.add(config.Info, pos, "extract with --sparse", "%s must keep the holes of sparse files, which would otherwise need %s of %s", subject, filled, size)
			}
		}
	}
}

// demandOf measures a mirror that is mounted here, and otherwise reads the record of this node's last backup.
func (a *audit) demandOf(b config.Backup) (list []demand.Volume) {
	ctx, cancel := context.WithTimeout(context.Background(), measureTime)
	defer cancel()
	for _, f := range a.filesystems {
		ofMirror := func(m mirror) bool {
			_, has := m.VolumeAt(f.device)
			return has && m.Name == b.Mirror
		}
		nested := func(m Mount) bool { return m.Dir != f.dir && within(m.Dir, f.dir) } // Its files would be counted too.
		if f.mounted && slices.ContainsFunc(a.mirrors, ofMirror) && !slices.ContainsFunc(a.Mounts, nested) {
			v, _ := demand.Measure(ctx, a.Root+f.dir) // A part of the files is a lower bound.
			list = append(list, v)
		}
	}
	if list != nil && ctx.Err() == nil {
		return list
	}
	text, _ := infile.Read(path.Join(a.Root, a.ConfDir, demand.RecordName(b.Mirror)), infile.Config)
	record, _ := demand.Parse(string(text)) // The next backup replaces a damaged one.
	for _, name := range slices.Sorted(maps.Keys(record.Volumes)) {
		list = append(list, record.Volumes[name])
	}
	return list
}

func (a *audit) resticFillsHoles() bool {
	if a.Ask == nil {
		return false
	}
	help, err := a.Ask("restic", "help", "restore")
	return err == nil && !strings.Contains(help, "--sparse")
}
