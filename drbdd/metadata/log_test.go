package metadata

import (
	"bytes"
	"math"
	"testing"
)

// A busy node reaches the end of the transaction numbers within months. If the place in the ring jumped then, new
// transactions would overwrite the newest ones, and a replay would lose their extents.
func TestTransactionNumberWraps(t *testing.T) {
	ring := Ring{Stripes: 1, Stripe4k: 10} // 2^32 is not a multiple of its size
	log, err := NewLog(ring, ring.MaxExtents())
	if err != nil {
		t.Fatal(err)
	}
	log.next = math.MaxUint32 - 25
	area := bytes.Repeat(InitTransaction().Append(nil), int(ring.Blocks()))
	for i := range 50 {
		block, off := log.Next(nil, []SlotUpdate{{Slot: uint16(i * 1657 % log.Slots()), Extent: uint32(i)}})
		copy(area[off:], block)
		if got := ReadAL(area, &Superblock{Magic: MagicUnclean}).Extents; len(got) != i+1 {
			t.Fatalf("after transaction %d the log has %d extents, want %d", log.next-1, len(got), i+1)
		}
	}
}
