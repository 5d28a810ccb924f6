package verbs

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/config"
)

// This file creates the mirrors of a restore, and fills them.

// restoredVolume is one volume of a mirror.
type restoredVolume struct {
	job    *storage.Job // Its nodes are those that have the mirror, this one first.
	name   string       // as drbdadm takes it
	index  int          // among the volumes of the mirror
	fsType string
	inodes int64
	path   string // The backup has the data of the whole mirror under this path.
	dir    string // The volume is mounted here while it is filled.
}

// findVolumes refuses a mirror without a backup, because its service would start without data.
func (r *restoration) findVolumes(context.Context) error {
	for _, res := range r.drbdConf.Resources {
		refuse := func(why string) error {
			return fmt.Errorf("the mirror %s cannot be restored, because %s\n%s", res.Name, why, r.editAdvice())
		}
		line := slices.IndexFunc(r.conf.Backups, func(b config.Backup) bool { return b.Mirror == res.Name })
		own := storage.HostOf(res, r.Local)
		if line < 0 {
			return refuse(`haext.cf has no backup line for it; remove it and its group from the files, and use "hb add" later`)
		} else if own == nil {
			return refuse("it is not defined for " + r.Local)
		}
		var nodes []storage.Node
		for _, node := range r.Reached() {
			if storage.HostOf(res, node) != nil {
				nodes = append(nodes, storage.Node{Name: node})
			}
		}
		group := r.conf.Resources.Groups[r.conf.Backups[line].Group]
		for i, job := range storage.JobsOf(r.conf, r.drbdConf, group, nodes[:1]) {
			if job.Mount == "" || own.Volumes[i].MetaDisk != drbd.MetaInternal {
				return refuse("each volume needs internal metadata, and a Filesystem resource that names its device")
			}
			job.Nodes = nodes
			v := &restoredVolume{job: job, name: res.Name, index: i, fsType: fsTypeAt(group, job.Mount), path: backupRoot(res.Name)}
			v.dir = restoreDir + v.path
			if number := "/" + strconv.Itoa(own.Volumes[i].Number); len(own.Volumes) > 1 {
				v.name, v.dir = v.name+number, v.dir+number
			}
			r.volumes = append(r.volumes, v)
		}
	}
	return nil
}

func fsTypeAt(g config.Group, dir string) string {
	for _, word := range g.Resources {
		if fs := word.Spec().FS; strings.TrimRight(fs.Dir, "/") == dir && slices.Contains([]string{"ext2", "ext3", "ext4", "xfs"}, fs.Type) {
			return fs.Type
		}
	}
	return ""
}

// disksOf returns the state of each node that has the volume.
func (r *restoration) disksOf(v *restoredVolume) (list []*storage.State) {
	for _, node := range v.job.Nodes {
		own := slices.DeleteFunc(slices.Clone(r.states), func(s *storage.State) bool {
			return s.Job.Nodes[1].Name != node.Name || s.Job.Disk == "" || s.Job.Resource() != v.job.Resource()
		})
		list = append(list, own[v.index])
	}
	return list
}

func diskKey(s *storage.State) string { return s.Job.Nodes[1].Name + " " + s.Job.Disk }

// diskLoss returns what erasing the disk of a job's second node would destroy. It fails unless that is nothing, the work
// of an earlier attempt, or allowed by overwrite.
func diskLoss(s storage.State, erased map[string]string, overwrite []string) (string, error) {
	s.Facts = slices.Clone(s.Facts)
	f := &s.Facts[1]
	if err := storage.Refuse(s.DiskRefusals(1)); err != nil {
		return "", err
	}
	if i := slices.IndexFunc(f.Mirror.MountedOn, func(dir string) bool { return !strings.HasPrefix(dir, restoreDir) }); i >= 0 {
		return "", fmt.Errorf("%s is mounted on %s on %s, so the node is in use", s.Job.Device(), f.Mirror.MountedOn[i], s.Job.Nodes[1].Name)
	}
	if id, known := erased[diskKey(&s)]; known && id == f.Disk.ID {
		s.Progress = storage.Progress{Stage: storage.Claimed, UUID: f.Disk.UUID}
		if strings.HasPrefix(f.Disk.LastMounted, restoreDir) {
			f.Disk.LastMounted = ""
		}
	}
	switch contents := s.DiskContents(1); {
	case contents == "":
		return "", nil
	case slices.Contains(overwrite, s.Job.Disk):
		return " DATA LOSS: " + contents + ".", nil
	default:
		return "", fmt.Errorf("%s, which may be newer than the backup; to erase it, add --overwrite=%s", contents, s.Job.Disk)
	}
}

