// Package accounts finds out whether two nodes have the same accounts for the files on a mirror. The active node sends only a
// summary, because a heartbeat has no room for the names of hundreds of users:
//
//	USER-IDS/GROUP-IDS/CHECKSUM[/NAMELESS]    as in 105.1000-1400/8.107/5f3a9c01/1500
//
// It has the IDs that own files and have a name on the active node, a checksum of those names, and the users without one.
package accounts

import (
	"context"
	"fmt"
	"hash/crc32"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/proc"
)

const (
	maxEntries, maxPerDir  = 4096, 1024
	maxRanges, maxNameless = 12, 4 // The lowest IDs count.
	// systemd picks the IDs of DynamicUser= from this range, and changes the owner of the files at each start.
	firstDynamic, lastDynamic = 61184, 65535
)

var databases = [2]string{"passwd", "group"}

// Lookup returns the names of the IDs that a database has. Getent is the real one.
type Lookup func(ctx context.Context, database string, ids []uint32) (map[uint32]string, error)

// Getent also finds the accounts of a directory service, which a static program cannot ask itself.
func Getent(ctx context.Context, database string, ids []uint32) (map[uint32]string, error) {
	const notFound = 2
	names, args := map[uint32]string{}, []string{database}
	for _, id := range ids {
		args = append(args, fmt.Sprint(id))
	}
	if len(ids) == 0 {
		return names, nil
	}
	r := proc.Run(ctx, proc.Command{Path: "/usr/bin/getent", Args: args, Timeout: 15 * time.Second, MaxOutput: 16 << 20})
	if code, _ := r.ExitCode(); r.Failure() != nil && code != notFound {
		return nil, r.Failure()
	}
	for line := range strings.Lines(r.Stdout) {
		var id uint32
		if f := strings.Split(line, ":"); len(f) > 2 {
			if _, err := fmt.Sscan(f[2], &id); err == nil {
				names[id] = f[0]
			}
		}
	}
	return names, nil
}

// IDs returns the users and the groups of the files near the top of some file systems, except root.
func IDs(mountPoints []string) (ids [2][]uint32) {
	seen := [2]map[uint32]bool{{}, {}}
	for _, top := range mountPoints {
		var root, st unix.Stat_t
		if unix.Stat(top, &root) != nil {
			continue
		}
		for queue, left := []string{top + "/."}, maxEntries; len(queue) > 0; queue = queue[1:] {
			if unix.Lstat(queue[0], &st) != nil || st.Dev != root.Dev {
				continue
			}
			seen[0][st.Uid], seen[1][st.Gid] = true, true
			if st.Mode&unix.S_IFMT != unix.S_IFDIR || left <= 0 {
				continue
			}
			for _, name := range list(queue[0]) {
				queue, left = append(queue, path.Join(queue[0], name)), left-1
			}
		}
	}
	for i := range ids {
		ids[i] = slices.DeleteFunc(slices.Sorted(maps.Keys(seen[i])), func(id uint32) bool { return id == 0 || id >= firstDynamic && id <= lastDynamic })
	}
	return ids
}

func list(dir string) []string {
	f, err := os.OpenFile(dir, os.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_NOATIME, 0) //nolint:gosec // It is only listed.
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }()
	names, _ := f.Readdirnames(maxPerDir) // What cannot be read is not compared.
	return names
}

// Summarize runs on the active node. It returns "" if there are no IDs to compare.
func Summarize(ctx context.Context, ids [2][]uint32, lookup Lookup) (string, error) {
	var parts [2][]string
	var nameless []string
	sum := crc32.NewIEEE()
	for i, database := range databases {
		names, err := lookup(ctx, database, ids[i])
		if err != nil {
			return "", err
		}
		for _, id := range ids[i] {
			if i == 0 && names[id] == "" && len(nameless) < maxNameless {
				nameless = append(nameless, fmt.Sprint(id))
			}
		}
		for named := slices.Sorted(maps.Keys(names)); len(named) > 0 && len(parts[i]) < maxRanges; {
			n := 1
			for n < len(named) && named[n] == named[n-1]+1 {
				n++
			}
			for _, id := range named[:n] {
				_, _ = fmt.Fprintln(sum, id, names[id])
			}
			text := fmt.Sprint(named[0])
			if n > 1 {
				text += fmt.Sprint("-", named[n-1])
			}
			parts[i], named = append(parts[i], text), named[n:]
		}
	}
	if len(parts[0])+len(parts[1])+len(nameless) == 0 {
		return "", nil
	}
	text := fmt.Sprintf("%s/%s/%08x/%s", strings.Join(parts[0], "."), strings.Join(parts[1], "."), sum.Sum32(), strings.Join(nameless, "."))
	return strings.TrimSuffix(text, "/"), nil
}

// cutNameless returns a summary without its last part, and the IDs of that part.
func cutNameless(summary string) (named string, nameless []uint32) {
	parts := strings.SplitN(summary, "/", 4)
	if len(parts) < 4 {
		return summary, nil
	}
	return strings.Join(parts[:3], "/"), parse(parts[3])[0]
}

// OnlyHere runs on a standby. It returns a user that owns files and that the active node lacks, or "".
func OnlyHere(ctx context.Context, summary string, lookup Lookup) (string, error) {
	_, ids := cutNameless(summary)
	names, err := lookup(ctx, databases[0], ids)
	if len(names) == 0 {
		return "", err
	}
	id := slices.Min(slices.Collect(maps.Keys(names)))
	return fmt.Sprintf("%s with the ID %d", names[id], id), nil
}

// Compare runs on a standby. It returns the rest of a sentence about that node, or "" if it has the same accounts.
func Compare(ctx context.Context, summary string, lookup Lookup) (difference string, _ error) {
	summary, _ = cutNameless(summary)
	ids := parse(summary)
	own, err := Summarize(ctx, ids, func(ctx context.Context, database string, wanted []uint32) (map[uint32]string, error) {
		names, err := lookup(ctx, database, wanted)
		if i := slices.IndexFunc(wanted, func(id uint32) bool { return names[id] == "" }); i >= 0 && difference == "" {
			difference = fmt.Sprintf("has no %s with the ID %d", strings.Replace(database, "passwd", "user", 1), wanted[i])
		}
		return names, err
	})
	switch {
	case err != nil, own == summary, len(ids[0])+len(ids[1]) == 0:
		return "", err
	case difference == "":
		return "has another user or group under one of its IDs", nil
	}
	return difference, nil
}

// parse leaves out what is no range, so that the checksums differ.
func parse(summary string) (ids [2][]uint32) {
	parts := strings.Split(summary+"/", "/")
	for i := range ids {
		for text := range strings.SplitSeq(parts[i], ".") {
			var first, last uint32
			n, _ := fmt.Sscanf(text, "%d-%d", &first, &last)
			for id := uint64(first); n > 0 && id <= uint64(max(first, last)) && len(ids[i]) < 4*maxEntries; id++ {
				ids[i] = append(ids[i], uint32(id)) //nolint:gosec // It is at most last.
			}
		}
	}
	return ids
}
