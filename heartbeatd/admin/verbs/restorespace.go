package verbs

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/service/backup/demand"
	"example.org/classicha.git/internal/wording"
)

// This file makes sure that the data of a backup fits, before a restore writes to a disk.

// recordDemand stores what a restore must know about the mounted volumes of a mirror. Each backup begins with it.
func (p Program) recordDemand(ctx context.Context, mirror string, volumes []string) error {
	s, disks := run.New(p.Network, p.Dir, run.Options{}), map[string]string{}
	set, _ := change.Read(ctx, s, s.Local) // The record is useful without the disks too.
	conf, _ := set.DRBD(s.Env(), s.Local)
	for _, r := range conf.Resources {
		if own := storage.HostOf(r, s.Local); own != nil && r.Name == mirror {
			for _, v := range own.Volumes {
				disks[volumeDir(own, v.Number)] = v.Disk
			}
		}
	}
	return demand.Store(ctx, p.Dir, mirror, volumes, disks)
}

// volumeDir returns where a volume is in a mounted snapshot.
func volumeDir(h *drbd.Host, number int) string {
	if len(h.Volumes) == 1 {
		return "."
	}
	return strconv.Itoa(number)
}

func (r *restoration) recordFile(v *restoredVolume) string {
	return path.Join(restoreDir, r.Dir, demand.RecordName(v.job.Resource()))
}

// demandOf returns what the backup has recorded about a volume.
func (r *restoration) demandOf(ctx context.Context, v *restoredVolume) (_ demand.Volume, recorded bool, _ error) {
	text, err := r.Here.ReadText(ctx, r.recordFile(v))
	if err != nil {
		return demand.Volume{}, false, err
	}
	record, err := demand.Parse(text)
	if err != nil {
		return demand.Volume{}, false, fmt.Errorf("the backup's record of the room that %s needs cannot be read: %w\nTo try it anyway, delete %s", v.name, err, r.recordFile(v))
	}
	_, number, _ := strings.Cut(strings.TrimPrefix(v.dir, restoreDir+v.path), "/")
	needs, recorded := record.Volumes[cmp.Or(number, ".")]
	return needs, recorded, nil
}

// fileSize returns the size for a job's disk if that is a file which does not exist, or 0 if it is unknown.
func (r *restoration) fileSize(ctx context.Context, job *storage.Job) (int64, error) {
	i := slices.IndexFunc(r.volumes, func(v *restoredVolume) bool { return v.job.Resource() == job.Resource() && v.job.Volume == job.Volume })
	if r.has("size") || i < 0 || job.Disk == "" || strings.HasPrefix(job.Disk, "/dev/") {
		return r.size()
	}
	needs, _, err := r.demandOf(ctx, r.volumes[i])
	return needs.DiskFile, err
}

// fitVolume chooses the file system of a volume on disks of that size.
func (r *restoration) fitVolume(ctx context.Context, v *restoredVolume, size int64) error {
	needs, recorded, err := r.demandOf(ctx, v)
	if err != nil {
		return err
	}
	anyway := "To try it anyway, delete " + r.recordFile(v)
	var free int64
	v.fsType = cmp.Or(v.fsType, needs.Type, "ext4")
	v.inodes, free = storage.FitBackup(storage.Demand{Bytes: needs.Bytes, Inodes: needs.Inodes}, needs.MaxInodes, v.fsType, size)
	switch {
	case !recorded || needs.Holes <= free:
		return nil
	case free < 0:
		return fmt.Errorf("the backup of %s has %s in %d files, which do not fit onto a disk of %s; use larger disks\n%s",
			v.name, wording.Size(needs.Bytes), needs.Inodes, wording.Size(size), anyway)
	}
	switch probe, err := r.extractProbe(ctx); {
	case err != nil, probe.Holes > probe.Bytes:
		return err
	case probe.Bytes == 0:
		return fmt.Errorf("%s fits only if %s keeps the holes of sparse files, and the backup lacks %s, which tests that\n%s",
			v.name, r.program, path.Join(r.Dir, demand.Probe), anyway)
	}
	return fmt.Errorf("%s fills the holes of sparse files, so %s would need %s on a disk of %s; extract with --sparse (restic has it since 0.15), or use larger disks\n%s",
		r.program, v.name, wording.Size(needs.Bytes+needs.Holes), wording.Size(size), anyway)
}

// extractProbe extracts /etc again, because the operator may have changed the command after a refusal.
func (r *restoration) extractProbe(ctx context.Context) (demand.Files, error) {
	const root = restoreDir + "/probe"
	if err := r.Here.RemoveTree(ctx, root); err != nil {
		return demand.Files{}, err
	}
	if err := r.extract(ctx, "/etc", root); err != nil {
		return demand.Files{}, err
	}
	probe, err := r.Here.Measure(ctx, path.Join(root, r.Dir, demand.Probe))
	return probe, cmp.Or(err, r.Here.RemoveTree(ctx, root))
}
