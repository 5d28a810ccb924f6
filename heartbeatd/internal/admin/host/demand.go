package host

import (
	"context"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/internal/admin/storage"
	"example.org/classicha.git/internal/infile"
)

// skippedAttributes returns patterns for the extended attributes that a copy does not need. They belong to the file
// system or to the security policy, or /etc/xattr.conf makes cp leave them out.
var skippedAttributes = sync.OnceValue(func() []string {
	patterns := []string{"security.selinux", "security.evm", "trusted.SGI_*", "xfsroot.*", "btrfs.*", "bcachefs*"}
	text, _ := infile.Read("/etc/xattr.conf", infile.Config)
	for _, m := range regexp.MustCompile(`(?m)^[ \t]*([^#\s]+)[ \t]+skip\b`).FindAllSubmatch(text, -1) {
		patterns = append(patterns, string(m[1]))
	}
	return patterns
})

func isCopied(attribute string) bool {
	return !slices.ContainsFunc(skippedAttributes(), func(pattern string) bool {
		match, _ := path.Match(pattern, attribute)
		return match
	})
}

const blockSize = 4096

// survey finds out what a copy of the directories needs. The service is still running, so files may vanish meanwhile.
func survey(ctx context.Context, dirs []string) (d storage.Demand, err error) {
	const maxReported, maxDatabases = 10, 3
	linked, buf := map[[2]uint64]bool{}, make([]byte, 64<<10)
	headers := 0
	add := func(name string, st *unix.Stat_t) {
		if id := [2]uint64{st.Dev, st.Ino}; linked[id] {
			return
		} else if st.Nlink > 1 {
			linked[id] = true
		}
		if mayBeSQLite(st) && headers < maxHeaders && len(d.SQLite) < maxDatabases {
			headers++
			if hasRollbackJournal(name) {
				d.SQLite = append(d.SQLite, name)
			}
		}
		d.Inodes++
		d.Bytes += (dataBytes(name, st) + blockSize - 1) / blockSize * blockSize
		attrs, _ := attributes(name, buf)
		space, problem := attributeSpace(attrs)
		d.Bytes += space
		if problem != "" && len(d.Uncopyable) < maxReported {
			d.Uncopyable = append(d.Uncopyable, fmt.Sprintf("%q cannot be copied to ext4, because %s", name, problem))
		}
	}
	for _, dir := range dirs {
		clear(linked) // Each directory is copied by itself.
		err = filepath.WalkDir(dir, func(name string, _ fs.DirEntry, _ error) error {
			var st unix.Stat_t
			if unix.Lstat(name, &st) == nil {
				add(name, &st)
			}
			return ctx.Err()
		})
	}
	return d, err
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

// attributeSpace returns the space that ext4 needs for the extended attributes of a file, or why it cannot store them.
// They must fit into the inode or into one block.
func attributeSpace(attrs map[string]string) (space int64, problem string) {
	const entry, inInode, inBlock = 16, 88, blockSize - 36
	size, onlyACLs := 0, true
	for name, value := range attrs {
		switch namespace, rest, _ := strings.Cut(name, "."); {
		case strings.HasPrefix(name, "system.posix_acl_"):
			size += entry + len(value)
		case namespace == "user" || namespace == "trusted" || namespace == "security":
			size, onlyACLs = size+entry+(len(rest)+3)&^3+(len(value)+3)&^3, false
		default:
			return 0, fmt.Sprintf("it has the attribute %q", name)
		}
	}
	switch {
	case size > inBlock:
		return 0, "its ACLs and extended attributes need more than 4 KiB"
	case size > inInode && !onlyACLs: // Files with the same ACLs share a block.
		return blockSize, ""
	}
	return 0, ""
}
