package mdio

import (
	"errors"
	"fmt"

	"example.org/classicha.git/drbdd/metadata"
)

// Found is internal metadata, and how many bytes the device had when it was put where it is.
type Found struct {
	Size  int64
	Store *Store // nil: none
}

// UnsureError tells that the metadata at the end of the device is older than other one, which is
// gone.
type UnsureError struct {
	Found Found  // at the end of the device
	Why   string // a sentence
}

func (e *UnsureError) Error() string { return e.Why }

// Locate looks for the newest internal metadata of a device of that many bytes: at its end, and where
// it was the last time. The error is *UnsureError.
func Locate(dev Device, size int64, lk metadata.LastKnown) (Found, error) {
	open := func(at int64) Found {
		s, _, err := Open(dev, metadata.Internal, at)
		if err != nil {
			return Found{}
		}
		return Found{at, s}
	}
	if _, _, err := Open(dev, metadata.Internal, size); errors.Is(err, metadata.ErrV09) {
		return Found{}, nil // DRBD 9 had the disk since: what stands elsewhere is older
	}
	best := open(size)
	if end := best.Store; end != nil && lk.Kept && lk.Bytes > size && lk.Also != size && end.Super.DeviceUUID == lk.DeviceUUID {
		return Found{}, &UnsureError{best, fmt.Sprintf("The device had %d bytes when its metadata was last written and has %d now. The metadata at its current end is an older copy.", lk.Bytes, size)}
	}
	ours := func(f Found) bool {
		return f.Store != nil && (lk.DeviceUUID == 0 || f.Store.Super.DeviceUUID == lk.DeviceUUID)
	}
	first := size == lk.Bytes && ours(best)
	for _, at := range []int64{lk.Bytes, lk.Also} {
		if first && lk.Kept {
			break // a move that did not end may have left the super block at the other place, and neither bitmap nor log
		}
		if at == size || at < metadata.MinDevice || at > size {
			continue
		}
		f := open(at)
		if !ours(f) {
			continue
		}
		first = at == lk.Bytes
		if best.Store == nil {
			best = f
			continue
		}
		// What the original programs recorded may be old: then the end of the device counts, unless
		// it is known to be older.
		recorded := lk.Kept && at == lk.Bytes
		if age := f.Store.Super.AgeOf(&best.Store.Super); age == metadata.Newer || recorded && age != metadata.Older {
			best = f
		}
	}
	return best, nil
}

// Settle ends what a power cut left of a move: of the two places in the record the one that was not
// chosen is wiped, unless data may be there.
func Settle(dev Device, size int64, f Found, lk metadata.LastKnown) error {
	if lk.Also == 0 || f.Store == nil {
		return nil
	}
	for _, at := range []int64{lk.Bytes, lk.Also} {
		if at == f.Size || at < metadata.MinDevice || at > size {
			continue
		}
		o, _, err := Open(dev, metadata.Internal, at)
		if err != nil || o.Super.DeviceUUID != f.Store.Super.DeviceUUID {
			continue
		}
		l, place := f.Store.Layout, o.Layout.Super
		counts := !f.Store.Super.Flags.Has(metadata.Flags(0).Unreliable()) // its bitmap and log, which may be there
		if place < int64(f.Store.Super.LaSizeSect)*metadata.SectorSize || place == l.Super || counts && place >= l.BM && place < l.Super {
			continue
		}
		if err := o.Wipe(); err != nil {
			return err
		}
	}
	return nil
}

// Search looks for metadata that was put on a device when it had more than from and less than to
// bytes, at the sizes that devices mostly have: it reads some hundred blocks, not the device.
func Search(dev Device, from, to int64) (all []Found) {
	const tries = 256
	at := to
	for _, step := range []int64{1 << 20, 4 << 20, 1 << 30} {
		for range tries {
			if at = (at - 1) &^ (step - 1); at <= max(from, metadata.MinDevice) {
				return all
			}
			if s, _, err := Open(dev, metadata.Internal, at); err == nil {
				all = append(all, Found{at, s})
			}
		}
	}
	return all
}

// Newest is the one of them that is newer than all others, which may be none.
func Newest(all []Found) (best Found) {
	for i, f := range all {
		newest := true
		for j, o := range all {
			newest = newest && (i == j || f.Store.Super.AgeOf(&o.Store.Super) == metadata.Newer)
		}
		if newest {
			return f
		}
	}
	return Found{}
}
