package vm

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/node/resource"
)

// labelPrefix begins the extended attributes that libvirt sets on an image before it lets a guest write to it.
const labelPrefix = "trusted.libvirt.security."

// imageFile is what a file in a guest's directory shows about its use.
type imageFile struct {
	modified time.Time
	stamp    string // This changes with each write. It survives a restore from a backup, and a change of the owner.
	size     int64  // This is the size that a guest would see.
	backing  string // This is the backing file in a qcow2 header.
	labeled  bool   // libvirt has given the file to a guest, and has not taken it back.
}

// survey returns the files below a directory that could be disks, by their real paths.
func survey(dir string) (map[string]imageFile, error) {
	dir = resource.RealPath(dir)
	own := []string{tpmDir, definitionFile, memoryFile, sealFile, recordFile, reserveFile, "lost+found"}
	files := map[string]imageFile{}
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		name := strings.TrimPrefix(path, dir+"/")
		switch {
		case err != nil:
		case slices.Contains(own, name) && entry.IsDir():
			return fs.SkipDir
		case slices.Contains(own, name), !entry.Type().IsRegular():
		case strings.HasPrefix(name, "."+recordFile), strings.HasPrefix(name, "."+sealFile): // These are spare files.
		case strings.Contains(name, ".TRANSIENT-"): // libvirt discards the overlay of a <transient/> disk on purpose.
		default:
			var f imageFile
			if f, err = examine(path); err == nil {
				files[path] = f
			}
		}
		if errors.Is(err, fs.ErrNotExist) && path != dir {
			return nil
		}
		return err
	})
	return files, err
}

func examine(path string) (imageFile, error) {
	file, err := os.OpenFile(filepath.Clean(path), os.O_RDONLY|unix.O_NOATIME, 0)
	if err != nil {
		return imageFile{}, err
	}
	defer func() { _ = file.Close() }()
	info, err := file.Stat()
	if err != nil {
		return imageFile{}, err
	}
	f := imageFile{modified: info.ModTime(), stamp: fmt.Sprint(info.Size(), info.ModTime().UnixNano())}
	if f.size, f.backing, err = readHeader(file, info.Size()); f.backing != "" {
		if !filepath.IsAbs(f.backing) {
			f.backing = filepath.Join(filepath.Dir(path), f.backing)
		}
		f.backing = resource.RealPath(f.backing)
	}
	for _, name := range []string{"ref_dac", "ref_selinux"} {
		if _, err := unix.Fgetxattr(int(file.Fd()), labelPrefix+name, nil); err == nil {
			f.labeled = true
		}
	}
	return f, err
}

// readHeader returns the size and the backing file of a qcow2 image. The size of libvirt's saved memory is 0, and
// any other file counts as a raw image.
func readHeader(file io.ReaderAt, fileSize int64) (size int64, backing string, err error) {
	const maxName = 1023 // This is the limit of the qcow2 format.
	header := make([]byte, 32)
	switch _, err := file.ReadAt(header, 0); {
	case err != nil && !errors.Is(err, io.EOF):
		return 0, "", err
	case bytes.HasPrefix(header, []byte("LibvirtQemud")):
		return 0, "", nil
	case !bytes.HasPrefix(header, []byte("QFI\xfb")):
		return fileSize, "", nil
	}
	offset, length := int64(binary.BigEndian.Uint64(header[8:])), binary.BigEndian.Uint32(header[16:]) //nolint:gosec // A negative value is refused.
	size = int64(min(binary.BigEndian.Uint64(header[24:]), 1<<62))                                     //nolint:gosec // It has a limit.
	if offset <= 0 || length > maxName || offset > fileSize-int64(length) {
		return size, "", nil
	}
	name := make([]byte, length)
	if n, err := file.ReadAt(name, offset); n < len(name) {
		return 0, "", err
	}
	return size, string(name), nil
}

// chain returns the real paths of a <disk> or a <mirror>, from the file that receives the writes to the base.
func chain(disk *element) (paths []string) {
	for e := disk; e.first("source") != nil; e = e.first("backingStore") {
		if path := top(e); path != "" {
			paths = append(paths, path)
		}
	}
	return paths
}

// top returns the real path of the file that receives the writes. It is empty for a disk that has no path.
func top(disk *element) string {
	if path := sourcePath(disk); path != "" {
		return resource.RealPath(path)
	}
	return ""
}

func targetOf(disk *element) string { return disk.first("target").attr("dev") }

// writableDisks returns the <disk> elements whose writes must survive.
func writableDisks(d *definition) (disks []*element) {
	for _, i := range d.images() {
		if i.writable && i.at != nil && i.at.name == "disk" && i.at.first("transient") == nil {
			disks = append(disks, i.at)
		}
	}
	return disks
}
