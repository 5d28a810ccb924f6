package daemon

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"syscall"
	"time"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/align"
	"example.org/classicha.git/drbdd/blockdev/disk"
	"example.org/classicha.git/drbdd/blockdev/uring"
	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/drbdd/metadata/mdio"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/snapshot/snapshots"
	"example.org/classicha.git/drbdd/wire"
	"example.org/classicha.git/drbdd/wire/digest"
)

// store is the disk of a volume, and where its metadata is.
type store struct {
	data, meta *disk.Disk
	io         blockdev.Backend // data, and what lets peers with smaller sectors write to it
	snaps      *snapshots.Disk  // nil before the attach; then it is also io
	sums       *checksums       // nil without a state directory
	index      metadata.Index
	where      whereabouts
	usable     int64 // This many bytes are available for data.
	movedFrom  int64 // bytes of the disk when its metadata was put where the attach found it; 0: in its place

	calls  *diskCall // the list of those under way; belongs to the loop
	closed func()    // nil, or what to call once abandoned I/O has ended
}

// storeError is why a disk could not be opened: an error of drbd-cli 3.1, or a
// sentence.
type storeError struct {
	code  int
	info  []string // more lines
	usage string
}

func (e *storeError) Error() string {
	if e.usage != "" {
		return e.usage
	}
	return control.ErrorText(e.code)
}

// openStore opens the disk and reads its metadata: everything that the core
// needs to attach it. The activity log is applied if it was not.
func openStore(ring *uring.Thread, where whereabouts, meta, index string, o replica.DiskOptions) (*store, replica.Attach, error) {
	lower := where.device
	at := replica.Attach{Options: o, Name: filepath.Base(lower)}
	x, err := indexOf(lower, meta, index)
	if err != nil {
		return nil, at, err
	}
	st := &store{index: x, where: where}
	if st.data, err = openDisk(lower, disk.Options{Exclusive: true, Lock: true, Ring: ring}, control.ErrOpenDisk, control.ErrDiskClaimed); err != nil {
		return nil, at, err
	}
	st.io = st.data
	if st.data.Info().BlockSize > 512 {
		st.io = align.New(st.data)
	}
	st.meta = st.data
	if meta != lower {
		if st.meta, err = openDisk(meta, disk.Options{Exclusive: true, Ring: ring}, control.ErrOpenMeta, control.ErrMetaClaimed); err != nil {
			st.data.Close()
			return nil, at, err
		}
	}
	if err = st.flushEarlierWrites(o); err == nil {
		err = st.read(&at)
	}
	if err != nil {
		st.close()
		return nil, at, err
	}
	restrictDiskFile(lower)
	return st, at, nil
}

// restrictDiskFile limits a disk that is a regular file to its owner and group, like a block device. A failure is not
// worth stopping the mirror.
func restrictDiskFile(path string) {
	if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && info.Mode()&0o007 != 0 {
		_ = os.Chmod(path, info.Mode()&^0o007)
	}
}

// flushEarlierWrites makes stable what the disk was left with when it failed, or its daemon died: see replica.Attach.
func (st *store) flushEarlierWrites(o replica.DiskOptions) error {
	if !o.Flushes {
		return nil
	}
	if err := st.data.Sync(); err != nil {
		return &storeError{code: control.ErrOpenDisk, info: []string{err.Error()}}
	}
	return nil
}

// indexOf takes the words of attach: internal, flexible (or flex-external), or a
// number.
func indexOf(lower, meta, index string) (metadata.Index, error) {
	word := index
	if word == "flexible" {
		word = "flex-external"
	}
	x, err := metadata.ParseIndex(word)
	if n, e := strconv.Atoi(index); e == nil && n < 0 { // drbdsetup 0.7: -1 is internal
		x, err = metadata.Internal, nil
	}
	if err != nil || (x == metadata.Internal) != (lower == meta) {
		return 0, &storeError{code: control.ErrMetaIndex}
	}
	return x, nil
}

