package host

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// trees verifies that everything below original is also below copied, with the same type, mode, owner, contents,
// extended attributes (which include the ACLs) and hard links. It skips the files that are settled.
func (c *comparison) trees(ctx context.Context, original, copied string, known settled) error {
	return filepath.WalkDir(original, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || known.has(path) {
			return err
		}
		if err := c.entry(ctx, path, copied+path[len(original):]); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		return ctx.Err()
	})
}

type comparison struct {
	links map[uint64]uint64 // the inode of the copy, for each original inode with several names
	a, b  []byte
	read  *atomic.Int64 // This counts the bytes, in whole blocks.
}

func newComparison(read *atomic.Int64) *comparison {
	return &comparison{read: read, links: map[uint64]uint64{}, a: make([]byte, 1<<20), b: make([]byte, 1<<20)}
}

func (c *comparison) entry(ctx context.Context, original, copied string) error {
	var a, b unix.Stat_t
	if err := errors.Join(unix.Lstat(original, &a), unix.Lstat(copied, &b)); err != nil {
		return err
	}
	if a.Mode != b.Mode || a.Uid != b.Uid || a.Gid != b.Gid || a.Rdev != b.Rdev {
		return errors.New("the type, mode or owner differs")
	}
	attrsA, errA := attributes(original, c.a)
	attrsB, errB := attributes(copied, c.a)
	if err := errors.Join(errA, errB); err != nil {
		return err
	}
	if !maps.Equal(attrsA, attrsB) {
		return errors.New("the ACLs or extended attributes differ")
	}
	switch a.Mode & unix.S_IFMT {
	case unix.S_IFLNK:
		targetA, errA := os.Readlink(original)
		targetB, errB := os.Readlink(copied)
		if targetA != targetB {
			return errors.New("the target of the link differs")
		}
		return errors.Join(errA, errB)
	case unix.S_IFREG:
		if inode, seen := c.links[a.Ino]; seen {
			if inode != b.Ino {
				return errors.New("the hard link has become a separate file")
			}
			return nil
		}
		if a.Nlink > 1 {
			c.links[a.Ino] = b.Ino
		}
		return c.contents(ctx, original, copied)
	}
	return nil
}

func (c *comparison) contents(ctx context.Context, original, copied string) error {
	a, err := os.Open(original)
	if err != nil {
		return err
	}
	defer func() { _ = a.Close() }()
	b, err := os.Open(copied)
	if err != nil {
		return err
	}
	defer func() { _ = b.Close() }()
	_ = unix.Fadvise(int(b.Fd()), 0, 0, unix.FADV_DONTNEED) //nolint:gosec // The copy has been flushed, so this makes the comparison read the disk.
	for ctx.Err() == nil {
		n, errA := readBlock(a, c.a)
		m, errB := readBlock(b, c.b)
		c.read.Add((int64(n) + blockSize - 1) / blockSize * blockSize)
		switch {
		case errA != nil || errB != nil:
			return errors.Join(errA, errB)
		case !bytes.Equal(c.a[:n], c.b[:m]):
			return errors.New("the contents differ")
		case n < len(c.a):
			return nil
		}
	}
	return ctx.Err()
}

// readBlock fills buf, except at the end of the file.
func readBlock(r io.Reader, buf []byte) (int, error) {
	n, err := io.ReadFull(r, buf)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = nil
	}
	return n, err
}

// attributes returns the extended attributes of a file. buf must hold the largest, which has 64 KiB.
func attributes(path string, buf []byte) (map[string]string, error) {
	buf = buf[:64<<10]
	n, err := unix.Llistxattr(path, buf)
	if errors.Is(err, unix.ENOTSUP) {
		n, err = 0, nil
	}
	if err != nil {
		return nil, err
	}
	attrs := map[string]string{}
	for name := range strings.SplitSeq(string(buf[:n]), "\x00") {
		if name == "" || !isCopied(name) {
			continue
		}
		n, err := unix.Lgetxattr(path, name, buf)
		if err != nil {
			return nil, err
		}
		attrs[name] = string(buf[:n])
	}
	return attrs, nil
}
