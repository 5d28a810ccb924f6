package hosttest

import (
	"fmt"
	"slices"
)

// This file models DRBD. A resync takes no time.

// Disk is a block device.
type Disk struct {
	Size int64
	FS   *Data // It is nil if the disk has no file system.
	// Generations is nil without DRBD metadata, and empty with new metadata. A Primary that writes alone appends one.
	Generations []int
	Unused      int64 // The mirror can grow by this many bytes.
}

// Mirror is a DRBD resource that is up. It has one volume.
type Mirror struct {
	Name, Device, Disk string
	Primary            bool
	Diskless           bool
	StandAlone         bool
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
	return "UpToDate"
}

// replicate copies the newer disk of each connected mirror to the older one. A split brain ends the connection.
func (w *World) replicate() {
	for _, n := range w.sorted() {
		for _, m := range n.Mirrors {
			peer, o := w.peerOf(n, m)
			if peer == nil || m.Diskless || o.Diskless {
				continue
			}
			source, target := n.Disks[m.Disk], peer.Disks[o.Disk]
			common := min(len(source.Generations), len(target.Generations))
			switch {
			case !slices.Equal(source.Generations[:common], target.Generations[:common]):
				m.StandAlone, o.StandAlone = true, true
			case len(source.Generations) > common, m.Primary:
				target.FS, target.Generations = source.FS.Clone(), slices.Clone(source.Generations)
			}
		}
	}
}

// written replicates a write, or starts a generation if the peer does not get it.
func (w *World) written(n *Node, m *Mirror) {
	disk := n.Disks[m.Disk]
	if peer, o := w.peerOf(n, m); peer != nil && !o.Diskless {
		peer.Disks[o.Disk].FS = disk.FS.Clone()
		return
	}
	disk.Generations = append(disk.Generations, slices.Index(w.sorted(), n))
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
