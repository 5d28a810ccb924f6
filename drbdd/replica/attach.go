package replica

import (
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica/size"
	"example.org/classicha.git/drbdd/replica/state"
	"example.org/classicha.git/drbdd/wire"
)

// attach gives the volume its disk (drbd-metadata 6).
func (v *volume) attach(id uint64, d Attach) {
	r := v.r
	if v.dsk != nil {
		r.failed(id, errDiskConfigured)
		return
	}
	if r.stonithWithA(d.Options.Fencing) {
		r.failed(id, errStonithProtA)
		return
	}
	if r.peer.dialect.Nine {
		r.failed(id, errInvalidRequest, nineTakesNoDisk)
		return
	}
	if rc := v.apply(state.SetDisk(wire.Attaching), false); !rc.Ok() {
		r.reply(id, rc)
		return
	}
	b, code, info := v.takeDisk(d)
	if code != 0 {
		v.dsk = nil
		v.apply(state.SetDisk(wire.Diskless), true)
		r.failed(id, code, info...)
		return
	}
	if v.st.Conn == wire.Connected {
		v.apply(state.SetDisk(wire.Negotiating), true)
		v.peer.owesAttach = true
	} else {
		v.apply(state.Join(state.SetDisk(b.attachDisk), state.SetPDisk(b.attachPdsk)), true)
	}
	if v.st.Conn >= wire.WFReportParams { // within the handshake, too: the peer was told that there is no disk
		v.sizing.send(0)
		v.sendUUIDs(0)
		v.sendState()
	}
	v.recordAttach(id, b)
}

// recordAttach answers the command when the super block says that the disk is in use.
func (v *volume) recordAttach(id uint64, b *backing) {
	r := v.r
	// A disk that fails at once is closed before the command ends.
	gone := func() bool {
		switch {
		case v.dsk != b:
			r.failed(id, errMetaIO)
		case b.gone():
			v.whenClosed = append(v.whenClosed, func() { r.failed(id, errMetaIO) })
		default:
			return false
		}
		return true
	}
	if gone() {
		return
	}
	b.meta.SetPrimary(v.st.Role == wire.Primary)
	if v.st.Role != wire.Primary {
		v.data.Expose(b.meta.UUIDs().Current)
	}
	v.logUUIDs("attached to UUIDs")
	b.meta.SyncSuper(func() {
		if !gone() {
			v.data.AttachPersisted()
			r.reply(id, wire.Success)
		}
	})
}

// takeDisk makes the disk that of the volume, or says why it cannot be.
func (v *volume) takeDisk(d Attach) (b *backing, refusal int, info []string) {
	sectors, refusal := v.sizeWith(d)
	if refusal != 0 {
		return nil, refusal, nil
	}
	b, err := v.newBacking(d)
	if err != nil {
		return nil, errMDUnusable, []string{err.Error()}
	}
	v.dsk = b
	v.logf(Info, "max BIO size = %d", b.maxBio)
	last := d.Super.LaSizeSect
	known := sectors // the bitmap may have room for all of the disk: behind the device nothing is marked yet
	if last != 0 {
		known = min(known, last)
	}
	if bits := metadata.Bits(known); bits != b.meta.Bitmap().Bits() {
		if err := b.meta.ResizeBitmap(bits, true); err != nil {
			return nil, errNoMemory, []string{err.Error()}
		}
	}
	b.loadUndecided()
	v.sizing.set(sectors, true)
	if last == 0 {
		v.logf(Info, "Writing the whole bitmap, size changed")
		b.setAll(nil)
	}
	v.logf(Info, "%d KB (%d bits) marked out-of-sync by on disk bit-map.", b.meta.Bitmap().Count()*4, b.meta.Bitmap().Count())
	// The bits that were only in memory are gone with the former life of the disk,
	// frozen or not.
	if d.Super.Find(v.st.Role == wire.Primary, false).SetAllBits {
		v.logf(Info, "Assuming that all blocks are out of sync (aka FullSync)")
		b.setAll(nil)
	}
	return b, 0, nil
}

// sizeWith is how large the device is with the disk, unless the application knows other data or a larger device.
func (v *volume) sizeWith(d Attach) (sectors uint64, refusal int) {
	s := &d.Super
	if v.st.Role == wire.Primary && !v.data.IsOn(s.UUIDs.Current) && !v.st.PeerServes() {
		v.logf(Error, "Can only attach to data with current UUID=%016X", v.data.Exposed())
		if v.data.DiskLacksWrites() {
			v.logf(Error, "This disk lacks the writes that went to the peer after the disk failed. Connect first, or make this node Secondary.")
		}
		return 0, errDataNotCurrent
	}
	sectors, complaint := size.Agreed(size.Limits{Own: d.Usable, Peer: v.peer.size, Last: s.LaSizeSect, User: d.Options.Size})
	if complaint != "" {
		v.logf(Error, "%s", complaint)
	}
	capacity := v.sizing.sectors
	switch {
	case s.Flags.Has(metadata.Consistent) && sectors < s.LaSizeSect && d.Options.Size == 0:
		capacity, refusal = s.LaSizeSect, errImplicitShrink
	case v.st.Role == wire.Primary && v.sizing.sectors > sectors:
		refusal = errDiskTooSmall
	default:
		return sectors, 0
	}
	v.logf(Error, "Current (diskless) capacity %d, cannot attach smaller (%d) disk", capacity, sectors)
	return 0, refusal
}

// newBacking is the disk with what its super block tells of it, of the peer's and of the last life of this node.
func (v *volume) newBacking(d Attach) (b *backing, err error) {
	s := d.Super
	b = &backing{
		v: v, opts: d.Options, size: d.Backing, usable: d.Usable, writeThrough: d.WriteThrough,
		limits: announcedLimits(d), maxBio: max(4096, min(d.MaxBioSize, 1<<20)), discards: newDiscards(d), name: d.Name,
	}
	b.takeMetadata(&d)
	b.confirmer.b = b
	b.confirmer.attaching(d.Confirmed)
	b.loadMedia(d.Checksums)
	v.record.attaching(d)
	b.deriveFlags()
	derived := b.meta.Super()
	found := derived.Find(v.st.Role == wire.Primary, v.r.suspNod)
	v.data.DiskAttached(&s, found.CrashedPrimary)
	if err = b.openActivityLog(); err != nil {
		return nil, err
	}
	b.degraded = found.DegradedWait
	b.attachPdsk = wire.DUnknown
	if found.PeerOutdated {
		b.attachPdsk = wire.Outdated
	}
	switch {
	case found.Disk == "Inconsistent":
		b.attachDisk = wire.Inconsistent
	case found.Disk == "Outdated":
		b.attachDisk = wire.Outdated
	case found.PeerOutdated || b.opts.Fencing == DontCare:
		b.attachDisk = wire.UpToDate
	default:
		b.attachDisk = wire.Consistent
	}
	return b, nil
}
