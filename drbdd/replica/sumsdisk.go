package replica

import (
	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/drbdd/replica/internal/sumcache"
)

// chunkSectors is the size of a chunk of the scrub.
const chunkSectors = sumcache.ChunkSectors

// sumsDisk is the sumcache.Disk of a disk.
type sumsDisk struct{ b *backing }

func (d sumsDisk) LoadPage(page uint64, expired bool) uint64 {
	v, id := d.b.v, d.b.v.r.id()
	v.r.do(LoadSums{Vol: v.nr, ID: id, Page: page, Expired: expired})
	return id
}

func (d sumsDisk) StorePage(page uint64, sums *chunksum.Page) uint64 {
	v, id := d.b.v, d.b.v.r.id()
	v.r.do(StoreSums{Vol: v.nr, ID: id, Page: page, Sums: sums})
	return id
}

func (d sumsDisk) Failed() bool           { return d.b.failed }
func (d sumsDisk) TargetAfterCrash() bool { return d.b.v.target != nil && d.b.v.target.afterCrash }

func (d sumsDisk) SourceMatches(chunk uint64) bool {
	return d.b.v.target != nil && d.b.v.target.check.confirmed.Has(chunk)
}

func (r *Resource) sumsDone(e SumsDone) {
	v := r.volume(e.Vol)
	if v == nil || v.dsk == nil {
		return
	}
	if expected := v.dsk.sums.Done(e.ID, e.OK, e.Sums); expected && !v.dsk.scrub.progress.running() {
		v.dsk.sums.Store()
	}
}
