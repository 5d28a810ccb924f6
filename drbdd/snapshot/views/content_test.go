package views

import (
	"bytes"
	"errors"
	"testing"

	"example.org/classicha.git/drbdd/snapshot/snapstore"
)

// secondBlockFails has ones in all other blocks.
type secondBlockFails struct{ err error }

func (r secondBlockFails) ReadAt(p []byte, off int64) (int, error) {
	n := copy(p, bytes.Repeat([]byte{1}, len(p)))
	if off < 2*snapstore.BlockSize && off+int64(n) > snapstore.BlockSize {
		return 0, r.err
	}
	return n, nil
}

func TestSalvageReplacesOnlyLostBlocks(t *testing.T) {
	got, want := make([]byte, snapstore.BlockSize+2), make([]byte, snapstore.BlockSize+2)
	want[0], want[len(want)-1] = 1, 1
	if _, err := (salvaged{secondBlockFails{snapstore.ErrUnreadable}}).ReadAt(got, snapstore.BlockSize-1); err != nil || !bytes.Equal(got, want) {
		t.Errorf("got other data, or the error %v", err)
	}
	for _, cause := range []error{snapstore.ErrDropped, errors.Join(snapstore.ErrInvalid, snapstore.ErrCorrupt)} {
		if _, err := (salvaged{secondBlockFails{cause}}).ReadAt(got, 0); !errors.Is(err, cause) {
			t.Errorf("got %v, want %v", err, cause)
		}
	}
}
