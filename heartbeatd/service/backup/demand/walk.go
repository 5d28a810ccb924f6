// Package demand measures what data needs from a file system, and records that for the restore of a backup.
package demand

import (
	"context"
	"io/fs"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// BlockSize is that of the file systems which hb creates.
const BlockSize = 4096

// Files is what a copy of a directory needs.
type Files struct {
	Bytes  int64 `json:"bytes"`
	Holes  int64 `json:"holes"` // A copy that fills the holes of sparse files needs these bytes too.
	Inodes int64 `json:"inodes"`
}

// maxHoles exceeds any disk, and keeps the sums from overflowing.
const maxHoles = 1 << 60

// Walk measures a directory whose files may vanish meanwhile. It calls visit, unless that is nil, once for each inode. If
// ctx ends, it returns what it has found so far.
func Walk(ctx context.Context, dir string, visit func(name string, st *unix.Stat_t)) (f Files, err error) {
	linked := map[[2]uint64]bool{}
	err = filepath.WalkDir(dir, func(name string, _ fs.DirEntry, _ error) error {
		var st unix.Stat_t
		if unix.Lstat(name, &st) != nil || linked[[2]uint64{st.Dev, st.Ino}] {
			return ctx.Err()
		}
		if st.Nlink > 1 {
			linked[[2]uint64{st.Dev, st.Ino}] = true
		}
		size := (dataBytes(name, &st) + BlockSize - 1) / BlockSize * BlockSize
		f.Inodes++
		f.Bytes += size
		if st.Mode&unix.S_IFMT == unix.S_IFREG && st.Size > size {
			f.Holes += min(st.Size-size, maxHoles-f.Holes)
		}
		if visit != nil {
			visit(name, &st)
		}
		return ctx.Err()
	})
	return f, err
}

// dataBytes returns the size of a file without its holes. Its number of blocks would be too low if it is compressed.
func dataBytes(name string, st *unix.Stat_t) (sum int64) {
	const inlineLink = 60
	switch kind := st.Mode & unix.S_IFMT; {
	case kind == unix.S_IFDIR:
		return max(st.Size, 1)
	case kind == unix.S_IFLNK && st.Size < inlineLink:
		return 0
	case kind != unix.S_IFREG || st.Blocks*512 >= st.Size:
		return st.Size
	}
	fd, err := unix.Open(name, unix.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return st.Blocks * 512
	}
	defer func() { _ = unix.Close(fd) }()
	for end := int64(0); end < st.Size; {
		start, err := unix.Seek(fd, end, unix.SEEK_DATA)
		if err != nil {
			break
		}
		if end, err = unix.Seek(fd, start, unix.SEEK_HOLE); err != nil || end <= start {
			break
		}
		sum += end - start
	}
	return sum
}
