package daemon

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"

	"golang.org/x/sys/unix"
)

// stateMemoryName is the name of the memory file that holds a copy of the state file. The successor in drbdd --reexec opens
// it through /proc, so the handover does not depend on free space in the run directory.
const stateMemoryName = "drbdd-state"

// maxStateSize bounds what is read of that file.
const maxStateSize = 64 << 20

// stateMemory is this daemon's copy. The zero value is ready for use.
type stateMemory struct {
	mu   sync.Mutex
	file *os.File
}

// store replaces the content. After an error there is no copy, so a successor never finds a stale one.
func (m *stateMemory) store(data []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.file == nil {
		fd, err := unix.MemfdCreate(stateMemoryName, unix.MFD_CLOEXEC)
		if err != nil {
			return
		}
		m.file = os.NewFile(uintptr(fd), stateMemoryName)
	}
	n, err := m.file.WriteAt(data, 0)
	if err != nil {
		n = 0
	}
	_ = m.file.Truncate(int64(n))
}

// openStateMemory opens the copy of the daemon with the given PID. It returns nil for a release that keeps none.
func openStateMemory(pid int) *os.File {
	fds, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid))
	for _, fd := range fds {
		if target, _ := os.Readlink(fd); target == "/memfd:"+stateMemoryName+" (deleted)" {
			if f, err := os.Open(fd); err == nil {
				return f
			}
		}
	}
	return nil
}

// readStateMemory reports false if f is nil or has no complete state.
func readStateMemory(f *os.File) (in saved, ok bool) {
	if f == nil || json.NewDecoder(io.NewSectionReader(f, 0, maxStateSize)).Decode(&in) != nil {
		return saved{}, false
	}
	return in, true
}

// predecessorState is the last state of the previous daemon.
func (s *Server) predecessorState() (saved, error) {
	in, ok := readStateMemory(s.inherited)
	_ = s.inherited.Close()
	s.inherited = nil
	if !ok {
		return s.set.readState()
	}
	s.publishState(in) // this daemon may be replaced or killed before it has restored everything
	return in, nil
}
