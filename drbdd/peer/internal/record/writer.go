package record

import (
	"encoding/binary"
	"slices"
	"sync/atomic"
)

// Writer encrypts. It packs the pieces that are added between Begin and Finish into as few records as possible.
type Writer struct {
	keys
	updateAfter     uint64
	updateRequested *atomic.Bool // set by the Reader

	out    []byte
	sealed int // out[:sealed] are complete records; the rest is the header and the plaintext of the next one
}

// Begin starts a batch, with a key update if one is due. The records of the previous batch must have been sent.
func (w *Writer) Begin() error {
	w.out, w.sealed = w.out[:0], 0
	if w.updateRequested.Swap(false) || w.updateAfter > 0 && w.used >= w.updateAfter {
		w.Add([]byte{keyUpdate, 0, 0, 1, 0})
		w.seal(typeHandshake)
		return w.update()
	}
	if w.used >= w.suite.limit {
		return ErrKeyLimit
	}
	return nil
}

// Add copies plaintext into the batch.
func (w *Writer) Add(p []byte) {
	for len(p) > 0 {
		if len(w.out) == w.sealed {
			w.out = append(w.out, typeData, 3, 3, 0, 0)
		}
		room := w.sealed + HeaderSize + maxPlaintext - len(w.out)
		n := min(room, len(p))
		w.out, p = append(w.out, p[:n]...), p[n:]
		if n == room {
			w.seal(typeData)
		}
	}
}

// Finish returns the records of the batch. They are valid until the next Begin.
func (w *Writer) Finish() []byte {
	if len(w.out) > w.sealed {
		w.seal(typeData)
	}
	return w.out
}

// seal encrypts the last record in place.
func (w *Writer) seal(contentType byte) {
	w.out = append(slices.Grow(w.out, 1+tagSize), contentType)
	header, plain := w.out[w.sealed:][:HeaderSize], w.out[w.sealed+HeaderSize:]
	binary.BigEndian.PutUint16(header[3:], uint16(len(plain)+tagSize))
	w.aead.Seal(plain[:0], w.next(len(plain)), plain, header)
	w.out = w.out[:len(w.out)+tagSize]
	w.sealed = len(w.out)
}
