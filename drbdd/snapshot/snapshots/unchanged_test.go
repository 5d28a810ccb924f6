package snapshots

import (
	"bytes"
	"slices"
	"testing"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/snapshot/snapstore"
)

// Each request spans all four chunks, but changes only the third.
func TestOnlyChangedChunksAreSaved(t *testing.T) {
	const off, length = 4096, dataSize - 8192
	third, all := []snapstore.Extent{{Off: 2 * chunk, Len: chunk}}, []snapstore.Extent{{Len: dataSize}}
	for name, c := range map[string]struct {
		op                 blockdev.Op
		fill               byte
		resync, unreliable bool
		want               []snapstore.Extent
	}{
		"discard":           {op: blockdev.Discard, want: third},
		"write-zeroes":      {op: blockdev.WriteZeroes, want: third},
		"zeroes as data":    {op: blockdev.Write, want: third},
		"resync":            {op: blockdev.Write, fill: 7, resync: true, want: third},
		"unreliable zeroes": {op: blockdev.Discard, unreliable: true, want: all},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t)
			data := bytes.Repeat([]byte{c.fill}, length)
			old := bytes.Clone(data)
			old[3*chunk-off-1]++
			_, err := n.raw[0].WriteAt(old, off)
			n.must(err)
			n.take("before")
			before := n.image()
			room, _ := n.DiscardRoom()

			d, done := n.wrapped[0], make(chan error, 1)
			d.syncTarget.Store(c.resync)
			d.unreliableZeroes = c.unreliable
			q := &blockdev.Request{Op: c.op, Off: off, Len: length, Done: func(_ *blockdev.Request, err error) { done <- err }}
			if c.op == blockdev.Write {
				q.Data = data
			}
			q.Start()
			d.Submit(q)
			n.must(<-done)

			store, err := n.Store()
			n.must(err)
			if got, err := store.Changed("before", "", 0, 0, dataSize); err != nil || !slices.Equal(got, c.want) {
				t.Errorf("the changes are %v (%v), want %v", got, err, c.want)
			}
			if left, snapshots := n.DiscardRoom(); left != room-store.Usage().Used || !snapshots {
				t.Errorf("the room for discards went from %d to %d; snapshots: %v", room, left, snapshots)
			}
			if n.image()[0][off:][:length] != string(data) {
				t.Error("the disk lacks the new data")
			}
			n.must(n.submit(0, chunk, 9)())
			if n.read("before") != before {
				t.Error("the snapshot has changed")
			}
		})
	}
}

// The disk returns old data for a lost block, and the comparison must not copy it as if it were good.
func TestZeroingKeepsALostBlockUnreadable(t *testing.T) {
	n := newNode(t)
	n.take("s")
	store, err := n.Store()
	n.must(err)
	n.must(store.SetBadBlocks(0, snapstore.BadBlocks{Lost: snapstore.Ranges{{Off: block, Len: block}}}))
	n.must(n.submit(0, block, 0)())
	n.must(store.SetBadBlocks(0, snapstore.BadBlocks{}))
	n.wantDamage("s", snapstore.ErrUnreadable, block)
}
