package daemon

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strconv"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/daemon/alert"
	"example.org/classicha.git/heartbeatd/daemon/internal/identity"
	"example.org/classicha.git/heartbeatd/daemon/internal/statusport"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/internal/proc"
	"example.org/classicha.git/internal/writer"
)

// handoverEnv names the descriptor of the memory file that holds the handover.
const handoverEnv = "HEARTBEATD_HANDOVER"

// maxHandover is well above four configuration files of the largest allowed size.
const maxHandover = 256 << 20

// handover is what a daemon passes to its next incarnation in a restart in place. It travels in a memory file, so the
// restart needs no disk. The next incarnation may be another release: add members, but do not change their meaning.
type handover struct {
	PID        int
	Generation uint64
	UUID       [16]byte
	Held       state.Held
	Config     *configSource
	Alerts     []alert.Backlog
	Unsaved    []writer.Request
	Abandoned  []resource.HungCall
	Outages    health.Outages
	Watchdogs  []string // These devices are still armed.
	Checkers   []statusport.Checker
}

// checkers returns nil if there is no handover.
func (h *handover) checkers() []statusport.Checker {
	if h == nil {
		return nil
	}
	return h.Checkers
}

// incarnation returns nil if there is no handover.
func (h *handover) incarnation() *identity.Incarnation {
	if h == nil {
		return nil
	}
	return &identity.Incarnation{UUID: h.UUID, Generation: h.Generation}
}

// pack returns the environment for the exec. The memory file stays open through the exec.
func (h *handover) pack() (env []string, file *os.File, err error) {
	if file, err = proc.MemFile("handover"); err != nil {
		return os.Environ(), nil, err
	}
	if err = json.NewEncoder(file).Encode(h); err != nil {
		_ = file.Close()
		return os.Environ(), nil, err
	}
	inherit(file, true)
	return append(os.Environ(), handoverEnv+"="+strconv.Itoa(int(file.Fd()))), file, nil
}

// inherit decides whether a descriptor survives an exec. The handover holds the authkeys, so scripts must not inherit it.
func inherit(f *os.File, yes bool) {
	flags := unix.FD_CLOEXEC
	if yes {
		flags = 0
	}
	_, _ = unix.FcntlInt(f.Fd(), unix.F_SETFD, flags) // a nil file has no valid descriptor
}

// openHandover returns the memory file that the previous incarnation has passed on, or nil.
func openHandover() *os.File {
	fd, err := strconv.Atoi(os.Getenv(handoverEnv))
	if err != nil {
		return nil
	}
	if name, _ := os.Readlink("/proc/self/fd/" + strconv.Itoa(fd)); name != "/memfd:handover (deleted)" {
		return nil
	}
	f := os.NewFile(uintptr(fd), "handover")
	inherit(f, false)
	return f
}

// readHandover returns nil if f is nil or is not from the directly preceding incarnation. A release that knows nothing of
// the handover passes it on unread, and has counted the generation up.
func readHandover(f *os.File, p Paths) (*handover, error) {
	if f == nil {
		return nil, nil
	}
	h, err := parseHandover(io.NewSectionReader(f, 0, maxHandover))
	if err != nil {
		return nil, fmt.Errorf("the state of the previous incarnation cannot be read: %w", err)
	}
	if h.PID != os.Getpid() || state.StoredGeneration(p.generation()) > h.Generation {
		return nil, nil
	}
	return h, nil
}

func parseHandover(r io.Reader) (*handover, error) {
	h := &handover{}
	return h, json.NewDecoder(r).Decode(h)
}
