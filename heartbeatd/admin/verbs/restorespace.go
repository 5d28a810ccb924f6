package verbs

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/service/backup/demand"
	"example.org/classicha.git/internal/wording"
)

// This file makes sure that the data of a backup fits, before a restore writes to a disk.

// fitVolume chooses the file system of a volume on disks of that size.
func (r *restoration) fitVolume(ctx context.Context, v *restoredVolume, size int64) error {
	file := path.Join(restoreDir, r.Dir, demand.RecordName(v.job.Resource()))
	text, err := r.Here.ReadText(ctx, file)
	if err != nil {
		return err
	}
	anyway := "To try it anyway, delete " + file
	record, err := demand.Parse(text)
	if err != nil {
		return fmt.Errorf("the backup's record of the room that %s needs cannot be read: %w\n%s", v.name, err, anyway)
	}
	_, number, _ := strings.Cut(strings.TrimPrefix(v.dir, restoreDir+v.path), "/")
	needs, recorded := record.Volumes[cmp.Or(number, ".")]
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
