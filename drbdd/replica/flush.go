package replica

// hasCachedWrites reports whether a write without FUA has completed since the last successful flush began.
func (b *backing) hasCachedWrites() bool { return b.dirtyWrites != b.stableWrites }

// unstable tells that completed writes may be in the cache of the disk only, which is flushed then.
func (b *backing) unstable() bool {
	return b.hasCachedWrites() && (b.opts.Flushes || b.opts.MDFlushes)
}

// unstableData is unstable for what a peer waits for: only disk-flushes counts.
func (v *volume) unstableData() bool {
	return v.usable() && v.dsk.opts.Flushes && v.dsk.hasCachedWrites()
}

// flushData starts a flush of the data as a stage if anything is not stable;
// it returns false if nothing has to be done.
func (b *backing) flushData() bool {
	if !b.unstable() {
		return false
	}
	b.flush(func(bool) { b.step() })
	return true
}

// flush makes completed writes stable and then calls f.
func (b *backing) flush(f func(ok bool)) {
	upto := b.dirtyWrites
	b.submit(Disk{Op: Flush}, func(d DiskDone) {
		if d.OK {
			if b.stableWrites < upto {
				b.stableWrites = upto
			}
		} else {
			// Nobody knows what of the earlier writes is there: whatever on-io-error says,
			// this disk cannot be relied upon.
			if !b.failed {
				b.v.logf(Error, "local disk FLUSH FAILED. Detaching...")
				b.v.fail(b)
			}
		}
		f(d.OK)
	})
}

// earlyFlush is one that began before anybody asked for it.
type earlyFlush struct {
	upto uint64 // dirtyWrites when it began
	then []func(ok bool)
}

// flushEarly begins to make completed writes stable, unless it is at it.
func (b *backing) flushEarly() {
	if b.early != nil {
		return
	}
	e := &earlyFlush{upto: b.dirtyWrites}
	b.early = e
	b.flush(func(ok bool) {
		b.early = nil
		for _, f := range e.then {
			f(ok)
		}
	})
}

// makeStable is flush; an early one that covers everything serves as well.
func (b *backing) makeStable(f func(ok bool)) {
	if e := b.early; e != nil && e.upto == b.dirtyWrites {
		e.then = append(e.then, f)
		return
	}
	b.flush(f)
}
