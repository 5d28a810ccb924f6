package pace

import "testing"

func TestBrake(t *testing.T) {
	var b Brake
	b.Reset(1000)
	for i, c := range []struct {
		min     uint32
		foreign uint64
		waiting bool
		speed   uint64
		want    bool
	}{
		{250, 1064, false, 300, false}, // too little
		{250, 1065, false, 300, true},
		{250, 1065, false, 300, false}, // nothing since
		{250, 1065, true, 300, true},
		{250, 2000, false, 250, false}, // slow enough already
		{0, 9000, true, 1 << 40, false},
	} {
		if got := b.Pause(c.min, c.foreign, c.waiting, c.speed); got != c.want {
			t.Errorf("%d: %t", i, got)
		}
	}
}
