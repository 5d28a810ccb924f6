package devnode

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/internal/child"
	"example.org/classicha.git/internal/mounts"
)

// mountedOn precedes the mount point in Holder.What.
const mountedOn = "mounted on "

// Holders finds out who uses a device or one of its partitions, other than the processes in except. The list
// may be incomplete: it lacks the processes of other PID namespaces, and most users inside the kernel.
func Holders(dev uint64, except map[int]bool) ([]blockdev.Holder, error) {
	h, err := holdersOf(dev, except)
	if err != nil {
		return nil, err
	}
	for _, p := range partitions(dev) {
		users, err := holdersOf(p.dev, nil)
		if err != nil {
			return nil, err
		}
		for _, u := range users {
			u.What += " (partition " + p.name + ")"
			h = append(h, u)
		}
	}
	return h, nil
}

func holdersOf(dev uint64, except map[int]bool) (h []blockdev.Holder, err error) {
	procs, err := processes()
	if err != nil {
		return nil, err
	}
	own, err := os.Readlink("/proc/self/ns/mnt")
	if err != nil {
		return nil, err
	}
	// A mount is one in each mount namespace. In ours everybody sees it; elsewhere it is a process that tells
	// where: the first one of the namespace.
	namespaces := map[string]bool{own: true}
	h = mountsOf(mounts.Self, dev)
	for _, pid := range procs {
		p := fmt.Sprintf("/proc/%d", pid)
		if ns, err := os.Readlink(p + "/ns/mnt"); err == nil && !namespaces[ns] {
			namespaces[ns] = true
			for _, m := range mountsOf(p, dev) {
				h = append(h, blockdev.Holder{PID: pid, Name: processName(p), What: elsewhere(pid, m)})
			}
		}
		switch {
		case except[pid]:
		case opens(p, dev):
			if !child.Is(p) {
				h = append(h, blockdev.Holder{PID: pid, Name: processName(p), What: "open"})
			}
		case maps(p, dev):
			h = append(h, blockdev.Holder{PID: pid, Name: processName(p), What: "mapped"})
		}
	}
	if b, err := os.ReadFile("/proc/swaps"); err == nil {
		for line := range strings.Lines(string(b)) {
			if f := strings.Fields(line); len(f) > 0 && IsDevice(Unescape(f[0]), dev) {
				h = append(h, blockdev.Holder{What: "swap"})
			}
		}
	}
	up, _ := filepath.Glob("/sys/dev/block/" + Number(dev) + "/holders/*")
	for _, u := range up {
		h = append(h, blockdev.Holder{Name: "device", What: filepath.Base(u)})
	}
	for _, l := range Loops() {
		if strings.HasPrefix(l.File, "/dev/") && IsDevice(l.File, dev) {
			h = append(h, blockdev.Holder{Name: "device", What: "loop" + strconv.Itoa(l.Number)})
		}
	}
	return unique(append(h, nvmeTargets(dev)...)), nil
}

// nvmeTargets lists the enabled namespaces of the kernel's NVMe target that export the device.
func nvmeTargets(dev uint64) (h []blockdev.Holder) {
	dirs, _ := filepath.Glob("/sys/kernel/config/nvmet/subsystems/*/namespaces/*")
	for _, dir := range dirs {
		if path := attribute(dir + "/device_path"); attribute(dir+"/enable") == "1" && mayBeNode(path) && IsDevice(path, dev) {
			h = append(h, blockdev.Holder{Name: "NVMe target", What: "(echo 0 >" + dir + "/enable)"})
		}
	}
	return h
}

// processes are the numbers of all, the oldest first as far as numbers tell.
func processes() (pids []int, err error) {
	procs, err := filepath.Glob("/proc/[0-9]*")
	for _, p := range procs {
		if pid, err := strconv.Atoi(filepath.Base(p)); err == nil {
			pids = append(pids, pid)
		}
	}
	slices.Sort(pids)
	return pids, err
}

