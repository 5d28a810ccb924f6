package storage

import (
	"cmp"
	"slices"
)

// XFS is the other file system that a setup can create or keep.
const XFS = "xfs"

const (
	smallestXFS      = 320 << 20 // mkfs.xfs refuses less than 300 MiB.
	xfsLog, xfsInode = 64 << 20, 512
)

// FS returns the type of the mirror's file system.
func (j *Job) FS() string { return cmp.Or(j.FSType, "ext4") }

// FS returns the type of the file system whose UUID the disk has.
func (d *Disk) FS() string {
	if slices.Contains(d.Signatures, XFS) {
		return XFS
	}
	return "ext4"
}

// hasOwnXFS reports that an interrupted run has created the file system. XFS does not record whether anyone else has mounted
// it since. So the setup may continue with it, but needs the operator's consent to erase it, unless it is still
// mounted for the copy.
func (s *State) hasOwnXFS(d *Disk) bool {
	return d.FS() == XFS && d.UUID != "" && d.UUID == s.Progress.UUID
}
