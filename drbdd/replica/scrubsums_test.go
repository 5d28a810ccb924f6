package replica

import (
	"testing"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/chunksum"
)

func TestAttachDropsChecksumsOfOutOfSyncChunks(t *testing.T) {
	bitmap, err := metadata.NewBitmap(6*chunksum.Blocks - 10)
	if err != nil {
		t.Fatal(err)
	}
	bitmap.Set(2*chunksum.Blocks-1, 2)
	bitmap.Set(bitmap.Bits()-1, 1)
	known := &chunksum.Set{Words: []uint64{0b111111}}
	b := testDisk(&volume{r: &Resource{}}, metadata.Superblock{}, bitmap)
	b.loadMedia(Checksums{Token: 1, Known: known})
	if got := known.Words[0]; got != 0b011001 {
		t.Fatalf("the chunks %06b have a checksum, want 011001", got)
	}
}
