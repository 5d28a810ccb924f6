package storage

import (
	"fmt"
	"strconv"

	"example.org/classicha.git/internal/filetext/typed"
	"example.org/classicha.git/internal/wording"
)

// This file is about a mirror whose disk is a regular file. The file is fully allocated, on a file system that overwrites
// in place, so that a full system disk cannot make a write to the mirror fail.

// FileDir has the files that the verbs name.
const FileDir = "/var/lib/drbd"

// File describes a disk outside /dev that is a regular file, or does not exist.
type File struct {
	Exists      bool
	Allocated   int64
	Type        string // These three describe the file system that has it, or would have it.
	Free, Total int64
	Obstacle    string // This continues a sentence that begins with the path.
}

// ParseSize reads the size of a disk.
func ParseSize(text string) (int64, error) {
	const largest = 1 << 50
	if size, ok := typed.Size(text); ok && size >= smallestDisk && size <= largest {
		return size, nil
	}
	return 0, fmt.Errorf("%q is not a size from 32M to 1024T; write a number with M, G or T, such as 10G", text)
}

// Planned returns a file that does not exist as it will be with that size, and any other disk as it is.
func (d Disk) Planned(size int64) Disk {
	if d.File != nil && !d.File.Exists && size > 0 {
		d.Size, d.ID = size, strconv.FormatInt(size, 10)
	}
	return d
}

// reserve is what a file must leave to the system.
func (f *File) reserve() int64 { return min(max(f.Total/10, 2<<30), f.Total/2) }

// Room returns the largest size that the file may have. It is 0 for nil.
func (f *File) Room() int64 {
	if f == nil {
		return 0
	}
	return f.Allocated + max(f.Free-f.reserve(), 0)
}

// Unfit returns why the file cannot be a disk of that size, or nothing.
func (f *File) Unfit(path string, size int64) (problem, remedy string) {
	switch {
	case f == nil:
	case f.Obstacle != "":
		return path + " " + f.Obstacle, "fix that, or name another file with --disk"
	case f.Type != "ext4" && f.Type != XFS:
		return fmt.Sprintf("%s is on a file system of the type %s, but only ext4 and XFS are known to overwrite a file without needing space", path, f.Type),
			"name a file on one of those, or a disk, with --disk"
	case size > f.Room():
		remedy = fmt.Sprintf("free %dM there", (size-f.Allocated-f.Free+f.reserve()+1<<20-1)>>20)
		if f.Room() >= max(f.Allocated+1<<20, smallestDisk) {
			remedy = fmt.Sprintf("there is room for %dM; choose a smaller size, or %s", f.Room()>>20, remedy)
		}
		return fmt.Sprintf("%s with %s would leave its file system less than %s", path, wording.Size(size), wording.Size(f.reserve())), remedy
	}
	return "", ""
}

// fileRefusals is the part of DiskRefusals for files.
func (p *preflight) fileRefusals(n int) {
	d, path := &p.Facts[n].Disk, p.Job.Disk
	switch problem, remedy := d.File.Unfit(path, d.Size); {
	case d.File == nil && p.Job.Size > 0 && d.Size > 0:
		p.refuse(n, path+" is not a regular file, so it has a size of its own", "omit --size")
	case d.File == nil:
	case d.Size == 0 && !d.File.Exists:
		p.refuse(n, path+" does not exist", "correct the name, or add --size=SIZE to create it as a file")
	case problem != "":
		p.refuse(n, problem, remedy)
	case p.Job.Size > 0 && d.Size != p.Job.Size:
		p.refuse(n, fmt.Sprintf("%s already exists, with %s", path, wording.Size(d.Size)), "delete it if it has nothing that you need, or name it with --disk and omit --size")
	}
}

// eraseVerb begins the text of the step Erase.
func (s *State) eraseVerb() string {
	if len(s.where(func(f *Facts) bool { return f.Disk.File == nil || f.Disk.File.Exists })) == 0 {
		return "Create " + wording.Size(s.Job.Size) + " of zeroes in"
	}
	return "Erase"
}
