package fuse

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
)

// inherited is a request that a predecessor did not answer.
type inherited struct {
	inHeader
	at   *slot
	data *blockdev.Buffer // of a write
}

// useJournal makes the session record its requests. It must come before start.
func (d *Device) useJournal(poolSize int) error {
	pool, err := blockdev.NewSharedPool(poolSize)
	if err != nil {
		return err
	}
	if d.s.journal, err = newJournal(); err != nil {
		pool.Close()
		return err
	}
	d.pool.Close()
	d.pool, d.s.pool, d.st.Journal = pool, pool, journalVersion
	return nil
}

// recoverRequests arranges that start serves what the predecessor has not answered. The files are its journal, if any.
func (d *Device) recoverRequests(files []*os.File) error {
	if d.st.Journal == 0 && len(files) == 0 {
		d.s.resend = true
		return d.s.repeat()
	}
	if d.st.Journal != journalVersion || len(files) != 2 {
		return fmt.Errorf("this drbdd cannot read a request journal of version %d with %d files", d.st.Journal, len(files))
	}
	table, payloads := files[0], files[1]
	info, err := payloads.Stat()
	if err != nil {
		return err
	}
	if err := d.useJournal(max(d.opt.PoolSize, int(info.Size()/2))); err != nil {
		return err
	}
	if err := d.s.adopt(table, payloads); err != nil || !d.kept {
		return err
	}
	return d.put() // The keeper replaces the journal in one step, so this process may be killed at any time too.
}

// waits reports whether the kernel still waits for the answer to a request. An empty reply to the request's interrupt
// ID has no effect, and fails once the request is answered.
func (s *session) waits(unique uint64) (bool, error) {
	err := s.send(putHeader(make([]byte, outHeaderSize), unique|interruptBit, 0, 0))
	if errors.Is(err, unix.ENOENT) {
		return false, nil
	}
	return err == nil, err
}

// adopt copies a predecessor's unanswered requests into this session's journal. The old memory is not used again,
// because a hanging disk may still complete a read into it.
func (s *session) adopt(table, payloads io.ReaderAt) error {
	text, err := io.ReadAll(io.NewSectionReader(table, 0, int64(journalSlots*slotSize)+1))
	if err != nil {
		return err
	}
	records, err := parseJournal(text, s.waits)
	if err != nil {
		return err
	}
	slices.SortFunc(records, func(a, b record) int { return cmp.Compare(a.unique, b.unique) })
	endStretch := s.pool.Stretch() // Nothing frees a buffer before start, so waiting for one would never end.
	defer endStretch()
	for _, r := range records {
		in := inherited{inHeader: r.inHeader, at: <-s.journal.free}
		in.at.head = r.head
		s.journal.hold(r.unique, in.at)
		if r.opcode != opWrite {
			s.oldOthers = append(s.oldOthers, in)
			continue
		}
		if in.data = s.pool.TryGet(int(r.length) - requestSize); in.data == nil {
			return errors.New("the request journal has more data than its buffers can hold")
		}
		s.oldWrites = append(s.oldWrites, in)
		in.at.payload.Store(in.data.Offset())
		if _, err := payloads.ReadAt(in.data.B, r.payload); err != nil {
			return fmt.Errorf("read the data of an unanswered write: %w", err)
		}
	}
	return nil
}

// replayWrites submits the inherited writes. They come before the reader needs a buffer, because they may hold all.
func (s *session) replayWrites() {
	for _, in := range s.oldWrites {
		off, size := ioArgs(in.at.head[inHeaderSize:])
		s.submit(in.unique, blockdev.Write, 0, off, int64(size), in.data)
	}
	s.oldWrites = nil
}

// nextSlot finds the slot for the next request. Like wait, it does not block the ring's thread.
func (s *session) nextSlot() {
	select {
	case s.slot = <-s.journal.free:
		return
	default:
	}
	await := func() (at *slot) {
		select {
		case at = <-s.journal.free:
		case <-s.ctx.Done():
		}
		return at
	}
	if s.ring == nil {
		s.slot = await()
		return
	}
	s.short = true
	s.reader.Go(func() {
		at := await()
		if at == nil {
			return
		}
		s.ring.Post(func() {
			if !s.ended {
				s.slot, s.short = at, false
				s.watch.Again()
			}
		})
	})
}