// claimPatience is how long requests of a daemon that was killed may hold a disk.
const claimPatience = 2 * time.Second

func openDisk(path string, o disk.Options, code, claimed int) (*disk.Disk, error) {
	o.Patience = claimPatience
	d, err := disk.Open(path, o)
	switch {
	case err == nil:
		return d, nil
	case errors.Is(err, syscall.EBUSY):
		return nil, &storeError{code: claimed}
	case errors.Is(err, fs.ErrNotExist):
		return nil, &storeError{usage: fmt.Sprintf("Can not open device '%s': %v", path, syscall.ENOENT)}
	}
	return nil, &storeError{code: code, usage: fmt.Sprintf("Can not open device '%s': %v", path, err)}
}

// read reads the metadata.
func (st *store) read(at *replica.Attach) error {
	size := st.meta.Info().Size
	if st.index == metadata.Internal {
		moved, err := st.where.settle(st.meta, size)
		if bad := (*storeError)(nil); err != nil && !errors.As(err, &bad) {
			return &storeError{code: control.ErrMetaIO}
		}
		if err != nil {
			return err
		}
		st.movedFrom = moved
	}
	md, err := mdio.Attach(st.meta, st.index, size)
	if err == nil && md.Super.NeedApplyAL() {
		_, err = md.ApplyAL()
	}
	if err == nil {
		err = md.UseRecordBlock(rand.Uint64())
	}
	var small *metadata.TooSmallError
	switch {
	case err == nil:
	case errors.As(err, &small):
		return &storeError{code: control.ErrMetaTooSmall}
	case errors.Is(err, metadata.ErrV09):
		return &storeError{code: control.ErrMetaInvalid, info: []string{"the disk has DRBD 9 metadata; convert it with drbdadm create-md, which keeps the data in sync"}}
	case errors.Is(err, metadata.ErrNoMetadata), errors.Is(err, metadata.ErrOffsets), errors.Is(err, metadata.ErrALUnusable):
		return &storeError{code: control.ErrMetaInvalid}
	default:
		return &storeError{code: control.ErrMetaIO}
	}
	at.Backing = uint64(st.data.Info().Size) / 512
	at.Usable = md.Layout.UsableSectors(at.Backing)
	st.usable = int64(at.Usable) * 512 //nolint:gosec // It is less than the size of the disk.
	if at.Options.Size != 0 && at.Usable < at.Options.Size {
		return &storeError{code: control.ErrDiskTooSmall}
	}
	const sectorsOf1TiB = 1 << 31
	if at.Usable >= sectorsOf1TiB {
		runtime.GC() // The bitmap of an earlier attach is garbage by now, and its space is needed again.
	}
	if at.Bitmap, err = md.ReadBitmap(at.Usable); err != nil {
		return &storeError{code: control.ErrMetaIO}
	}
	at.Super, at.Layout = md.Super, md.Layout
	st.where.uuid = md.Super.DeviceUUID
	i := st.data.Info()
	at.MaxBioSize, at.WriteThrough = uint32(i.IOLimit()), st.data.WriteThrough()
	at.CanDiscard, at.DiscardZeroes, at.DiscardGranularity = i.Discard, i.DiscardZeroes, uint32(st.data.DiscardGranularity())
	at.UnreliableZeroes = st.data.UnreliableZeroes()
	at.Limits = wire.QueueLimits{PhysicalBlock: uint32(i.BlockSize), LogicalBlock: uint32(i.BlockSize), IOMin: uint32(i.BlockSize)}
	return nil
}

func (st *store) close() {
	st.snaps.Detach()
	if st.meta != nil && st.meta != st.data {
		st.meta.Close()
	}
	if st.data != nil {
		st.data.Close()
	}
	if st.closed != nil {
		st.closed()
	}
}

