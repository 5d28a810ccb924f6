package drillstate

import (
	"fmt"
	"hash/fnv"
	"io"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// The search stays near the top of a file system, and takes a large directory for data.
const maxDepth, maxDirs, maxNames = 3, 64, 256

var settingsFile = regexp.MustCompile(`\.(conf|cnf|cf|cfg|ini|env|toml|ya?ml|crt|key|pem|signal)$`)

// StampSettings covers the settings that services keep among their data, and the owners and modes of the directories above them.
func StampSettings(mountPoint string) uint32 {
	sum, level, budget := fnv.New32a(), []string{mountPoint}, maxDirs
	describe(sum, mountPoint)
	for range maxDepth {
		var next []string
		for _, dir := range level[:min(len(level), budget)] {
			next, budget = append(next, describeSettings(sum, dir)...), budget-1
		}
		level = next
	}
	return sum.Sum32()
}

func describeSettings(sum io.Writer, dir string) (subdirs []string) {
	for _, e := range list(dir) {
		switch path := filepath.Join(dir, e.Name()); {
		case e.IsDir():
			subdirs = append(subdirs, path)
		case e.Name() == "PG_VERSION": // A new database may need a locale.
			for _, database := range list(dir + "/base") {
				_, _ = fmt.Fprint(sum, strings.TrimPrefix(database.Name(), "pgsql_tmp"))
			}
		case e.Type().IsRegular() && settingsFile.MatchString(e.Name()):
			describe(sum, dir)
			describe(sum, filepath.Dir(dir))
			if time.Since(describe(sum, path)) < time.Minute {
				flush(path)
			}
		}
	}
	return subdirs
}

// flush brings an edit to the standby's disk before its drill begins.
func flush(path string) {
	if f, err := open(path, 0); err == nil {
		_, _ = f.Sync(), f.Close()
	}
}

func list(dir string) []fs.DirEntry {
	f, err := open(dir, unix.O_DIRECTORY|unix.O_NOATIME)
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }()
	entries, _ := f.ReadDir(maxNames + 1)
	if len(entries) > maxNames {
		return nil
	}
	return slices.SortedFunc(slices.Values(entries), func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
}