// elsewhere tells of a mount that only the mount namespace of a process has, and how to end it.
func elsewhere(pid int, m blockdev.Holder) string {
	s := fmt.Sprintf("whose own mount namespace has %s", m)
	if dir := strings.TrimPrefix(m.What, mountedOn); !strings.ContainsFunc(dir, func(r rune) bool {
		return r <= ' ' || strings.ContainsRune("'\"\\$`;&|<>()*?[]{}!#~", r)
	}) {
		s += fmt.Sprintf(" (nsenter -m -t %d umount %s)", pid, dir)
	}
	return s
}

func unique(h []blockdev.Holder) (u []blockdev.Holder) {
	seen := map[blockdev.Holder]bool{}
	for _, x := range h {
		if !seen[x] {
			seen[x] = true
			u = append(u, x)
		}
	}
	return u
}

func processName(proc string) string {
	b, err := os.ReadFile(proc + "/comm")
	if err != nil {
		return "?"
	}
	return strings.TrimSpace(string(b))
}

// opens says whether a process has the device open. Only what is called /dev/... or looks like a
// node of ours is examined: stat on any file could hang.
func opens(proc string, dev uint64) bool {
	fds, err := os.ReadDir(proc + "/fd")
	if err != nil {
		return false // it ended meanwhile
	}
	for _, fd := range fds {
		name := proc + "/fd/" + fd.Name()
		to, err := os.Readlink(name)
		if err != nil || !mayBeNode(to) {
			continue
		}
		if IsDevice(name, dev) {
			return true
		}
	}
	return false
}

func mayBeNode(path string) bool {
	return strings.HasPrefix(path, "/dev/") || strings.Contains(path, "drbd")
}

// maps reports whether a process has the device mapped. A mapping keeps it open without a descriptor.
func maps(proc string, dev uint64) bool {
	b, _ := os.ReadFile(proc + "/maps")
	for line := range strings.Lines(string(b)) {
		i := strings.IndexByte(line, '/')
		if i < 0 || !mayBeNode(line[i:]) {
			continue
		}
		var from, to uint64 // map_files has them without leading zeroes
		if _, err := fmt.Sscanf(line, "%x-%x", &from, &to); err == nil && IsDevice(fmt.Sprintf("%s/map_files/%x-%x", proc, from, to), dev) {
			return true
		}
	}
	return false
}

// IsDevice tells whether a path leads to the device with this number.
func IsDevice(path string, dev uint64) bool {
	var st unix.Stat_t
	return unix.Stat(path, &st) == nil && st.Mode&unix.S_IFMT == unix.S_IFBLK && st.Rdev == dev
}

// mountsOf lists where the device is mounted, as the process sees it.
func mountsOf(proc string, dev uint64) []blockdev.Holder {
	table, err := mounts.Read(proc)
	if err != nil {
		return nil // The process has exited meanwhile.
	}
	known := map[string]bool{} // Bind mounts repeat their source.
	return matchMounts(table, dev, func(source string) bool {
		is, ok := known[source]
		if !ok {
			is = strings.HasPrefix(source, "/dev/") && IsDevice(source, dev)
			known[source] = is
		}
		return is
	})
}

// matchMounts finds the mounts of a device by its number, or by their source for a file system such as
// btrfs, which has a device number of its own.
func matchMounts(table []*mounts.Mount, dev uint64, isDevice func(source string) bool) (h []blockdev.Holder) {
	for _, m := range table {
		if unix.Mkdev(uint32(m.Major), uint32(m.Minor)) == dev || isDevice(m.Source) {
			h = append(h, blockdev.Holder{Name: m.FSType, What: mountedOn + m.Mountpoint})
		}
	}
	return h
}

// Unescape undoes the octal escapes of /proc (\040 for a blank).
func Unescape(s string) string {
	if !strings.Contains(s, `\`) {
		return s
	}
	var b strings.Builder
	for i := 0; i < len(s); i++ {
		if s[i] == '\\' && i+3 < len(s) {
			if v, err := strconv.ParseUint(s[i+1:i+4], 8, 8); err == nil {
				b.WriteByte(byte(v))
				i += 3
				continue
			}
		}
		b.WriteByte(s[i])
	}
	return b.String()
}

// Number is a device number as /sys and mountinfo have it.
func Number(dev uint64) string { return fmt.Sprintf("%d:%d", unix.Major(dev), unix.Minor(dev)) }
