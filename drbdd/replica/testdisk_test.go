package replica

import "example.org/classicha.git/drbdd/metadata"

const (
	testLogAt    = 4096
	testBitmapAt = 1 << 20
)

// testDisk returns a disk for v without attaching it. The bitmap may be nil.
func testDisk(v *volume, super metadata.Superblock, bitmap *metadata.Bitmap) *backing {
	if bitmap == nil {
		bitmap = &metadata.Bitmap{}
	}
	b := &backing{v: v, opts: DefaultDiskOptions()}
	b.takeMetadata(&Attach{Super: super, Bitmap: bitmap, Layout: metadata.Layout{AL: testLogAt, BM: testBitmapAt}})
	return b
}
