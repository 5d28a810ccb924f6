package metastore

// sizeChanges keeps a larger size out of the superblock on disk until the bits of the added storage are stable.
// Otherwise a restart would take whatever the bitmap's area held for those bits, and could skip their resync.
type sizeChanges struct {
	bitmapCovers uint64 // The bitmap on disk is valid for so many sectors.
	made, stable int    // These count the changes.
}

// AgreedSize returns the size of the mirrored device in sectors, or 0 if it has never had one.
func (s *Store) AgreedSize() uint64 { return s.super.LaSizeSect }

// ResizeBitmap changes the number of bits. Added ones are set if outOfSync is true, unless the device has never had a size.
func (s *Store) ResizeBitmap(bits uint64, outOfSync bool) error {
	return s.bitmap.Resize(bits, outOfSync && s.super.LaSizeSect != 0)
}

// AgreeOnSize changes the size in memory, and reports whether it is another one. SyncSize persists it.
func (s *Store) AgreeOnSize(sectors uint64) (changed bool) {
	if s.super.LaSizeSect == sectors {
		return false
	}
	s.super.LaSizeSect, s.size.bitmapCovers = sectors, min(s.size.bitmapCovers, sectors)
	s.size.made++
	return true
}

// SyncSize writes the bitmap and then the superblock. It calls stable only if that succeeds before the size changes again.
func (s *Store) SyncSize(stable func()) {
	change := s.size.made
	current := func() bool { return !s.device.Failed() && s.size.made == change }
	s.SyncBitmap(func() {
		if current() {
			s.size.bitmapCovers = s.super.LaSizeSect
		}
	})
	s.SyncSuper(func() {
		if current() {
			s.size.stable = change
			stable()
		}
	})
}

// SizeIsStable reports whether the last change of the size is on disk.
func (s *Store) SizeIsStable() bool { return s.size.stable == s.size.made }
