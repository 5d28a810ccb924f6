// Package shm provides memory that outlives the process while another process has its file open.
package shm

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// Map creates a file of zeroes in memory and maps it. The caller unmaps the memory and closes the file.
func Map(name string, size int) ([]byte, *os.File, error) {
	fd, err := unix.MemfdCreate(name, unix.MFD_CLOEXEC)
	if err != nil {
		return nil, nil, os.NewSyscallError("memfd_create", err)
	}
	f := os.NewFile(uintptr(fd), name)
	if err := f.Truncate(int64(size)); err != nil {
		return nil, nil, errors.Join(err, f.Close())
	}
	mem, err := unix.Mmap(fd, 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return nil, nil, errors.Join(os.NewSyscallError("mmap", err), f.Close())
	}
	return mem, f, nil
}
