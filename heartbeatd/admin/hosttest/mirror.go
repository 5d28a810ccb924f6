package hosttest

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

// This file models DRBD.

// Disk is a block device.
type Disk struct {
	Size int64
	FS   *Data // It is nil if the disk has no file system.
	// Generations is nil without DRBD metadata, and empty with new metadata. A Primary appends one when it begins to write alone.
	Generations []int
	Unused      int64 // The mirror can grow by this many bytes.
	// Behind is Outdated or Inconsistent from the time that DRBD learns of newer data until the end of the resync.
	Behind string
	Stable string // Node.Disks has the same disk under this name too.
}

// Mirror is a DRBD resource that is up. It has one volume.
type Mirror struct {
	Name, Device, Disk string
	Primary            bool
	Diskless           bool
	StandAlone         bool

	resyncEnd time.Time // It is zero unless this is the target of a resync.
}

func (n *Node) mirrorAt(device string) *Mirror {
	for _, m := range n.Mirrors {
		if m.Device == device {
			return m
		}
	}
	return nil
}

// peerOf returns the other end of a mirror that is connected, or nil.
func (w *World) peerOf(n *Node, m *Mirror) (*Node, *Mirror) {
	for _, peer := range w.sorted() {
		if o := peer.Mirrors[m.Name]; peer != n && o != nil && !o.StandAlone && !m.StandAlone {
			return peer, o
		}
	}
	return nil, nil
}

// diskState returns the word of DRBD.
func (n *Node) diskState(m *Mirror) string {
	switch {
	case m.Diskless:
		return "Diskless"
	case len(n.Disks[m.Disk].Generations) == 0:
		return "Inconsistent"
	}
	return cmp.Or(n.Disks[m.Disk].Behind, "UpToDate")
}

// resyncState returns the word of DRBD for a connected mirror, or "" if no resync runs.
func resyncState(m, peer *Mirror) string {
	switch {
	case !m.resyncEnd.IsZero():
		return "SyncTarget"
	case !peer.resyncEnd.IsZero():
		return "SyncSource"
	}
	return ""
}

// resync begins or continues the resync to a disk, and reports whether it has ended.
func (w *World) resync(m *Mirror, target *Disk) bool {
	if m.resyncEnd.IsZero() {
		m.resyncEnd, target.Behind = time.Now().Add(w.ResyncTime), "Inconsistent"
	}
	if time.Now().Before(m.resyncEnd) {
		return false
	}
	m.resyncEnd, target.Behind = time.Time{}, ""
	return true
}

// replicate copies the newer disk of each connected mirror to the older one. A split brain ends the connection.
func (w *World) replicate() {
	for _, n := range w.sorted() {
		for _, m := range n.Mirrors {
			peer, o := w.peerOf(n, m)
			if peer == nil || m.Diskless || o.Diskless {
				m.resyncEnd = time.Time{}
				continue
			}
			source, target := n.Disks[m.Disk], peer.Disks[o.Disk]
			common := min(len(source.Generations), len(target.Generations))
			switch {
			case !slices.Equal(source.Generations[:common], target.Generations[:common]):
				m.StandAlone, o.StandAlone = true, true
			case (len(source.Generations) > common || target.Behind != "" && n.diskState(m) == "UpToDate") && !w.resync(o, target):
			case len(source.Generations) > common, m.Primary:
				target.receive(source.FS)
				target.Generations = slices.Clone(source.Generations)
			}
		}
	}
}

// receive gives the disk a copy of a file system. It allocates nothing in the usual case, which follows each request.
func (d *Disk) receive(fs *Data) {
	if fs == nil || d.FS == nil || len(fs.Writes) == 0 || d.FS.Writes == nil || fs == d.FS {
		d.FS = fs.Clone()
		return
	}
	writes := d.FS.Writes
	*d.FS = *fs
	d.FS.Writes = writes
	clear(writes)
	maps.Copy(writes, fs.Writes)
}

// written replicates a write, or starts a generation if a peer that does not get it has the current one.
func (w *World) written(n *Node, m *Mirror) {
	disk := n.Disks[m.Disk]
	if peer, o := w.peerOf(n, m); peer != nil && !o.Diskless {
		if o.resyncEnd.IsZero() {
			peer.Disks[o.Disk].receive(disk.FS)
		}
		return
	}
	for _, peer := range w.sorted() {
		if o := peer.Mirrors[m.Name]; !w.NoOutdater && peer != n && o != nil && !o.Primary && n.Daemon != nil && peer.Daemon != nil && peer.diskState(o) == "UpToDate" {
			if other := peer.Disks[o.Disk]; sharedGenerations(disk, other) == len(other.Generations) { // dopd outdates no disk that has writes of its own.
				other.Behind = "Outdated"
			}
		}
		for _, other := range peer.Disks {
			if peer != n && sharedGenerations(disk, other) == len(disk.Generations) {
				disk.Generations = append(disk.Generations, slices.Index(w.sorted(), n))
			}
		}
	}
}

// promote does what drbdadm primary does.
func (w *World) promote(n *Node, resource string) error {
	m := n.Mirrors[resource]
	if m == nil || n.diskState(m) != "UpToDate" {
		return fmt.Errorf("%s has no UpToDate disk for %s", n.Name, resource)
	}
	if _, o := w.peerOf(n, m); o != nil && o.Primary {
		return fmt.Errorf("the peer of %s is Primary for %s", n.Name, resource)
	}
	m.Primary = true
	return nil
}
