package child

import (
	"encoding/hex"
	"os"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev/uring"
)

// calls are the child's side of the functions below, by name and with the number of their arguments.
var calls = map[string]func(args []string) error{
	"write-back":     takes(0, writeBack),
	"claim":          takes(1, claim),
	"configure-loop": takes(3, configureLoop),
	"resize-loop":    takes(1, resizeLoop),
	"clear-loop":     takes(0, clearLoop),
	"set":            takes(2, set),
	"command":        takes(3, command),
}

func takes(n int, call func([]string) error) func([]string) error {
	return func(args []string) error {
		if len(args) != n {
			return unix.EINVAL
		}
		return call(args)
	}
}

func format(n uint32) string { return strconv.FormatUint(uint64(n), 10) }

func number(s string) uint32 {
	n, _ := strconv.ParseUint(s, 10, 32)
	return uint32(n)
}

// WriteBack writes the dirty pages of a device and waits for them. It sends no flush, so it causes no
// request if the page cache is clean.
func WriteBack(device *os.File) *Call { return start(device, "write-back") }

func writeBack([]string) error {
	return unix.SyncFileRange(deviceFD, 0, 0, unix.SYNC_FILE_RANGE_WRITE_AND_WAIT)
}

// Claim opens a device exclusively and closes it again. It fails with EBUSY while the device or one of its
// partitions is mounted or part of another device.
func Claim(path string) *Call { return start(nil, "claim", path) }

func claim(args []string) error {
	fd, err := unix.Open(args[0], unix.O_RDONLY|unix.O_EXCL, 0)
	if err != nil {
		return err
	}
	return unix.Close(fd)
}

// ConfigureLoop attaches a loop device to a file. The flags are those of LOOP_CONFIGURE.
func ConfigureLoop(loop *os.File, file string, blockSize, flags uint32) *Call {
	return start(loop, "configure-loop", file, format(blockSize), format(flags))
}

func configureLoop(args []string) error {
	cfg := unix.LoopConfig{Size: number(args[1])}
	cfg.Info.Flags = number(args[2])
	copy(cfg.Info.File_name[:len(cfg.Info.File_name)-1], args[0])
	mode := unix.O_RDWR
	if cfg.Info.Flags&unix.LO_FLAGS_READ_ONLY != 0 {
		mode = unix.O_RDONLY
	}
	fd, err := unix.Open(args[0], mode|unix.O_DIRECT, 0)
	if err != nil {
		return err
	}
	// The file is the root of its mount, which is never looked up. Linux 6.1 gives the loop device the
	// size that it has cached, and that is 0 until the first stat.
	var st unix.Stat_t
	if err := unix.Fstat(fd, &st); err != nil {
		return err
	}
	cfg.Fd = uint32(fd)
	return unix.IoctlLoopConfigure(deviceFD, &cfg)
}

// ResizeLoop gives a loop device the current size of its file.
func ResizeLoop(loop *os.File, file string) *Call { return start(loop, "resize-loop", file) }

func resizeLoop(args []string) error {
	var st unix.Stat_t
	if err := unix.Stat(args[0], &st); err != nil { // refreshes the cached size
		return err
	}
	return unix.IoctlSetInt(deviceFD, unix.LOOP_SET_CAPACITY, 0)
}

// ClearLoop is LOOP_CLR_FD. Linux 6.1 waits in it for the requests of the device.
func ClearLoop(loop *os.File) *Call { return start(loop, "clear-loop") }

func clearLoop([]string) error { return unix.IoctlSetInt(deviceFD, unix.LOOP_CLR_FD, 0) }

// Set writes a queue setting in /sys. The kernel waits for the requests of the device first.
func Set(path, value string) *Call { return start(nil, "set", path, value) }

func set(args []string) error { return os.WriteFile(args[0], []byte(args[1]), 0o600) }

// Command is uring.Command on the control device at path. The argument must not point to memory.
func Command(path string, op uint32, arg [uring.CommandSize]byte) *Call {
	return start(nil, "command", path, format(op), hex.EncodeToString(arg[:]))
}

// commandLimit only ends a child that nobody waits for any more.
const commandLimit = time.Hour

func command(args []string) error {
	arg, err := hex.DecodeString(args[2])
	if err != nil || len(arg) != uring.CommandSize {
		return unix.EINVAL
	}
	fd, err := unix.Open(args[0], unix.O_RDWR, 0)
	if err != nil {
		return err
	}
	res, err := uring.Command(fd, number(args[1]), [uring.CommandSize]byte(arg), commandLimit)
	if err == nil && res < 0 {
		return unix.Errno(-res)
	}
	return err
}
