//go:build linux

package main

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/internal/modeldisk"
)

// A disk that is larger than this does not get all its storage.
const hugeDisk = 8 * gib

// diskKind is a value of -disk.
type diskKind struct {
	description string
	create      func(size int64, dir string) (*disk, error)
}

var diskKinds = map[string]diskKind{
	"ssd":  modelled(modeldisk.SSD),
	"slow": modelled(modeldisk.Slow),
	"mem": {"files in memory, which leaves the cost of the software", func(size int64, _ string) (*disk, error) {
		return newFileDisk(size, "/dev/shm")
	}},
	"sparse-mem": {"sparse files in memory", func(size int64, _ string) (*disk, error) {
		return newSparseDisk(size, "/dev/shm")
	}},
	"file": {"files on one file system, so both nodes share a disk and its flushes", newFileDisk},
}

// disk is the disk of a node.
type disk struct {
	rig.Disk
	content *os.File
	model   *modeldisk.Disk // nil for a file
}

func modelled(m modeldisk.Model) diskKind {
	return diskKind{
		fmt.Sprintf("a model for each node with a latency of %v, %.0f IOPS, %.0f MB/s and flushes of %v", m.Latency, m.Ops, m.Bandwidth/1e6, m.Flush),
		func(size int64, _ string) (*disk, error) {
			d, err := modeldisk.New(modeldisk.Options{Model: m, Size: size, Fold: size > hugeDisk})
			if err != nil {
				return nil, err
			}
			return &disk{rig.NewModelDisk(d), d.Memory, d}, nil
		},
	}
}

// newFileDisk makes a file of zeroes in dir. Unless it is huge, no first write has to allocate its blocks.
func newFileDisk(size int64, dir string) (*disk, error) {
	d, err := newSparseDisk(size, dir)
	if err != nil || size > hugeDisk {
		return d, err
	}
	return d, d.overwrite(size, func([]byte, int64) {})
}

// newSparseDisk makes a sparse file in dir. It has no name, so that it goes away however this process ends.
func newSparseDisk(size int64, dir string) (*disk, error) {
	own, err := os.MkdirTemp(dir, "bench-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(own) }()
	file, err := rig.NewFileDisk(filepath.Join(own, "disk"), size)
	if err != nil {
		return nil, err
	}
	return &disk{Disk: file, content: file.File()}, nil
}

// fill writes n bytes of data to the start of the disk. No two blocks are equal.
func (d *disk) fill(n int64) error {
	return d.overwrite(n, func(p []byte, off int64) {
		if off == 0 {
			_, _ = rand.Read(p) // It never fails.
		}
		for i := 0; i+8 <= len(p); i += 4096 {
			binary.BigEndian.PutUint64(p[i:], uint64(off)+uint64(i))
		}
	})
}

// overwrite writes the first n bytes of the disk. update changes the buffer before each write.
func (d *disk) overwrite(n int64, update func(p []byte, off int64)) error {
	buf := make([]byte, mib)
	for off := int64(0); off < n; off += mib {
		p := buf[:min(mib, n-off)]
		update(p, off)
		if _, err := d.content.WriteAt(p, off); err != nil {
			return err
		}
	}
	return errors.Join(d.content.Sync(), unix.Fadvise(int(d.content.Fd()), 0, 0, unix.FADV_DONTNEED))
}

// compareDisks returns an error if the first size bytes of two disks differ.
func compareDisks(a, b *disk, size int64) error {
	var off int64
	if a.model != nil {
		off = a.model.Folded()
		digestA, errA := a.model.Digest()
		digestB, errB := b.model.Digest()
		if err := errors.Join(errA, errB); err != nil {
			return err
		}
		if digestA != digestB {
			return errors.New("the two disks differ: they have not received the same writes")
		}
	}
	p, q := make([]byte, 64<<10), make([]byte, 64<<10)
	for {
		if off = min(a.nextData(off, size), b.nextData(off, size)); off >= size {
			return nil
		}
		n := min(int64(len(p)), size-off)
		_, errA := a.content.ReadAt(p[:n], off)
		_, errB := b.content.ReadAt(q[:n], off)
		if err := errors.Join(errA, errB); err != nil {
			return err
		}
		if !bytes.Equal(p[:n], q[:n]) {
			return fmt.Errorf("the two disks differ between the bytes %d and %d", off, off+n)
		}
		off += n
	}
}

// nextData skips a hole at off. It returns end if no data follows.
func (d *disk) nextData(off, end int64) int64 {
	next, err := d.content.Seek(off, unix.SEEK_DATA)
	switch {
	case errors.Is(err, unix.ENXIO):
		return end
	case err != nil:
		return off
	}
	return next
}
