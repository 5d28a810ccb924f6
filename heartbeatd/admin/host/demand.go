package host

import (
	"context"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/service/backup/demand"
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

const blockSize = demand.BlockSize

// survey finds out what a copy of the directories needs. The service is still running, so files may vanish meanwhile.
func survey(ctx context.Context, dirs []string) (d storage.Demand, err error) {
	const maxReported = 10
	buf := make([]byte, 64<<10)
	add := func(name string, _ *unix.Stat_t) {
		attrs, _ := attributes(name, buf)
		space, problem := attributeSpace(attrs)
		d.Bytes += space
		if problem != "" && len(d.Uncopyable) < maxReported {
			d.Uncopyable = append(d.Uncopyable, fmt.Sprintf("%q cannot be copied to ext4, because %s", name, problem))
		}
	}
	for _, dir := range dirs {
		found, err := demand.Walk(ctx, dir, add)
		if err != nil {
			return d, err
		}
		d.Inodes, d.Bytes = d.Inodes+found.Inodes, d.Bytes+found.Bytes
	}
	return d, nil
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
