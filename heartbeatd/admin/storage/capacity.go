package storage

import "example.org/classicha.git/drbdd/metadata"

const inodeSize = 256

// defaultInodes returns how many inodes the stock mke2fs.conf gives a file system of that size.
func defaultInodes(size int64) int64 {
	switch {
	case size < 512<<20:
		return size / 4096
	case size < 4<<40:
		return size / 16384
	case size < 16<<40:
		return size / 32768
	}
	return size / 65536
}

// Inodes returns how many inodes the new file system needs, or 0 if the default leaves room for twice the present files.
func (s *State) Inodes() int64 {
	if want := 2 * s.Facts[0].Data.Demand.Inodes; want > defaultInodes(s.MirrorSize()) {
		return want
	}
	return 0
}

// neededBytes returns the space for the data and for additional inodes.
func (s *State) neededBytes() int64 {
	d := &s.Facts[0].Data
	if s.Job.FS() == XFS {
		return max(d.Bytes, d.Demand.Bytes) + d.Demand.Inodes*xfsInode + xfsLog
	}
	return max(d.Bytes, d.Demand.Bytes) + s.Inodes()*inodeSize
}

// capacity is how much data safely fits beside the metadata, the inodes, the journal and the blocks reserved for root.
func capacity(disk int64) int64 { return disk/10*9 - 8<<20 }

// journalSize returns the bytes of the journal that mke2fs gives a file system of that size.
func journalSize(size int64) int64 {
	for _, row := range []struct{ below, mib int64 }{{128 << 20, 4}, {1 << 30, 16}, {2 << 30, 32}, {16 << 30, 64}, {32 << 30, 128}, {64 << 30, 256}, {128 << 30, 512}} {
		if size < row.below {
			return row.mib << 20
		}
	}
	return 1 << 30
}

// FitBackup returns the inodes of a file system for a restored volume, or 0 for the default, and the bytes that are then
// left on the disk at best. Where space is short, it creates no more inodes than the old file system had.
func FitBackup(v Demand, oldInodes int64, fsType string, disk int64) (inodes, free int64) {
	room := Room(disk, metadata.DefaultRing)
	if fsType == "xfs" { // It allocates inodes on demand.
		return 0, room - v.Bytes - v.Inodes*inodeSize
	}
	inodes = max(defaultInodes(room), 2*v.Inodes)
	if v.Bytes+inodes*inodeSize > capacity(disk) && oldInodes > v.Inodes {
		inodes = min(inodes, oldInodes)
	}
	if free = room - v.Bytes - inodes*inodeSize; fsType != "ext2" {
		free -= journalSize(room)
	}
	if inodes == defaultInodes(room) {
		return 0, free
	}
	return inodes, free
}
