// Package replaced keeps the blocks that automatic repairs have replaced, so that the operator can undo a repair.
//
// Each run of blocks is a file in the state directory that holds nothing but the old content. Its name has the time,
// the first sector, and the checksum of what replaced it. A file gets its name only when it is complete and on disk.
package replaced

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.org/classicha.git/drbdd/metadata/chunksum"
	"example.org/classicha.git/internal/durable"
	"example.org/classicha.git/internal/writer"
)

// Run is a saved range of a volume.
type Run struct {
	Path        string
	Time        time.Time
	Sector      uint64
	Size        int64 // bytes
	Replacement chunksum.Sum
}

const timeLayout = "20060102T150405.000000Z"

// Prefix returns the path with which the files of a minor begin.
func Prefix(stateDir string, minor int) string {
	return filepath.Join(stateDir, fmt.Sprintf("drbd-minor-%d.replaced-", minor))
}

// Save stores the content of a range durably. It leaves the last free space of the file system alone.
func Save(prefix string, now time.Time, sector uint64, content []byte, replacement chunksum.Sum) error {
	ctx, cancel := context.WithTimeout(context.Background(), writer.Timeout)
	defer cancel()
	path := fmt.Sprintf("%s%s-%d-%x", prefix, now.UTC().Format(timeLayout), sector, replacement)
	return writer.Do(ctx, writer.Request{Op: writer.OpWrite, File: durable.File{Path: path, Mode: 0o600}, Data: content, KeepFree: true})
}

// parseName reads the part of a file's name that follows the prefix.
func parseName(name string) (r Run, ok bool) {
	words := strings.Split(name, "-")
	if len(words) != 3 {
		return r, false
	}
	at, timeErr := time.Parse(timeLayout, words[0])
	sector, sectorErr := strconv.ParseUint(words[1], 10, 54)
	sum, sumErr := hex.DecodeString(words[2])
	if cmp.Or(timeErr, sectorErr, sumErr) != nil || len(sum) != chunksum.SumSize {
		return r, false
	}
	return Run{Time: at, Sector: sector, Replacement: chunksum.Sum(sum)}, true
}

// List returns the saved runs, the oldest first. It ignores other files.
func List(prefix string) ([]Run, error) {
	dir, base := filepath.Split(prefix)
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var runs []Run
	for _, entry := range entries {
		name, ours := strings.CutPrefix(entry.Name(), base)
		r, ok := parseName(name)
		if !ours || !ok {
			continue
		}
		info, err := entry.Info()
		if err != nil {
			return nil, err
		}
		r.Path, r.Size = filepath.Join(dir, entry.Name()), info.Size()
		runs = append(runs, r)
	}
	slices.SortStableFunc(runs, func(a, b Run) int { return a.Time.Compare(b.Time) })
	return runs, nil
}
