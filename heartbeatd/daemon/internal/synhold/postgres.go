package synhold

import (
	"os"
	"path/filepath"
	"strings"
	"time"

	"example.org/classicha.git/internal/infile"
)

const postgresSockets = "/run/postgresql"

// postgresReady reports whether servers have started since a time, and all of them accept clients. Debian's unit reports
// that 2 s late. The lock file of a socket names the data directory, whose postmaster.pid has the state.
func postgresReady(socketDir string, since time.Time) (ready bool) {
	const pidLine, dirLine, stateLine = 0, 1, 7
	locks, _ := filepath.Glob(socketDir + "/.s.PGSQL.*.lock")
	for _, file := range locks {
		if info, err := os.Stat(file); err != nil || info.ModTime().Before(since) {
			continue
		}
		lock := firstLines(file)
		server := firstLines(filepath.Join(lock[dirLine], "postmaster.pid"))
		if ready = server[pidLine] == lock[pidLine] && strings.TrimSpace(server[stateLine]) == "ready"; !ready {
			break
		}
	}
	return ready
}

func firstLines(file string) (lines [8]string) {
	text, _ := infile.ReadUntrusted(file)
	copy(lines[:], strings.Split(string(text), "\n"))
	return lines
}
