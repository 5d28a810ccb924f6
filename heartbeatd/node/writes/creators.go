package writes

import (
	"encoding/binary"
	"maps"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// creatorTime is how long a process is remembered. Its PID may be used again later.
const creatorTime = 10 * time.Second

// creators notes the service of each process that creates a file. A program that delivers one mail has often ended when
// its close is read, but it still runs while it writes and syncs. Before Linux 5.1, nothing is noted.
type creators struct {
	events *os.File
	fd     int

	mu    sync.Mutex
	byPID map[int32]creator
}

type creator struct {
	service int
	at      time.Time
}

func (c *creators) open() {
	var err error
	c.byPID = map[int32]creator{}
	if c.fd, err = unix.FanotifyInit(unix.FAN_CLASS_NOTIF|unix.FAN_CLOEXEC|unix.FAN_NONBLOCK|unix.FAN_REPORT_FID, unix.O_RDONLY); err == nil {
		c.events = os.NewFile(uintptr(c.fd), "fanotify") //nolint:gosec // A descriptor is positive.
	}
}

func (c *creators) mark(mountPoint string) {
	if c.events != nil {
		_ = unix.FanotifyMark(c.fd, unix.FAN_MARK_ADD|unix.FAN_MARK_FILESYSTEM, unix.FAN_CREATE, unix.AT_FDCWD, mountPoint) // Not every file system supports it.
	}
}

func (c *creators) close() { _ = c.events.Close() }

// run returns after close.
func (c *creators) run(serviceOf func(pid int) int) {
	budget := newThrottle()
	for buffer := make([]byte, 4096); ; {
		n, err := c.events.Read(buffer)
		if err != nil {
			return
		}
		began, last := time.Now(), int32(0)
		var e unix.FanotifyEventMetadata
		for rest := buffer[:n]; len(rest) > 0; rest, last = rest[e.Event_len:], e.Pid {
			_, _ = binary.Decode(rest, binary.NativeEndian, &e) // The kernel returns whole events.
			if e.Pid != last {
				c.note(e.Pid, serviceOf(int(e.Pid)))
			}
		}
		budget.spend(time.Since(began))
	}
}

func (c *creators) note(pid int32, service int) {
	if service < 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.byPID, func(_ int32, old creator) bool { return time.Since(old.at) > creatorTime })
	c.byPID[pid] = creator{service, time.Now()}
}

// serviceOf returns -1 for a process of no service.
func (c *creators) serviceOf(pid int32, now func(pid int) int) int {
	if service := now(int(pid)); service >= 0 {
		return service
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if known, ok := c.byPID[pid]; ok && time.Since(known.at) <= creatorTime {
		return known.service
	}
	return -1
}
