// Package secretfile reads a small file that holds a key or a token.
package secretfile

import (
	"fmt"
	"io"
	"os"
	"syscall"
)

const sizeLimit = 64 << 10

// Read returns the contents of a regular file. It refuses one that users other than its owner can access.
func Read(path string) ([]byte, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK|syscall.O_NOCTTY, 0) // A FIFO must not block.
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	info, err := f.Stat()
	switch {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular() || info.Size() > sizeLimit:
		return nil, fmt.Errorf("%s is not a regular file of at most %d KiB", path, sizeLimit>>10)
	case info.Mode().Perm()&0o077 != 0:
		return nil, fmt.Errorf("%s is accessible to other users; run chmod 600 %s", path, path)
	}
	return io.ReadAll(io.LimitReader(f, sizeLimit))
}