func (r *restoration) dataSteps(ctx context.Context) (steps []run.Step, err error) {
	for _, v := range r.volumes {
		states := r.disksOf(v)
		size := states[0].Facts[1].Disk.Size
		for _, s := range states {
			size = min(size, s.Facts[1].Disk.Size)
		}
		for _, s := range states {
			loss, err := diskLoss(*s, r.progress.Disks, r.options["overwrite"])
			if err != nil {
				return nil, fmt.Errorf("%w\n%s", err, r.editAdvice())
			}
			steps = append(steps, run.Step{Text: fmt.Sprintf("Erase %s on %s, and create the metadata of %s.%s", s.Job.Disk, s.Job.Nodes[1].Name, v.name, loss),
				Run: func(ctx context.Context) error { return r.erase(ctx, v, s, size) }})
		}
		if err := r.fitVolume(ctx, v, size); err != nil {
			return nil, err
		}
	}
	return append(steps, run.Step{Text: "Connect the mirrors, create their file systems, and extract the data.", Run: r.fillMirrors}), nil
}

func (r *restoration) erase(ctx context.Context, v *restoredVolume, s *storage.State, size int64) error {
	if r.progress.Disks == nil {
		r.progress.Disks = map[string]string{}
	}
	if err := r.unmountMirrors(ctx); err != nil {
		return err
	}
	if err := r.perform(ctx, s, storage.Erase, 1); err != nil {
		return err
	}
	r.progress.Disks[diskKey(s)] = s.Facts[1].Disk.ID
	if err := r.save(ctx, storage.Claimed); err != nil {
		return err
	}
	h := r.On(s.Job.Nodes[1].Name)
	if err := h.Systemctl(ctx, host.TryRestart, "drbdd.service"); err != nil { // It has not read the drbdd.cf of the backup yet.
		return err
	}
	return h.CreateMetadata(ctx, host.Mirror{Name: v.name}, s.Job.Disk, size)
}

func (r *restoration) unmountMirrors(ctx context.Context) error {
	return r.eachVolume(func(v *restoredVolume) error { return r.Here.Unmount(ctx, v.dir) })
}

func (r *restoration) eachVolume(do func(*restoredVolume) error) error {
	for _, v := range r.volumes {
		if err := do(v); err != nil {
			return err
		}
	}
	return nil
}

// connectMirrors brings the mirrors up, and then performs steps for each volume on this node.
func (r *restoration) connectMirrors(ctx context.Context, then ...storage.Kind) error {
	for _, v := range r.volumes {
		for n := range v.job.Nodes {
			if err := r.perform(ctx, &storage.State{Job: v.job}, storage.Connect, n); err != nil {
				return err
			}
		}
	}
	for _, kind := range then {
		for _, v := range r.volumes {
			job := *v.job
			if len(job.Nodes) > 1 {
				job.ResourceName = v.name
			}
			if err := r.perform(ctx, &storage.State{Job: &job}, kind, 0); err != nil {
				return err
			}
		}
	}
	return nil
}

// format leaves the file system quite empty, so that a command that extracts nothing is noticed.
func (r *restoration) format(ctx context.Context, v *restoredVolume) error {
	fs := host.FileSystem{Device: v.job.Device(), Type: v.fsType, Inodes: v.inodes}
	if err := r.Here.Promote(ctx, host.Mirror{Name: v.job.Resource()}, host.Unfenced); err != nil {
		return err
	}
	if err := r.Here.Format(ctx, fs); err != nil {
		return err
	}
	if err := r.Here.Mount(ctx, fs, v.dir); err != nil {
		return err
	}
	return r.Here.RemoveTree(ctx, v.dir+"/lost+found")
}

func (r *restoration) fillMirrors(ctx context.Context) error {
	if err := r.connectMirrors(ctx, storage.SkipSync, storage.AwaitSync); err != nil {
		return err
	}
	if err := r.eachVolume(func(v *restoredVolume) error { return r.format(ctx, v) }); err != nil {
		return err
	}
	for _, v := range r.volumes {
		if v.index > 0 { // One path has all volumes of a mirror.
			continue
		}
		if err := r.extract(ctx, v.path, restoreDir); err != nil {
			return err
		}
	}
	if err := r.eachVolume(func(v *restoredVolume) error { return r.finishVolume(ctx, v) }); err != nil {
		return err
	}
	if err := r.unmountMirrors(ctx); err != nil {
		return err
	}
	if err := r.eachVolume(func(v *restoredVolume) error { return r.Here.Demote(ctx, host.Mirror{Name: v.job.Resource()}) }); err != nil {
		return err
	}
	if err := r.connectMirrors(ctx, storage.AwaitSync); err != nil {
		return err
	}
	return r.save(ctx, storage.Copied)
}

func (r *restoration) finishVolume(ctx context.Context, v *restoredVolume) error {
	users, groups, err := r.Here.OwnersIn(ctx, v.dir)
	switch {
	case err != nil:
		return err
	case len(users) == 0:
		return fmt.Errorf("the command has extracted nothing for %s; check that the backup has %s", v.name, v.path)
	case !r.disksOf(v)[0].HasUnit():
		return nil
	}
	for _, o := range slices.Concat(r.users.owning(users), r.groups.owning(groups)) {
		if !r.ownsData(o.Kind, o.Name) {
			r.progress.Owners = append(r.progress.Owners, o)
		}
	}
	return r.Here.ChangeOwners(ctx, v.dir, r.owners())
}
