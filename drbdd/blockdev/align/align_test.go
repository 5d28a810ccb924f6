package align_test

import (
	"bytes"
	"context"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/align"
	"example.org/classicha.git/drbdd/blockdev/blocktest"
	"example.org/classicha.git/drbdd/blockdev/disk/disktest"
)

// open makes a device with sectors of 4096 bytes and one of 512 in front of it.
func open(t *testing.T) blockdev.Backend {
	d := disktest.New(8<<20, disktest.Options{BlockSize: 4096, Workers: 4, Latency: 100 * time.Microsecond, Seed: 1})
	t.Cleanup(func() { _ = d.Close() })
	return align.New(d)
}

func TestBackend(t *testing.T) { blocktest.TestBackend(t, open) }

// TestNeighbours: writers of 512 bytes each have places of their own, side by side. None of them
// undoes what another wrote.
func TestNeighbours(t *testing.T) {
	const writers, places = 16, 64 // the places of a writer are 16 sectors apart
	b := open(t)
	c, err := blocktest.NewClient(b, 8<<20)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close(context.Background()) }()
	want := make([]byte, writers*places*512)
	var wg sync.WaitGroup
	for w := range writers {
		wg.Go(func() {
			rng := rand.New(rand.NewPCG(uint64(w), 1))
			for range 100 {
				at := (rng.IntN(places)*writers + w) * 512
				p := bytes.Repeat([]byte{byte(1 + rng.IntN(255))}, 512)
				if _, err := c.WriteAt(p, int64(at)); err != nil {
					t.Error(err)
				}
				copy(want[at:], p)
			}
		})
	}
	wg.Wait()
	got := make([]byte, len(want))
	if _, err := c.ReadAt(got, 0); err != nil || !bytes.Equal(got, want) {
		t.Errorf("a write of a neighbour was undone: %v", err)
	}
}
