package sandbox

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// originSuffix names the link beside the upper directory of an overlay that leads to the overlay's mount point.
const originSuffix = ".origin"

// Layers is the directory that holds the changes to the host's file systems.
type Layers string

// InheritLayers is for the payload, which must call it before it starts any program.
func InheritLayers() Layers {
	syscall.CloseOnExec(3)
	return "/proc/self/fd/3"
}

// FileTime returns the time of the clock with which Linux stamps files. That clock is up to a tick behind time.Now, so a
// file that is written just after time.Now can seem older.
func FileTime() time.Time {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_REALTIME_COARSE, &now) // Without it, all files count.
	return time.Unix(now.Unix())
}

// changedAt is the time of a file that no program can set back.
func changedAt(info fs.FileInfo) time.Time {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return time.Unix(stat.Ctim.Unix())
	}
	return info.ModTime()
}

// Written returns the PID files that have been written in the sandbox, and one written file of each directory.
// since is a result of FileTime.
func (l Layers) Written(since time.Time) (claims []Claim) {
	links, _ := filepath.Glob(string(l) + "/*" + originSuffix)
	for _, link := range links {
		if origin, err := os.Readlink(link); err == nil {
			claims = append(claims, writtenIn(strings.TrimSuffix(link, originSuffix), origin, since)...)
		}
	}
	for _, dir := range runtimeDirs {
		claims = append(claims, writtenIn(dir, dir, since)...)
	}
	return claims
}

func writtenIn(layer, origin string, since time.Time) (claims []Claim) {
	const maxDirs = 200
	dirs := map[string]bool{}
	_ = fs.WalkDir(os.DirFS(layer), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return nil
		}
		if info, err := entry.Info(); err != nil || changedAt(info).Before(since) {
			return nil
		}
		path := filepath.Join(origin, name)
		if dir := filepath.Dir(name); !dirs[dir] && len(dirs) < maxDirs {
			dirs[dir], claims = true, append(claims, Claim{Kind: writtenFile, Name: path})
		}
		if h := namedProcess(path); h.PID != 0 {
			claims = append(claims, Claim{Kind: pidFile, Name: path, Holder: h})
		}
		return nil
	})
	return claims
}
