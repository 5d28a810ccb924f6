package blockdev_test

import (
	"testing"

	"example.org/classicha.git/drbdd/blockdev"
)

// A thin volume does not free a chunk that two pieces share, so a range is cut at multiples of the limit.
func TestSplitCutsRangesAtMultiples(t *testing.T) {
	const limit = 1 << 20
	b := &null{info: blockdev.Info{Size: 1 << 30, BlockSize: 512, MaxRange: limit}}
	if err := submit(blockdev.Split(b), &blockdev.Request{Op: blockdev.Discard, Off: 4096, Len: 2 * limit}); err != nil {
		t.Fatal(err)
	}
	if b.n != 3 || b.bytes != 2*limit {
		t.Errorf("got %d pieces with %d bytes, want a head, a whole piece and a tail with %d bytes", b.n, b.bytes, 2*limit)
	}
}
