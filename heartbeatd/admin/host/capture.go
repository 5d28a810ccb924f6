package host

import (
	"errors"
	"io"
	"os"
	"runtime/debug"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/proc"
)

// Capture collects all that this process and its children print, until stop is called. A terminal is taken from the standard
// input for good, because nobody would see a question.
func Capture() (stop func() (stdout, stderr string), err error) {
	if IsTerminal(os.Stdin) {
		if err := toNull(unix.Stdin); err != nil {
			return nil, err
		}
	}
	_ = debug.SetCrashOutput(os.Stderr, debug.CrashOptions{}) // It keeps a duplicate.
	stdout, err := capture(unix.Stdout)
	if err != nil {
		return nil, err
	}
	stderr, err := capture(unix.Stderr)
	if err != nil {
		stdout()
		return nil, err
	}
	return func() (string, string) {
		_ = debug.SetCrashOutput(nil, debug.CrashOptions{})
		return stdout(), stderr()
	}, nil
}

// capture uses a file in memory. A pipe would not end while a daemon that the verb has started keeps it open.
func capture(fd int) (stop func() string, err error) {
	file, err := proc.MemFile("output")
	if err != nil {
		return nil, err
	}
	original, err := unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, 3) //nolint:gosec // A descriptor is small.
	if err == nil {
		err = unix.Dup3(int(file.Fd()), fd, 0) //nolint:gosec // A descriptor is small.
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return func() string {
		_ = unix.Dup3(original, fd, 0)
		text, _ := io.ReadAll(io.NewSectionReader(file, 0, maxCaptured))
		_, _ = unix.Close(original), file.Close()
		return string(text)
	}, nil
}

const maxCaptured = 64 << 20

// toNull makes a descriptor refer to /dev/null.
func toNull(fd int) error {
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer func() { _ = null.Close() }()
	return unix.Dup3(int(null.Fd()), fd, 0) //nolint:gosec // A descriptor is small.
}
