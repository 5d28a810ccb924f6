package vipmap

import "testing"

func FuzzHasBit(f *testing.F) {
	f.Add("a1", uint16(4))
	f.Fuzz(func(t *testing.T, bitmap string, i uint16) {
		if hasBit(bitmap, int(i)) && (int(i/4) >= len(bitmap) || bitmap[i/4] == '0') {
			t.Errorf("%q has bit %d", bitmap, i)
		}
	})
}
