package daemon

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/lastknown"
	"example.org/classicha.git/drbdd/metadata/mdio"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/internal/durable"
	"example.org/classicha.git/internal/writer"
)

// whereabouts is the record of where the metadata of a disk stands: what drbdmeta goes by when the
// disk was resized while it was not in use.
type whereabouts struct {
	path   string // empty: none is kept
	device string
	uuid   uint64
}

func (s *Server) whereabouts(v *volume, lower string) whereabouts {
	w := whereabouts{device: lower}
	if s.set.StateDir != "" {
		w.path = lastknown.Path(s.set.StateDir, v.minor)
	}
	return w
}

// save records for which sizes of the disk, in bytes, metadata was placed. Metadata on a device of
// its own does not move.
func (w whereabouts) save(x metadata.Index, size, also int64) error {
	file := durable.File{Path: w.path, Mode: 0o644}
	switch {
	case w.path == "":
		return nil
	case x != metadata.Internal:
		if _, err := os.Lstat(w.path); err != nil {
			return nil
		}
		return writer.Remove(file)
	}
	lk := metadata.LastKnown{Bytes: size, Device: w.device, DeviceUUID: w.uuid, Kept: true, Also: also}
	if old, err := lastknown.Load(w.path); err == nil && old == lk {
		return nil
	}
	err := writer.Write(file, []byte(lk.String()))
	if errors.Is(err, fs.ErrNotExist) {
		if err = os.MkdirAll(filepath.Dir(w.path), 0o755); err == nil {
			err = writer.Write(file, []byte(lk.String()))
		}
	}
	return err
}

// settle brings metadata to the end of a disk that was resized while it was not in use, as drbdmeta
// does before an attach: a successor of a killed drbdd has nobody who runs that. moved is the size
// that the disk had, 0 if nothing had to be done. It also ends a move that a power cut ended.
func (w whereabouts) settle(dev mdio.Device, size int64) (moved int64, err error) {
	if w.path == "" {
		return 0, nil
	}
	lk, err := lastknown.Load(w.path)
	if err != nil {
		return 0, nil // there is nothing to go by
	}
	f, err := mdio.Locate(dev, size, lk)
	if err != nil {
		return 0, &storeError{usage: err.Error()}
	}
	if err := mdio.Settle(dev, size, f, lk); err != nil || f.Store == nil || f.Size == size {
		return 0, err
	}
	w.uuid = f.Store.Super.DeviceUUID
	_, err = mdio.Move(dev, f.Size, size, func(size, also int64) error { return w.save(metadata.Internal, size, also) })
	return f.Size, err
}

// remember starts a Remember action.
func (st *store) remember(r *resource, a replica.Remember) {
	if st == nil {
		r.later(replica.MetaDone{ID: a.ID})
		return
	}
	go func() {
		err := st.where.save(st.index, int64(a.Sectors)*512, int64(a.Also)*512)
		if err != nil {
			r.s.logf(replica.Error, r.logName(a.Vol), "cannot record the location of the metadata: %v; if the disk is resized while detached, the metadata may not be found", err)
		}
		r.loop.post(replica.MetaDone{ID: a.ID, OK: err == nil})
	}()
}
