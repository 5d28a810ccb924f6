package infile

import (
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// untrustedLimit is enough for the PID, lock and version files of a service.
const untrustedLimit = 64 << 10

// ReadUntrusted reads a small file in a directory that the account of a service can write. That account must not be able
// to make root read another file or open a device, so the file must be regular, and no link.
func ReadUntrusted(path string) ([]byte, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_NOCTTY, 0) //nolint:gosec // The flags make it safe.
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() {
		return nil, &fs.PathError{Op: "read", Path: path, Err: errNotRegular}
	}
	return ReadAll(f, untrustedLimit)
}
