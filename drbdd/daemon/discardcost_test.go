package daemon

import (
	"testing"
	"time"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/replica"
)

type resizedFront struct {
	blockdev.FrontEnd
	resized chan struct{}
}

func (f resizedFront) Resize() error {
	close(f.resized)
	return nil
}

// A store that is added to a running pair must limit the kernel's discards without a new promotion.
func TestSmallerDiscardPieceReachesFrontEnd(t *testing.T) {
	v := newVolume(&resource{}, 0, 0)
	v.info.Store(&blockdev.Info{Size: 1 << 30, BlockSize: 512, MaxRange: maxRange})
	f := resizedFront{resized: make(chan struct{})}
	v.front = f
	v.refresh(replica.VolumeView{Size: 1 << 30 / 512, DiscardPiece: 2 << 20})
	select {
	case <-f.resized:
	case <-time.After(10 * time.Second):
		t.Fatal("the front end was not notified")
	}
	if i := v.Info(); i.MaxRange != 2<<20 || i.Size != 1<<30 {
		t.Errorf("got %+v, want pieces of 2 MiB and the same size", i)
	}
}
