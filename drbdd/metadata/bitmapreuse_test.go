package metadata

import "testing"

func TestResizeReusesTheSpaceButNoBits(t *testing.T) {
	const size, small = 3 * blockBits, blockBits + 5
	b, err := NewBitmap(size)
	if err != nil {
		t.Fatal(err)
	}
	b.SetAll()
	space := &b.words[0]
	for _, n := range []uint64{small, size} {
		if err := b.Resize(n, false); err != nil || b.Count() != small || b.Test(small) || &b.words[0] != space {
			t.Errorf("with %d bits, %d are set, and the space is reused: %t (%v)", n, b.Count(), &b.words[0] == space, err)
		}
	}
}
