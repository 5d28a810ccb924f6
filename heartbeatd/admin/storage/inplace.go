package storage

import (
	"fmt"
	"slices"
	"strings"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/internal/wording"
)

// This file makes a mirror of a disk that already has the service's data. The first node's disk gets metadata behind its
// file system and is never erased. The peer's disk gets a full sync.

// InPlace reports whether the job keeps the file system of the first node's disk.
func (j *Job) InPlace() bool { return j.Former != nil && j.Former.InPlace }

func (s *steps) mirrorInPlace() {
	all, here := s.all(), []int{0}
	s.record(Claimed)
	s.add(Wipe, all[1:], "Erase %s on %s. It becomes a copy of that disk on %s, which has the current data.", s.Job.Disk, s.names(all[1:]), s.names(here))
	s.add(CreateMetadata, all[1:], "")
	s.stopServices(StopServices)
	s.release()
	s.add(CreateMetadata, here, "Create the DRBD metadata behind the file system on %s. The data stays.", s.names(here))
	s.connect()
	s.add(ForceSource, here, "")
	s.add(Retire, all, "")
}

// release ends what the service has used outside the cluster.
func (s *steps) release() {
	f := s.Job.Former
	if f == nil {
		return
	}
	var parts []string
	if units := f.Units(); len(units) > 0 {
		parts = append(parts, "remove "+strings.Join(units, " and "))
	}
	if len(f.Fstab) > 0 {
		parts = append(parts, "disable the volume in /etc/fstab")
	}
	if len(f.Mounts) > 0 {
		parts = append(parts, "unmount "+f.Mounts[0].Source+", which keeps its files")
	}
	text := ""
	if len(parts) > 0 {
		text = "On " + s.Job.Nodes[0].Name + ", " + strings.Join(parts, ", and ") + "."
	}
	s.add(Release, []int{0}, "%s", text)
}

// room returns what a disk holds beside the metadata, with the activity log for a mirror of that many bytes.
func room(disk, mirror int64) int64 {
	if mirror > defaultLogCovers {
		return Room(disk, LargeRing)
	}
	return Room(disk, metadata.DefaultRing)
}

// LogSize returns the size of the mirror for which the activity log is made. A file system that stays in place may leave
// room only for the default log.
func (s *State) LogSize() int64 {
	if size := s.MirrorSize(); !s.Job.InPlace() || s.Facts[0].Disk.FileSystem <= room(size, size) {
		return size
	}
	return 0
}

// keptDisk checks the first node's disk.
func (p *preflight) keptDisk() {
	f, former, disk := &p.Facts[0], p.Job.Former, p.Job.Disk
	const otherDisk = "name an empty disk, to which the data is then copied"
	others := slices.DeleteFunc(slices.Clone(f.Disk.Users), func(user string) bool {
		return f.Mirror.Up || user == UserFstab && len(former.Fstab) > 0 || slices.Contains(former.MountPoints(), strings.TrimPrefix(user, UserMount))
	})
	switch {
	case former.UUID == "":
		p.refuse(0, disk+" is in use, and only an ext4 or XFS file system can stay in place", otherDisk)
	case f.Disk.UUID != former.UUID:
		p.refuse(0, disk+" no longer has the file system with which this command began", `device names can change at a reboot; give up with "hb remove", and use a stable name`)
	case len(others) > 0 || len(f.Mirror.MountedOn) > 0:
		p.refuse(0, disk+" is also in use: "+strings.Join(append(others, f.Mirror.MountedOn...), ", "), "end that use")
	case f.Mirror.Up && p.Progress.Stage < Claimed:
		p.refuse(0, "the DRBD resource "+p.Job.Resource()+" is up, and this setup did not create it", "if it is no longer needed, run: drbdadm down "+p.Job.Resource())
	}
	for n, node := range p.Facts {
		if size := node.Disk.Size; size > 0 && f.Disk.FileSystem > room(size, p.LogSize()) {
			p.refuse(n, fmt.Sprintf("%s has no room for the DRBD metadata behind the file system of %s", disk, wording.Size(f.Disk.FileSystem)),
				fmt.Sprintf("enlarge the disk by %s, or %s", wording.Size(f.Disk.FileSystem-room(size, p.LogSize())+1<<20), otherDisk))
		}
	}
	p.mountPoints(0)
}

// isSyncTarget reports whether a disk has only what the first node has sent to it. The preflight accepts no disk that
// has a file system beside DRBD metadata, so such a disk has got both after this setup erased it.
func (s *State) isSyncTarget(d *Disk) bool {
	return s.Progress.Stage >= Claimed && d.hasMetadata() && s.isCopy(d) && d.Mounts <= s.Facts[0].Disk.Mounts && d.LSN <= s.Facts[0].Disk.LSN
}

// isCopy reports whether a disk has some version of the file system that stays in place. Nothing on the disk proves that
// it is an older one, so only the operator can give it up.
func (s *State) isCopy(d *Disk) bool {
	return s.Job.InPlace() && d.UUID != "" && d.UUID == s.Job.Former.UUID
}
