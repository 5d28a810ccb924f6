// Package memlock keeps a program in memory: one that has to answer in time, or to write when the
// machine has no memory left, must not wait for a disk.
package memlock

import (
	"bufio"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// All locks what the program uses, now and later.
//
// It must be MCL_ONFAULT: the Go runtime reserves address space by the gigabyte, and 32 MiB of its
// variables serve a mode of its cryptography that is off. Measured with Go 1.26 on a program with
// eight sockets: plain 10 MiB resident, MCL_CURRENT 82 MiB, MCL_CURRENT|MCL_FUTURE 96 MiB, with
// MCL_ONFAULT 10 to 13 MiB. What was not touched is not locked, so the program's code, which a dead
// disk could not deliver, is loaded here.
func All() error {
	inf := &unix.Rlimit{Cur: unix.RLIM_INFINITY, Max: unix.RLIM_INFINITY}
	_ = unix.Setrlimit(unix.RLIMIT_MEMLOCK, inf) // without the right to, mlockall tells
	if err := unix.Mlockall(unix.MCL_CURRENT | unix.MCL_FUTURE | unix.MCL_ONFAULT); err != nil {
		return err
	}
	loadProgram()
	return nil
}

// loadProgram loads the whole mapped file. The code alone is not enough: the runtime reads the function
// tables whenever it grows or scans a stack. A build with cgo also needs the C library, which starts its threads.
func loadProgram() {
	exe, err := os.Readlink("/proc/self/exe")
	if err != nil {
		return
	}
	f, err := os.Open("/proc/self/maps")
	if err != nil {
		return
	}
	defer func() { _ = f.Close() }()
	for sc := bufio.NewScanner(f); sc.Scan(); {
		if m, ok := parseMapping(sc.Text()); ok && (m.path == exe || m.isLibrary()) && m.perms[0] == 'r' {
			m.load()
		}
	}
}

// mapping is a line of /proc/self/maps.
type mapping struct {
	start, end uintptr
	perms      string // r-xp
	path       string
}

func parseMapping(line string) (m mapping, ok bool) {
	f := strings.Fields(line)
	if len(f) < 6 || len(f[1]) < 4 {
		return mapping{}, false
	}
	from, to, ok := strings.Cut(f[0], "-")
	if !ok {
		return mapping{}, false
	}
	a, err1 := strconv.ParseUint(from, 16, 64)
	b, err2 := strconv.ParseUint(to, 16, 64)
	if err1 != nil || err2 != nil || a >= b {
		return mapping{}, false
	}
	return mapping{uintptr(a), uintptr(b), f[1], strings.Join(f[5:], " ")}, true
}

func (m mapping) isLibrary() bool {
	return strings.HasSuffix(m.path, ".so") || strings.Contains(m.path, ".so.")
}

// load asks the kernel to bring the mapping in; kernels before 5.14 refuse, and
// then each page waits for its first use as in any program.
func (m mapping) load() {
	// A raw call, since the address is not one of Go's.
	_, _, _ = unix.Syscall(unix.SYS_MADVISE, m.start, m.end-m.start, unix.MADV_POPULATE_READ)
}
