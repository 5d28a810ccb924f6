package storage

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
	return max(d.Bytes, d.Demand.Bytes) + s.Inodes()*inodeSize
}

// capacity is how much data safely fits beside the metadata, the inodes, the journal and the blocks reserved for root.
func capacity(disk int64) int64 { return disk/10*9 - 8<<20 }
