package blockdev_test

import (
	"bytes"
	"testing"

	"example.org/classicha.git/drbdd/blockdev"
)

// A hanging disk holds the whole pool. The request keeps its data, later requests get other memory, and the pool has its
// old limit again when the disk has answered.
func TestStrandedMemoryIsNotUsedAgain(t *testing.T) {
	pool, err := blockdev.NewPool(blockdev.MaxBuffer)
	if err != nil {
		t.Fatal(err)
	}
	defer pool.Close()
	r := &blockdev.Request{Buf: pool.TryGet(blockdev.MaxBuffer)}
	r.Data = r.Buf.B
	old := r.Data
	copy(old, "payload")

	giveBack := r.Strand()
	copy(old, "late DMA")
	if !bytes.HasPrefix(r.Data, []byte("payload")) {
		t.Errorf("the request has %q after the disk wrote to the old memory", r.Data[:8])
	}
	r.Buf.Release()

	next := pool.TryGet(blockdev.MaxBuffer)
	if next == nil || &next.B[0] == &old[0] {
		t.Fatal("the next request gets no memory, or that of the hanging I/O")
	}
	if pool.TryGet(4096) != nil {
		t.Error("the pool grows to more than twice its size")
	}
	next.Release()

	giveBack()
	own := pool.TryGet(blockdev.MaxBuffer)
	if own == nil || pool.TryGet(4096) != nil {
		t.Fatal("the pool does not have its old size again")
	}
	own.Release()
}
