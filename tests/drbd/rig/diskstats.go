package rig

import (
	"fmt"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// DiskStats are the kernel's counters of a disk. They may include an earlier use of the loop device,
// so only differences mean anything.
type DiskStats struct {
	WrittenBytes int64
	// Flushes includes one flush for each write with FUA, which a loop device does not support.
	Flushes int64
}

// DiskStats reads the counters of a disk, given its name in /dev.
func (n *Node) DiskStats(disk string) DiskStats {
	n.r.Helper()
	var st unix.Stat_t
	n.r.Must(unix.Stat(n.Path("/dev/"+disk), &st))
	text, err := os.ReadFile(fmt.Sprintf("/sys/dev/block/%d:%d/stat", unix.Major(st.Rdev), unix.Minor(st.Rdev)))
	n.r.Must(err)
	stats, err := parseDiskStats(string(text))
	n.r.Must(err)
	return stats
}

// parseDiskStats parses the format of Documentation/block/stat.rst.
func parseDiskStats(text string) (DiskStats, error) {
	const writtenSectors, flushes = 6, 15
	fields := strings.Fields(text)
	if len(fields) <= flushes {
		return DiskStats{}, fmt.Errorf("the disk statistics %q do not count flushes; Linux 5.5 or later is needed", text)
	}
	sectors, err := strconv.ParseInt(fields[writtenSectors], 10, 54)
	if err != nil {
		return DiskStats{}, fmt.Errorf("disk statistics: %w", err)
	}
	count, err := strconv.ParseInt(fields[flushes], 10, 64)
	if err != nil {
		return DiskStats{}, fmt.Errorf("disk statistics: %w", err)
	}
	return DiskStats{WrittenBytes: sectors * 512, Flushes: count}, nil
}