// submit starts a Disk action.
func (st *store) submit(r *resource, a replica.Disk) {
	if st == nil {
		r.later(replica.DiskDone{ID: a.ID})
		return
	}
	if st.sums != nil && st.sums.final {
		return // The daemon is exiting.
	}
	if a.Op == replica.Read && a.Buf == 0 {
		st.readNew(r, a)
		return
	}
	q := pop(&r.calls)
	q.ID, q.Off, q.Len = a.ID, int64(a.Sector)*512, int64(a.Size)
	if a.Resync {
		q.Flags |= blockdev.Resync
	}
	if a.FUA {
		q.Flags |= blockdev.FUA
	}
	switch a.Op {
	case replica.Read:
		q.Op = blockdev.Read
	case replica.Write:
		q.Op = blockdev.Write
		if a.Repair {
			q.Flags |= blockdev.Repair
		}
	case replica.Flush:
		q.Op = blockdev.Flush
	case replica.Discard:
		q.Op = blockdev.Discard
	case replica.Zero:
		q.Op = blockdev.WriteZeroes
		q.Flags |= zeroFlags(a)
		q.zeroing = st.data
	}
	if q.payload = r.bufs.use(a.Buf); q.payload != nil {
		q.buf, q.Data = a.Buf, q.payload.data[:a.Size]
		if q.payload.req != nil && !q.payload.req.CanStrand() {
			q.bounce(r.readPool)
		}
	}
	st.add(q)
	q.loop, q.Ctx, q.Done = r.loop, q, diskCallDone
	q.Start()
	st.io.Submit(&q.Request)
}

// diskCall is a Disk action on its way to the disk, and back to the loop.
type diskCall struct {
	blockdev.Request
	loop    *loop
	payload *payload // nil: it has no data
	ok      bool

	zeroing *disk.Disk // the disk of a Zero action

	buf        replica.Buf // the number of the payload
	store      *store
	prev, next *diskCall // in store.calls
}

func diskCallDone(req *blockdev.Request, err error) {
	q := req.Ctx.(*diskCall)
	q.ok = err == nil
	q.loop.post(q)
}

// diskDone ends a call in the loop: the payload is let go before the core hears of it.
func (r *resource) diskDone(q *diskCall) replica.DiskDone {
	done := replica.DiskDone{ID: q.ID, OK: q.ok, DiscardLeftData: q.zeroing != nil && q.zeroing.DiscardLeftData()}
	q.store.remove(q)
	q.unbounce()
	r.bufs.unuse(q.payload)
	*q = diskCall{}
	r.calls = append(r.calls, q)
	return done
}

// readNew reads into memory of ours; when there is none at the moment it waits
// beside the loop.
func (st *store) readNew(r *resource, a replica.Disk) {
	q := &blockdev.Request{ID: a.ID, Op: blockdev.Read, Off: int64(a.Sector) * 512, Len: int64(a.Size)}
	start := func(b *blockdev.Buffer) {
		q.Data, q.Buf = b.B, b
		end := func(err error) {
			done := replica.DiskDone{ID: a.ID, OK: err == nil}
			if err == nil && a.Digest == chunksum.Algorithm {
				done.Digest = chunksum.Hashes(a.Sector*512, b.B)
			} else if err == nil && a.Digest != "" {
				if h, err := digest.New(a.Digest); err == nil {
					h.Write(b.B)
					done.Digest = h.Sum(nil)
				} else {
					done.OK = false
				}
			}
			if err == nil && a.WantZeroes {
				done.Zeroes = allZeroes(b.B)
			}
			r.loop.post(func(*replica.Resource) {
				done.Buf = r.bufs.addBuffer(b)
				r.later(done)
			})
		}
		q.Done = func(_ *blockdev.Request, err error) {
			if a.Digest != "" {
				go end(err) // others have use for the thread that tells us
				return
			}
			end(err)
		}
		q.Start()
		st.io.Submit(q)
	}
	if b := r.readPool.TryGet(int(a.Size)); b != nil {
		start(b)
		return
	}
	go func() {
		b, err := r.readPool.Get(r.ctx, int(a.Size))
		if err != nil {
			r.loop.post(replica.DiskDone{ID: a.ID})
			return
		}
		start(b)
	}()
}
