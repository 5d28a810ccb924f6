package writes

import (
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// This file lists the files of one process. It reads only /proc.

// openFile is a file that a process has open or mapped for writing.
type openFile struct {
	name         string
	link         string // This is its descriptor in /proc. It is empty for a mapping.
	mountID      int    // It is 0 for a mapping.
	randomAccess bool   // The process can read it too, and does not append.
}

// isOutput reports whether the file is the standard output or the standard error, and so a log.
func (f openFile) isOutput() bool {
	return strings.HasSuffix(f.link, "/fd/1") || strings.HasSuffix(f.link, "/fd/2")
}

// isRegular may be called only for a file on a local disk, whose inode is in memory while it is open.
func (f openFile) isRegular() bool {
	var st unix.Statx_t
	return f.link == "" || unix.Statx(unix.AT_FDCWD, f.link, unix.AT_STATX_DONT_SYNC, unix.STATX_TYPE, &st) == nil && st.Mode&unix.S_IFMT == unix.S_IFREG
}

// isNamed rejects sockets, pipes and deleted files.
func isNamed(name string) bool {
	return strings.HasPrefix(name, "/") && !strings.HasSuffix(name, " (deleted)")
}

// writtenFiles leaves out the files that are known, which saves most of the work for a server with many processes.
func (p process) writtenFiles(known func(name string) bool) (files []openFile) {
	dir, err := os.Open(p.path("fd"))
	if err != nil {
		return nil
	}
	defer func() { _ = dir.Close() }()
	descriptors, _ := dir.Readdirnames(-1) // The process may end meanwhile.
	buffer := make([]byte, unix.PathMax)
	for _, fd := range descriptors {
		n, err := unix.Readlinkat(int(dir.Fd()), fd, buffer)
		if err != nil {
			continue
		}
		if name := string(buffer[:n]); isNamed(name) && !known(name) {
			f, writes := parseInfo(p.read("fdinfo/" + fd))
			if f.name, f.link = name, p.path("fd/"+fd); writes && p.link("fd/"+fd) == name { // The descriptor may have been reused.
				files = append(files, f)
			}
		}
	}
	listed := map[string]bool{}
	for _, f := range files {
		listed[f.name] = true
	}
	for _, name := range parseMaps(p.read("maps")) {
		if !known(name) && !listed[name] {
			listed[name] = true
			files = append(files, openFile{name: name, randomAccess: true})
		}
	}
	return files
}

// parseInfo reads a file of /proc/PID/fdinfo.
func parseInfo(text string) (f openFile, writes bool) {
	for line := range strings.Lines(text) {
		switch name, value, _ := strings.Cut(strings.TrimSpace(line), ":\t"); name {
		case "flags":
			flags, _ := strconv.ParseUint(value, 8, 32)
			writes, f.randomAccess = flags&unix.O_ACCMODE != unix.O_RDONLY, flags&(unix.O_ACCMODE|unix.O_APPEND) == unix.O_RDWR
		case "mnt_id":
			f.mountID, _ = strconv.Atoi(value)
		}
	}
	return f, writes
}

// parseMaps returns the files of the shared and writable mappings in /proc/PID/maps.
func parseMaps(text string) (names []string) {
	for line := range strings.Lines(text) {
		_, rest, _ := strings.Cut(line, " ")
		if len(rest) < 4 || rest[1] != 'w' || rest[3] != 's' {
			continue
		}
		if i := strings.Index(rest, " /"); i >= 0 {
			if name := strings.TrimSuffix(rest[i+1:], "\n"); isNamed(name) {
				names = append(names, name)
			}
		}
	}
	return names
}
