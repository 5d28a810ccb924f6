package daemon

import (
	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/control/options"
	"example.org/classicha.git/drbdd/metadata/lastknown"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

// This file has the rules for a disk that was missing at the boot, such as a RAID or LUKS device. readmit.go attaches it.

// lateness says what has happened to the mirror while its disk was missing. It is empty for a disk that has failed.
type lateness string

const (
	// lateUnused: No other copy could be used, so the attach is the same as at a boot.
	lateUnused lateness = "unused"
	// lateOvertaken: The peer may have written without fencing this node, which had no disk to outdate. The disk could pass
	// for UpToDate, so it is attached only when a handshake will compare it with that of the peer.
	lateOvertaken lateness = "overtaken"
)

// awaitDisk takes the arguments of attach.
func (s *Server) awaitDisk(v *volume, q control.Request) control.Answer {
	if len(q.Args) != 3 {
		return control.Answer{Usage: "await-disk needs LOWER_DEV META_DEV META_INDEX"}
	}
	if _, err := options.Disk(q.Options); err != nil {
		return control.Answer{Usage: err.Error()}
	}
	d := &evictedDisk{Lower: q.Args[0], Meta: q.Args[1], Index: q.Args[2], Options: q.Options, Late: lateUnused}
	d.Reason = d.Lower + " was missing when the mirror started"
	if d.Meta != d.Lower {
		d.Reason = d.Lower + " or " + d.Meta + " was missing when the mirror started"
	}
	if last, err := lastknown.Load(s.whereabouts(v, d.Lower).path); err == nil && last.Device == d.Lower {
		d.DeviceUUID = last.DeviceUUID
	}
	defer s.save()
	v.r.loop.call(func(core *replica.Resource) {
		for _, w := range core.View().Volumes {
			if w.Vol != v.nr || w.HasDisk || v.evicted.Load() != nil {
				continue
			}
			if w.Size > 0 { // The volume has had a disk or a peer before.
				d.Late = lateOvertaken
			}
			s.logf(replica.Warn, v, "%s, and will be attached when it appears; drbdadm detach cancels that", d.Reason)
			v.readmitAfter(d, readmitEvery)
		}
	})
	return control.Answer{}
}

// followLateDisk is called in the loop after each change of the state.
func (v *volume) followLateDisk(w replica.VolumeView) {
	used := w.Role == wire.Primary || w.Peer == wire.Primary || w.Pdsk == wire.UpToDate
	if d := v.evicted.Load(); d != nil && d.Late == lateUnused && used && !w.HasDisk {
		next := *d
		next.Late = lateOvertaken
		if v.evicted.CompareAndSwap(d, &next) {
			go v.tryReadmission(&next, readmitEvery)
		}
	}
}

// obstacle returns why the disk must not be attached to a volume in the state w, or "".
func (d *evictedDisk) obstacle(w replica.VolumeView) string {
	compared := w.Conn >= wire.Connected && w.Pdsk == wire.Consistent && w.Role != wire.Primary
	if d.Late == lateUnused || d.Late == lateOvertaken && compared {
		return ""
	}
	return w.ReadmitObstacle
}

// describe adds the disk to the status of its volume.
func (d *evictedDisk) describe(w *replica.VolumeView) {
	switch obstacle := d.obstacle(*w); {
	case w.HasDisk || w.Delays.LastCopy:
	case d.Late == "":
		w.Delays.Evicted = d.Reason
	case obstacle != "":
		w.Delays.Missing = d.Reason + ", and stays detached because " + obstacle
	default:
		w.Delays.Missing = d.Reason + ", and will be attached when it appears"
	}
}
