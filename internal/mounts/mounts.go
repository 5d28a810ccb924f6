// Package mounts reads the mount table of a process.
//
// It reads only /proc/PID/mountinfo and never accesses a mount point, so a file system that hangs cannot
// block it. The Mounted functions of the mountinfo library do access the mount point. For that reason no
// other package may import the library; tests/rules checks this.
package mounts

import (
	"bufio"
	"os"
	"strings"

	"github.com/moby/sys/mountinfo"
)

// Self is the directory in /proc of the calling process.
const Self = "/proc/self"

// Mount is one entry of a mount table. Its Mountpoint, Source and FSType are unescaped.
type Mount = mountinfo.Info

// Read returns the mounts that a process sees. proc is the directory of that process, such as Self or /proc/1.
func Read(proc string) ([]*Mount, error) {
	text, err := os.ReadFile(proc + "/mountinfo")
	if err != nil {
		return nil, err
	}
	return Parse(string(text)), nil
}

// Parse returns the mounts in the text of a mountinfo file.
//
// It passes the lines to the library one at a time and skips those that it refuses. Given the whole
// table, the library returns no mounts at all if a single line is malformed or too long.
func Parse(text string) []*Mount {
	var table []*Mount
	for line := range strings.Lines(text) {
		if entry, err := mountinfo.GetMountsFromReader(strings.NewReader(shorten(line)), nil); err == nil {
			table = append(table, entry...)
		}
	}
	return table
}

// maxField is the length to which shorten cuts a field. Only four fields can be long: the root, the
// mount point, the source and the options of the file system.
const maxField = bufio.MaxScanTokenSize / 5

// shorten cuts the fields of a line that exceeds the library's limit, so that the mount is still listed.
// The kernel limits neither the depth of a mount point nor the options of an overlay.
func shorten(line string) string {
	if len(line) < bufio.MaxScanTokenSize {
		return line
	}
	fields := strings.Split(line, " ")
	for i, field := range fields {
		fields[i] = field[:min(len(field), maxField)]
	}
	return strings.Join(fields, " ")
}

// Holding returns the mount that holds an absolute path without symbolic links, or nil.
func Holding(table []*Mount, path string) (top *Mount) {
	for _, m := range table {
		inside := strings.HasPrefix(path+"/", strings.TrimSuffix(m.Mountpoint, "/")+"/")
		if inside && (top == nil || len(m.Mountpoint) >= len(top.Mountpoint)) {
			top = m
		}
	}
	return top
}
