package snapshots

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"example.org/classicha.git/drbdd/blockdev"
)

// Each write replaces what the previous read has cached, also from memory that is unsuitable for direct I/O.
func TestLargeWritesAreReadBack(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "store"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	for i, skew := range []int{0, 1, 0} {
		want, got := blockdev.Aligned(2 * smallestDirect)[skew:][:smallestDirect], make([]byte, smallestDirect)
		copy(want, bytes.Repeat([]byte{byte(i + 1)}, len(want)))
		_, writeErr := writeStore(f, want, blockdev.PageSize)
		_, readErr := f.ReadAt(got, blockdev.PageSize)
		if err := errors.Join(writeErr, readErr); err != nil || !bytes.Equal(got, want) {
			t.Errorf("write %d was not read back; error %v", i, err)
		}
	}
}
