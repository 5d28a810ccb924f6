package drbdmeta

import (
	"errors"
	"fmt"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/lastknown"
	"example.org/classicha.git/drbdd/metadata/mdio"
)

// compareBehind looks whether the metadata at the end of the device is the newest. A device that
// shrinks, or that shrank and grows again, may end where old metadata was left, which the
// original takes.
func (t *tool) compareBehind() {
	lk, err := lastknown.Load(t.lastKnownPath())
	if err != nil || lk.Bytes == t.dev.size && lk.Also == 0 {
		return
	}
	f, err := mdio.Locate(t.dev, t.dev.size, lk)
	unsure := (*mdio.UnsureError)(nil)
	switch {
	case errors.As(err, &unsure):
		_, _ = fmt.Fprintln(t.err, unsure.Why)
		if t.opt.force {
			_, _ = fmt.Fprintln(t.err, "Using the metadata at the end of the device because of --force.")
			return
		}
		_, _ = fmt.Fprintln(t.err, "To use the metadata at the end of the device anyway, add --force.")
		t.store = nil
	case err == nil && f.Store != nil && f.Size != t.dev.size:
		t.say(1, "The metadata at the end of %s is older than the metadata for a device size of %d bytes.", t.device, f.Size)
		t.store, t.moved = nil, &moved{store: f.Store, size: f.Size}
	}
}

// searchBehind looks for metadata that nothing leads to, where it is wanted to move it: the record
// is lost, or it is from before a resize that did not write it. Such metadata says so.
func (t *tool) searchBehind() {
	if !t.moves {
		return
	}
	from := int64(0)
	if m := t.moved; m != nil {
		if !m.store.Super.Flags.Has(metadata.FullSync | metadata.ALDisabled) {
			return
		}
		from = m.size
	}
	all := mdio.Search(t.dev, from, t.dev.size)
	if len(all) == 0 {
		return
	}
	best := mdio.Newest(all)
	if m := t.moved; m != nil && best.Store != nil && best.Store.Super.DeviceUUID == m.store.Super.DeviceUUID && best.Store.Super.AgeOf(&m.store.Super) == metadata.Newer {
		t.moved = &moved{store: best.Store, size: best.Size}
		return
	}
	for _, f := range all {
		_, _ = fmt.Fprintf(t.err, "Found metadata that was written when %s had %d bytes: %s\n", t.device, f.Size, f.Store.Super.GI())
	}
	t.moved = nil
	if best.Store == nil || !t.opt.force {
		_, _ = fmt.Fprintln(t.err, "drbdmeta cannot determine whether this is the newest metadata.")
		if best.Store != nil {
			minor := "-"
			if t.minor >= 0 {
				minor = fmt.Sprint(t.minor)
			}
			_, _ = fmt.Fprintf(t.err, "If you know that the metadata for %d bytes is the newest, run: %s --force %s v08 %s internal check-resize\n", best.Size, progName, minor, t.device)
		}
		return
	}
	_, _ = fmt.Fprintf(t.err, "Using the metadata for %d bytes because of --force.\n", best.Size)
	t.moved = &moved{store: best.Store, size: best.Size}
}

// settle ends a move that a power cut ended.
func (t *tool) settle(f mdio.Found) int {
	lk, err := lastknown.Load(t.lastKnownPath())
	if err != nil || lk.Also == 0 {
		return 0
	}
	if err := mdio.Settle(t.dev, t.dev.size, f, lk); err != nil {
		return t.fail(10, errText(err))
	}
	t.record(metadata.LastKnown{Bytes: f.Size, DeviceUUID: f.Store.Super.DeviceUUID, Kept: true})
	return 0
}
