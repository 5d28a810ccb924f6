package snapstore

import (
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
)

const (
	frameHeader = 8
	maxFrame    = 1 << 20
)

// journal writes the log of index records (snapshot-store 4 and 6). It has one owner.
type journal struct {
	file File
	header
}

// createJournal works under a tombstone, so that a crash cannot revive a part of an older store.
func createJournal(f File, geo geometry) (*journal, error) {
	j := &journal{f, header{geometry: geo, salt: rand.Int64()}}
	if err := setTombstone(f, true); err != nil {
		return nil, err
	}
	if err := j.syncHeader(); err != nil {
		return nil, err
	}
	return j, setTombstone(f, false)
}

// append makes the records durable with one flush. x is the index without them.
func (j *journal) append(x *index, records []record) error {
	frame := make([]byte, frameHeader, frameHeader+len(records)*entrySize)
	for _, r := range records {
		start := len(frame)
		if frame = r.append(frame); j.version1 && frame[start] >= typeSource {
			// An earlier release would take this record for corruption, and format the store.
			j.version1 = false
			if err := j.syncHeader(); err != nil {
				return err
			}
		}
	}
	if !j.fits(frame) {
		if err := j.checkpoint(x); err != nil {
			return err
		}
	}
	if err := j.writeFrame(frame); err != nil {
		return err
	}
	if err := j.file.Sync(); err != nil {
		return err
	}
	// Recovery finds the frame without the header, so the header needs no flush of its own.
	// It lets recovery tell a frame that was damaged later from one that a crash has torn.
	return j.writeHeader()
}

// checkpoint writes the whole index to the other log area and then switches to that area.
func (j *journal) checkpoint(x *index) error {
	j.generation, j.salt, j.committed = j.generation+1, rand.Int64(), 0
	frame := make([]byte, frameHeader)
	var err error
	x.dump(func(r record) {
		if len(frame) > maxFrame/2 {
			if err == nil {
				err = j.writeFrame(frame)
			}
			frame = frame[:frameHeader]
		}
		frame = r.append(frame)
	})
	if err != nil {
		return err
	}
	if err := j.writeFrame(frame); err != nil {
		return err
	}
	if err := j.file.Sync(); err != nil {
		return err
	}
	return j.syncHeader()
}

func (j *journal) fits(frame []byte) bool { return j.committed+int64(len(frame)) <= j.logSize }

func (j *journal) writeFrame(frame []byte) error {
	if !j.fits(frame) {
		return errors.New("the index does not fit into its log area")
	}
	be.PutUint32(frame, uint32(len(frame)))
	be.PutUint32(frame[4:], j.frameSum(j.committed, frame[frameHeader:]))
	_, err := j.file.WriteAt(frame, j.areaOff()+j.committed)
	j.committed += int64(len(frame))
	return err
}

func (j *journal) frameSum(pos int64, payload []byte) uint32 {
	prefix := be.AppendUint64(be.AppendUint64(nil, uint64(j.salt)), uint64(pos))
	return crc32.Update(checksum(prefix), castagnoli, payload)
}

func (j *journal) writeHeader() error {
	b := make([]byte, 2*page)
	copy(b[page:], j.header.append(b[:0]))
	_, err := j.file.WriteAt(b, 0)
	return err
}

func (j *journal) syncHeader() error {
	if err := j.writeHeader(); err != nil {
		return err
	}
	return j.file.Sync()
}

// readJournal replays the log without writing to the file.
func readJournal(f File) (*journal, *index, error) {
	h, err := readHeader(f)
	if err != nil {
		return nil, nil, err
	}
	j, x := &journal{f, h}, newIndex(h.geometry)
	if err := j.replay(x); err != nil {
		return nil, nil, err
	}
	return j, x, nil
}

func recoverJournal(f File) (*journal, *index, error) {
	j, x, err := readJournal(f)
	if err != nil {
		return nil, nil, err
	}
	// A killed process may have left its last header in the page cache only. The other area
	// must not be overwritten while a header on disk still points to it.
	if err = j.syncHeader(); err == nil {
		// The new generation keeps the rest of a torn frame from ever becoming valid.
		err = j.checkpoint(x)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("write the index: %w", err)
	}
	return j, x, nil
}

// replay applies the committed frames, and then those that are complete with all their chunks.
func (j *journal) replay(x *index) error {
	for pos := int64(0); ; {
		records, size, err := j.readFrame(pos)
		if pos >= j.committed {
			if err == nil {
				err = j.verifySlots(records)
			}
			if errors.Is(err, ErrCorrupt) {
				return nil // Its flush never ended, so no write to a disk has relied on it.
			}
		}
		if err != nil {
			return err
		}
		if err := x.apply(records); err != nil {
			return err
		}
		pos += size
	}
}

func (j *journal) readFrame(pos int64) (records []record, size int64, err error) {
	off := j.areaOff() + pos
	var head [frameHeader]byte
	if err := readStore(j.file, head[:], off); err != nil {
		return nil, 0, err
	}
	size = int64(be.Uint32(head[:]))
	if !within(size, frameHeader+1, min(maxFrame, j.logSize-pos)) {
		return nil, 0, fmt.Errorf("%w: the index at byte %d of the file has a wrong length", ErrCorrupt, off)
	}
	payload := make([]byte, size-frameHeader)
	if err := readStore(j.file, payload, off+frameHeader); err != nil {
		return nil, 0, err
	}
	if j.frameSum(pos, payload) != be.Uint32(head[4:]) {
		return nil, 0, fmt.Errorf("%w: the index at byte %d of the file has a wrong checksum", ErrCorrupt, off)
	}
	records, err = parseRecords(payload)
	return records, size, err
}

func (j *journal) verifySlots(records []record) error {
	b := make([]byte, j.chunk)
	for _, r := range records {
		if data, ok := r.(dataRecord); ok {
			if err := j.readSlot(j.file, data.slotRef, b); err != nil {
				return err
			}
		}
	}
	return nil
}
