package sumcache

import (
	"testing"

	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/drbdd/replica/internal/sched"
)

type fakeDisk struct{ lastID uint64 }

func (d *fakeDisk) LoadPage(page uint64, _ bool) uint64 { return d.StorePage(page, nil) }
func (d *fakeDisk) Failed() bool                        { return false }
func (d *fakeDisk) TargetAfterCrash() bool              { return false }
func (d *fakeDisk) SourceMatches(uint64) bool           { return false }

func (d *fakeDisk) StorePage(uint64, *chunksum.Page) uint64 {
	d.lastID++
	return d.lastID
}

// A checksum must not become valid if its chunk is written at any point on its way to the file.
func TestAWriteOvertakesANewChecksum(t *testing.T) {
	for writeAfter, want := range []chunksum.History{chunksum.Written, chunksum.Written, chunksum.Written, chunksum.Unchanged} {
		disk := &fakeDisk{}
		c := New(disk, &sched.Scheduler{}, Config{Known: &chunksum.Set{}})
		if !c.Ready(3) {
			t.Fatal("a page without valid checksums is loaded")
		}
		for i, step := range []func(){func() { c.Put(3, chunksum.Sum{1}) }, c.Store, func() { c.Done(disk.lastID, true, nil) }} {
			step()
			if i == writeAfter {
				c.NoteWrite(4*ChunkSectors-1, 512)
			}
		}
		if got := c.History(3); got != want || (c.Get(3) != chunksum.Sum{}) != (want == chunksum.Unchanged) {
			t.Errorf("after a write that follows step %d, the history is %v and the checksum %v; want %v", writeAfter, got, c.Get(3), want)
		}
	}
}
