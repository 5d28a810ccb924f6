package rollback

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"example.org/classicha.git/drbdd/snapshot/snapstore"
)

const (
	chunk      = 2 * MarkerSize
	volumeSize = 4*chunk + sector
)

var marker = Marker{Node: "serv-a", Snapshot: "good", Taken: 7, WithoutPeer: true}

// machine has two volumes, one after the other in each slice, with a volatile write cache.
type machine struct {
	mu              sync.Mutex
	cached, durable []byte
	written         int
	afterWrite      func()
}

func newMachine(content []byte) *machine {
	return &machine{cached: bytes.Clone(content), durable: bytes.Clone(content), afterWrite: func() {}}
}

// afterPowerLoss lets each volume keep none, half or all of its unflushed sectors or pages.
func (m *machine) afterPowerLoss(rng *rand.Rand) []byte {
	content, keep := bytes.Clone(m.durable), [2]int{rng.IntN(3), rng.IntN(3)}
	unit, survives := []int{sector, MarkerSize}[rng.IntN(2)], false
	for off := 0; off < len(content); off += sector {
		if off%volumeSize%unit == 0 {
			survives = rng.IntN(2) < keep[off/volumeSize]
		}
		if survives {
			copy(content[off:], m.cached[off:][:sector])
		}
	}
	return content
}

type device struct {
	*machine
	start int64
}

func (d device) ReadAt(p []byte, off int64) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return copy(p, d.cached[d.start+off:]), nil
}

func (d device) WriteAt(p []byte, off int64) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.written += copy(d.cached[d.start+off:], p)
	d.afterWrite()
	return len(p), nil
}

func (d device) Sync() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	copy(d.durable[d.start:], d.cached[d.start:][:volumeSize])
	return nil
}

func (m *machine) plan(snapshot []byte) *Plan {
	p := &Plan{ChunkSize: chunk}
	for vol, old := range slices.Collect(slices.Chunk(snapshot, volumeSize)) {
		p.Volumes = append(p.Volumes, Volume{vol, device{m, int64(vol) * volumeSize}, bytes.NewReader(old), []snapstore.Extent{{Len: volumeSize}}})
	}
	return p
}

func (m *machine) rollBack(t *testing.T, snapshot []byte) {
	t.Helper()
	p := m.plan(snapshot)
	if err := errors.Join(p.Verify(t.Context()), p.Mark(marker), p.Restore(t.Context())); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(m.durable, snapshot) {
		t.Fatal("the durable data differs from the snapshot")
	}
}

func filled(b byte) []byte { return bytes.Repeat([]byte{b}, 2*volumeSize) }

func TestMixedDataIsAlwaysMarked(t *testing.T) {
	m, rng := newMachine(filled(2)), rand.New(rand.NewPCG(1, 1))
	var crashes [][]byte
	m.afterWrite = func() {
		for range 60 {
			crashes = append(crashes, m.afterPowerLoss(rng))
		}
	}
	m.rollBack(t, filled(1))
	for i, c := range crashes {
		whole := bytes.Equal(c, filled(1)) || bytes.Equal(c, filled(2))
		if !whole && ParseMarker(c) == nil && ParseMarker(c[volumeSize:]) == nil {
			t.Fatalf("a crash after write %d leaves mixed data without a marker", i/60)
		}
		newMachine(c).rollBack(t, filled(1))
	}
}

func TestEqualChunksAreNotWritten(t *testing.T) {
	current := filled(1)
	current[2*chunk+5] = 2
	m := newMachine(current)
	m.rollBack(t, filled(1))
	if want := chunk + 4*MarkerSize; m.written != want {
		t.Errorf("%d bytes were written, want %d for one chunk and the markers", m.written, want)
	}
}

func TestVerifyRefusesBadSnapshots(t *testing.T) {
	m, snapshot := newMachine(filled(2)), filled(1)
	if err := m.plan(snapshot[:len(snapshot)-1]).Verify(t.Context()); !errors.Is(err, io.EOF) {
		t.Errorf("an unreadable last chunk gives %v", err)
	}
	copy(snapshot[volumeSize:], marker.block())
	if m.plan(snapshot).Verify(t.Context()) == nil {
		t.Error("a snapshot from the middle of a rollback was accepted")
	}
}

func FuzzParseMarker(f *testing.F) {
	if got := ParseMarker(marker.block()); got == nil || *got != marker {
		f.Fatalf("got %+v, want %+v", got, marker)
	}
	f.Add(marker.block()[:sector])
	f.Fuzz(func(t *testing.T, b []byte) {
		if m := ParseMarker(b); m != nil && *ParseMarker(m.block()) != *m {
			t.Fatalf("%+v does not survive encoding", m)
		}
	})
}
