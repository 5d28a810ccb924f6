package snapstore

import (
	"bytes"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
)

const sector = 512

// medium is a file or disk with a volatile write cache.
type medium struct {
	mu       sync.Mutex
	cached   []byte
	durable  []byte
	unsynced []sectorWrite
	// before runs ahead of each "read", "write" and "sync", and may fail it.
	before func(op string) error
}

type sectorWrite struct {
	off  int64
	data []byte
}

func newMedium(content []byte) *medium {
	return &medium{cached: bytes.Clone(content), durable: bytes.Clone(content)}
}

func (m *medium) do(op string, f func()) error {
	if m.before != nil {
		if err := m.before(op); err != nil {
			return err
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	f()
	return nil
}

func (m *medium) ReadAt(p []byte, off int64) (n int, err error) {
	err = m.do("read", func() { n = copy(p, m.cached[min(off, int64(len(m.cached))):]) })
	if err == nil && n < len(p) {
		err = io.EOF
	}
	return n, err
}

func (m *medium) WriteAt(p []byte, off int64) (n int, err error) {
	if off+int64(len(p)) > int64(len(m.cached)) {
		return 0, io.ErrShortWrite
	}
	err = m.do("write", func() {
		n = copy(m.cached[off:], p)
		for at := off / sector * sector; at < off+int64(n); at += sector {
			end := min(at+sector, int64(len(m.cached)))
			m.unsynced = append(m.unsynced, sectorWrite{at, bytes.Clone(m.cached[at:end])})
		}
	})
	return n, err
}

func (m *medium) Sync() error {
	return m.do("sync", func() {
		for _, w := range m.unsynced {
			copy(m.durable[w.off:], w.data)
		}
		m.unsynced = nil
	})
}

// afterKill returns the medium as the next process finds it: the cache is intact, and still volatile.
func (m *medium) afterKill() *medium {
	return &medium{cached: bytes.Clone(m.cached), durable: bytes.Clone(m.durable), unsynced: slices.Clone(m.unsynced)}
}

// afterPowerLoss returns the medium with none, some, most or all of its unflushed sectors.
func (m *medium) afterPowerLoss(rng *rand.Rand) *medium {
	content := bytes.Clone(m.durable)
	survival := []float64{0, 0.5, 0.9, 1}[rng.IntN(4)]
	for _, w := range m.unsynced {
		if rng.Float64() < survival {
			copy(content[w.off:], w.data)
		}
	}
	return &medium{cached: content, durable: bytes.Clone(content)}
}

func tinyGeometry(slots, zeroGroups int64) geometry {
	g := geometry{chunk: page, slots: slots, zeroGroups: zeroGroups, logSize: 3 * sector}
	g.size = g.slotOff(uint32(slots))
	return g
}

func noise(rng *rand.Rand, n int64) []byte {
	b := make([]byte, 0, n+8)
	for int64(len(b)) < n {
		b = be.AppendUint64(b, rng.Uint64())
	}
	return b[:n]
}
