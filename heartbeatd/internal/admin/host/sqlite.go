package host

import (
	"golang.org/x/sys/unix"
)

// maxHeaders bounds the files whose first bytes a survey reads.
const maxHeaders = 10000

// mayBeSQLite reports whether a file has the size of whole database pages.
func mayBeSQLite(st *unix.Stat_t) bool {
	const smallestPage = 512
	return st.Mode&unix.S_IFMT == unix.S_IFREG && st.Size > 0 && st.Size%smallestPage == 0
}

// hasRollbackJournal reports whether a file is a SQLite database that is not in WAL mode. Its header has 1 as the version
// for writing then, and otherwise 2. The setting "synchronous" belongs to a connection, and is not in the file.
func hasRollbackJournal(name string) bool {
	const magic, writeVersion = "SQLite format 3\x00", 18
	fd, err := unix.Open(name, unix.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer func() { _ = unix.Close(fd) }()
	var header [writeVersion + 1]byte
	n, _ := unix.Read(fd, header[:])
	return n == len(header) && string(header[:len(magic)]) == magic && header[writeVersion] == 1
}
