package daemon

import (
	"fmt"

	"golang.org/x/sync/errgroup"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/replica"
)

// writeMeta starts a Meta action. The core has one under way for each volume.
func (st *store) writeMeta(r *resource, a replica.Meta) {
	if st == nil {
		r.later(replica.MetaDone{ID: a.ID})
		return
	}
	st.startMeta(a, func(err error) {
		if err != nil {
			r.s.logf(replica.Error, r.logName(a.Vol), "%v", err)
		}
		r.loop.post(replica.MetaDone{ID: a.ID, OK: err == nil})
	})
}

// startMeta carries out a Meta action, and calls done in any goroutine.
func (st *store) startMeta(a replica.Meta, done func(error)) {
	if a.Sync == replica.MetaFUA {
		st.writeWithFUA(a.Writes[0], done)
		return
	}
	go func() {
		err := st.snaps.WriteMeta(a.Writes, st.writeAll)
		if err == nil && a.Sync == replica.MetaFlush {
			if err = st.meta.Sync(); err != nil {
				err = fmt.Errorf("metadata: %w", err)
			}
		}
		done(err)
	}()
}

// writeWithFUA writes a transaction of the activity log, for which applications wait. It takes the path of their data,
// so that no other thread has to wake up. For a device without FUA, the kernel adds a flush.
func (st *store) writeWithFUA(w replica.MetaWrite, done func(error)) {
	q := &blockdev.Request{Op: blockdev.Write, Flags: blockdev.FUA, Off: w.Off, Len: int64(len(w.Data)), Data: w.Data}
	q.Done = func(_ *blockdev.Request, err error) {
		if err != nil {
			err = fmt.Errorf("metadata at %d: %w", w.Off, err)
		}
		done(err)
	}
	q.Start()
	st.meta.Submit(q)
}

// metaWriters is how many writes of one Meta action are under way at a time.
const metaWriters = 16

// writeAll carries out the writes of a Meta action, which have no order among each other.
func (st *store) writeAll(ws []replica.MetaWrite) error {
	write := func(w replica.MetaWrite) error {
		if _, err := st.meta.WriteAt(w.Data, w.Off); err != nil {
			return fmt.Errorf("metadata at %d: %w", w.Off, err)
		}
		return nil
	}
	if len(ws) == 1 { // an application may be waiting for it: spare the goroutine
		return write(ws[0])
	}
	var g errgroup.Group
	g.SetLimit(metaWriters)
	for _, w := range ws {
		g.Go(func() error { return write(w) })
	}
	return g.Wait()
}
