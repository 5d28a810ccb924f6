package syncflags

import (
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// This file tells from the contents of a directory what it needs.

// surveyLimit bounds the entries that are read for one decision.
const surveyLimit = 2000

// storeSigns lists, for each store that syncs by itself, names that its directory always has. One name could be an upload.
var storeSigns = [][]string{
	{"PG_VERSION", "global", "base"},
	{"ibdata1", "mysql"},
	{"WiredTiger", "WiredTiger.turtle"},
}

func isStore(dir *os.File) bool {
	lacks := func(name string) bool {
		return unix.Fstatat(int(dir.Fd()), name, new(unix.Stat_t), unix.AT_SYMLINK_NOFOLLOW) != nil
	}
	return slices.ContainsFunc(storeSigns, func(names []string) bool { return !slices.ContainsFunc(names, lacks) })
}

// onlySyncedFiles reports whether a directory has a database of SQLite or Mosquitto, and nothing but such databases and
// their journals. Both sync those, but not the directory after they have committed by deleting or renaming a file.
func onlySyncedFiles(dir *os.File) bool {
	databases, entries := 0, readDir(dir, surveyLimit)
	for _, e := range entries {
		switch {
		case e.Name() == "lost+found", isJournal(e.Name()):
		case e.Type().IsRegular() && (isMosquitto(e.Name()) || isSQLite(dir, e.Name())):
			databases++
		default:
			return false
		}
	}
	return databases > 0 && len(entries) < surveyLimit
}

func isJournal(name string) bool {
	return strings.HasSuffix(name, "-journal") || strings.HasSuffix(name, "-wal") || strings.HasSuffix(name, "-shm")
}

func isMosquitto(name string) bool { return strings.TrimSuffix(name, ".new") == "mosquitto.db" }

func isSQLite(dir *os.File, name string) bool {
	const magic = "SQLite format 3\x00"
	f, _ := openAt(dir, name)
	if f == nil {
		return false
	}
	defer func() { _ = f.Close() }()
	header := make([]byte, len(magic))
	_, err := f.ReadAt(header, 0)
	return err == nil && string(header) == magic
}
