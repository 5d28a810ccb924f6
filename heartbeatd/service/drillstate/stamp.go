package drillstate

import (
	"context"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/proc"
)

// This file notices changes of what the start of a service depends on. A stamp is a checksum of the metadata of files.
// It only decides when a drill runs, so a needless change costs one drill, and a missed one waits for the daily drill.

// HostStamp describes the system disk.
type HostStamp struct {
	Sum        uint32
	Installing bool // A package manager is running.
}

var (
	packageLists = []string{"/var/lib/dpkg/status", "/var/lib/rpm/rpmdb.sqlite", "/var/lib/rpm/Packages", "/usr/lib/sysimage/rpm/rpmdb.sqlite"}
	hostTrees    = slices.Concat(packageLists, []string{"/usr/lib/locale", "/run/systemd/system", "/usr/local/bin", "/usr/local/sbin", "/etc"})
	// volatile names change by themselves, or while a file is being edited.
	volatile     = regexp.MustCompile(`^\.|^(resolv\.conf.*|adjtime|fake-hwclock\.data|hosts\.deny|blkid\.tab.*|lvm|cups|pve)$`)
	packageLocks = []string{"/var/lib/dpkg/lock-frontend", "/var/lib/dpkg/lock", "/var/lib/rpm/.rpm.lock", "/usr/lib/sysimage/rpm/.rpm.lock"}
)

// StampHost covers the packages, the locales, the host name, and all of /etc with its accounts and units. root is "/".
func StampHost(root string) HostStamp {
	const maxEntries = 50_000
	sum, entries := fnv.New32a(), 0
	name, _ := os.Hostname()
	_, _ = io.WriteString(sum, name)
	for _, tree := range hostTrees {
		_ = filepath.WalkDir(filepath.Join(root, tree), func(path string, e fs.DirEntry, err error) error {
			switch entries++; {
			case entries > maxEntries:
				return fs.SkipAll
			case err != nil:
			case !volatile.MatchString(e.Name()):
				describe(sum, path)
			case e.IsDir():
				return fs.SkipDir
			}
			return nil
		})
	}
	_, busy := Packages(root)
	return HostStamp{sum.Sum32(), busy}
}

// Packages returns when a package manager has last changed its database, and whether one is running.
func Packages(root string) (changed time.Time, busy bool) {
	for _, list := range packageLists {
		if info, err := os.Stat(filepath.Join(root, list)); err == nil && info.ModTime().After(changed) {
			changed = info.ModTime()
		}
	}
	return changed, slices.ContainsFunc(packageLocks, func(lock string) bool { return locked(filepath.Join(root, lock)) })
}

// describe leaves out the time of a directory, which changes with each temporary file.
func describe(w io.Writer, path string) (modified time.Time) {
	var st unix.Stat_t
	if unix.Lstat(path, &st) != nil || st.Mode&unix.S_IFMT == unix.S_IFDIR {
		st.Size, st.Mtim = 0, unix.Timespec{}
	}
	_, _ = fmt.Fprintln(w, path, st.Mode, st.Uid, st.Gid, st.Size, st.Mtim.Nano())
	return time.Unix(st.Mtim.Unix())
}

func open(path string, flags int) (*os.File, error) {
	return os.OpenFile(filepath.Clean(path), os.O_RDONLY|unix.O_NONBLOCK|unix.O_NOFOLLOW|flags, 0)
}

func locked(path string) bool {
	f, err := open(path, 0)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }()
	lock := unix.Flock_t{Type: unix.F_RDLCK}
	return unix.FcntlFlock(f.Fd(), unix.F_GETLK, &lock) == nil && lock.Type != unix.F_UNLCK
}

const stampProcess = "ha-drill-stamp"

// The child of Ask branches off here, so that it never runs the main function of the program.
func init() {
	if len(os.Args) == 1 && os.Args[0] == stampProcess {
		_ = json.NewEncoder(os.Stdout).Encode(StampHost("/"))
		syscall.Exit(0)
	}
}

// AskHostStamp calls OfHost in a child process, because a thread that hangs on the disk would block the daemon's exit.
func AskHostStamp(ctx context.Context, start func(*exec.Cmd) error) (h HostStamp, err error) {
	r := proc.Run(ctx, proc.Command{Path: "/proc/self/exe", Dir: "/", MaxOutput: 1024, Start: func(cmd *exec.Cmd) error {
		cmd.Args[0] = stampProcess
		return start(cmd)
	}})
	if err = r.Failure(); err == nil {
		err = json.Unmarshal([]byte(r.Stdout), &h)
	}
	return h, err
}
