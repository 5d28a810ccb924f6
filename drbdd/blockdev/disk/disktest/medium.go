package disktest

import (
	"bytes"
	"os"

	"golang.org/x/sys/unix"
)

// medium holds the content of a disk that survives a power cut.
type medium interface {
	read(p []byte, off int64)
	write(p []byte, off int64)
	resize(size int64)
}

type memoryMedium struct{ content []byte }

func (m *memoryMedium) read(p []byte, off int64)  { copy(p, m.content[off:]) }
func (m *memoryMedium) write(p []byte, off int64) { copy(m.content[off:], p) }

func (m *memoryMedium) resize(size int64) {
	content := make([]byte, size)
	copy(content, m.content)
	m.content = content
}

// fileMedium is a sparse file. It panics if the file fails, because a test would mistake an error for an injected fault.
type fileMedium struct{ file *os.File }

func (m fileMedium) read(p []byte, off int64) {
	if _, err := m.file.ReadAt(p, off); err != nil {
		panic(err)
	}
}

func (m fileMedium) write(p []byte, off int64) {
	const punchHole = unix.FALLOC_FL_PUNCH_HOLE | unix.FALLOC_FL_KEEP_SIZE
	if allZero(p) && unix.Fallocate(int(m.file.Fd()), punchHole, off, int64(len(p))) == nil {
		return
	}
	if _, err := m.file.WriteAt(p, off); err != nil {
		panic(err)
	}
}

func (m fileMedium) resize(size int64) {
	if err := m.file.Truncate(size); err != nil {
		panic(err)
	}
}

func allZero(p []byte) bool { return bytes.Count(p, []byte{0}) == len(p) }
