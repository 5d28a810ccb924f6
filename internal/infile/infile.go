// Package infile reads the input files of both programs and their tools, each up to a size limit.
//
// A wrong path can name a disk image, /dev/zero or a FIFO. Reading such a path to its end would exhaust the memory, which
// the daemons have locked, or would never return. The manual pages state the limits of this package.
package infile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// Size limits in bytes.
const (
	// Config is the limit of a configuration file, an included file, or a file of fence device parameters. A
	// configuration with 1,000 groups or DRBD resources takes less than a fifth of it.
	Config = 4 << 20
	// State is the limit of a file that one of the programs wrote itself.
	State = 16 << 20
	// Unlimited is for a file that is read piece by piece, and whose format has its own bounds.
	Unlimited = 1 << 62
)

const (
	writerWait = time.Second      // how long a FIFO may be without a writer
	streamWait = 10 * time.Second // how long Read waits for the end of a FIFO or a terminal
)

// TooLargeError reports an input that exceeds its limit.
type TooLargeError struct{ Limit int64 }

func (e *TooLargeError) Error() string {
	return "file is too large: the limit is " + Size(e.Limit)
}

// IsTooLarge reports whether err is, or wraps, a *TooLargeError.
func IsTooLarge(err error) bool {
	_, is := errors.AsType[*TooLargeError](err)
	return is
}

// Size formats a limit as the manual pages do.
func Size(n int64) string {
	for i, unit := range []string{"GiB", "MiB", "KiB"} {
		if size := int64(1) << (30 - 10*i); n >= size && n%size == 0 {
			return fmt.Sprintf("%d %s", n/size, unit)
		}
	}
	return fmt.Sprintf("%d bytes", n)
}

var (
	errNoWriter = errors.New("it is a FIFO that no program writes to")
	errNoEnd    = fmt.Errorf("it is not a regular file, and its input did not end within %v", streamWait)
)

// IsRefused reports whether err means that the input is too large or has no end.
func IsRefused(err error) bool {
	return IsTooLarge(err) || errors.Is(err, errNoWriter) || errors.Is(err, errNoEnd)
}

// Read is os.ReadFile with a limit. It refuses a larger regular file without reading it. Errors are of type
// *fs.PathError.
func Read(path string, limit int64) ([]byte, error) {
	f, err := Open(path, limit)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	_ = f.SetReadDeadline(time.Now().Add(streamWait)) // Regular files have no deadlines.
	data, err := ReadAll(f, limit)
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		err = &fs.PathError{Op: "read", Path: path, Err: errNoEnd}
	case IsTooLarge(err):
		err = &fs.PathError{Op: "read", Path: path, Err: err}
	}
	return data, err
}

// ReadConfig is Read with the limit for a configuration file.
func ReadConfig(path string) ([]byte, error) { return Read(path, Config) }

// ReadAll is io.ReadAll with a limit.
func ReadAll(r io.Reader, limit int64) ([]byte, error) {
	var b bytes.Buffer
	if _, err := b.ReadFrom(Limit(r, limit)); err != nil {
		return nil, err
	}
	return b.Bytes(), nil
}

// Limit returns a reader that fails with a *TooLargeError when r has more than limit bytes. In contrast,
// io.LimitReader reports a normal end of the input.
func Limit(r io.Reader, limit int64) io.Reader { return &limited{r: r, limit: limit} }

type limited struct {
	r           io.Reader
	limit, read int64
}

func (l *limited) Read(p []byte) (int, error) {
	if l.read > l.limit {
		return 0, &TooLargeError{l.limit}
	}
	n, err := l.r.Read(p[:min(int64(len(p)), l.limit-l.read+1)])
	if l.read += int64(n); l.read > l.limit {
		return n - 1, &TooLargeError{l.limit}
	}
	return n, err
}

// Open opens a file for reading. It refuses a regular file that exceeds limit, and a FIFO without a writer. The size of
// other inputs is not known in advance, so the caller reads the file through Limit.
func Open(path string, limit int64) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|unix.O_NONBLOCK|unix.O_NOCTTY, 0)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	switch {
	case err != nil:
	case info.Mode().IsRegular() && info.Size() > limit:
		err = &TooLargeError{limit}
	case info.Mode()&fs.ModeNamedPipe != 0:
		err = awaitWriter(f)
	}
	if err != nil {
		_ = f.Close()
		return nil, &fs.PathError{Op: "read", Path: path, Err: err}
	}
	return f, nil
}

// awaitWriter fails if the FIFO has no writer after writerWait. Reading it would look like reading an empty file.
func awaitWriter(f *os.File) error {
	conn, err := f.SyscallConn()
	if err != nil {
		return err
	}
	var probe [2]int
	if err := unix.Pipe2(probe[:], unix.O_CLOEXEC); err != nil {
		return err
	}
	defer func() { _, _ = unix.Close(probe[0]), unix.Close(probe[1]) }()
	failed := conn.Control(func(fd uintptr) {
		for end := time.Now().Add(writerWait); time.Now().Before(end); {
			if n, _ := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 100); n > 0 {
				return // There is data, or a writer has come and gone.
			}
		}
		// tee consumes nothing. It returns 0 without a writer, and EAGAIN with a writer that has not written yet.
		if n, teeErr := unix.Tee(int(fd), probe[1], 1, unix.SPLICE_F_NONBLOCK); n == 0 && teeErr == nil {
			err = errNoWriter
		}
	})
	return errors.Join(failed, err)
}
