package syncflags

import (
	"encoding/binary"
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// Watch reports the first other file in a directory that had only databases, because that file is not durable before the
// next Apply. It is an inotify descriptor, so that Apply can run in a child process. The zero value watches nothing.
type Watch struct{ File *os.File }

// NewWatch returns a Watch without directories. Apply adds them, and an unmount removes them.
func NewWatch() (Watch, error) {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return Watch{}, os.NewSyscallError("inotify_init1", err)
	}
	return Watch{os.NewFile(uintptr(fd), "inotify")}, nil //nolint:gosec // A descriptor is not negative.
}

const newEntry = unix.IN_CREATE | unix.IN_MOVED_TO

// add returns the function that ends the watch of dir. Without a watch, the next periodic Apply finds the file.
func (w Watch) add(dir *os.File) (remove func()) {
	fd := int(w.File.Fd())
	id, _ := unix.InotifyAddWatch(fd, "/proc/self/fd/"+strconv.Itoa(int(dir.Fd())), newEntry)
	return func() { _, _ = unix.InotifyRmWatch(fd, uint32(id)) } //nolint:gosec // The kernel refuses -1.
}

// Await returns when Apply is due. It fails once the file is closed.
func (w Watch) Await() error {
	for buffer := make([]byte, 4096); ; {
		n, err := w.File.Read(buffer)
		if err != nil {
			return err
		}
		for rest := buffer[:n]; len(rest) > 0; {
			var event unix.InotifyEvent
			header, err := binary.Decode(rest, binary.NativeEndian, &event)
			if err != nil {
				return err
			}
			name := unix.ByteSliceToString(rest[header:][:event.Len])
			if event.Mask&(newEntry|unix.IN_Q_OVERFLOW) != 0 && !isJournal(name) && !isMosquitto(name) {
				return nil
			}
			rest = rest[header+int(event.Len):]
		}
	}
}
