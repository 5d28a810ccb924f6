package snapshots

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev/devnode"
	"example.org/classicha.git/internal/mounts"
)

// maxStack bounds the search through stacked devices.
const maxStack = 8

// checkLocation refuses a store on a DRBD device, where saving a chunk would wait for a write that waits for the store.
func checkLocation(path, devDir string) error {
	table, err := mounts.Read(mounts.Self)
	if err != nil {
		return err
	}
	l := locator{sys: "/sys/dev/block", mounts: table, mirrors: map[string]string{}}
	nodes, _ := filepath.Glob(filepath.Join(devDir, "drbd[0-9]*"))
	for _, node := range nodes {
		l.mirrors[deviceNumber(node)] = node
	}
	delete(l.mirrors, "")
	// The path is first taken as written, because following links hangs on a mirror that waits for this daemon.
	mirror := l.belowFile(path, maxStack)
	if mirror == "" {
		mirror = l.belowFile(resolved(path), maxStack)
	}
	if mirror != "" {
		return fmt.Errorf("it is on the mirrored device %s; move it to a local file system", mirror)
	}
	return nil
}

// deviceNumber returns MAJOR:MINOR of a block device, and "" for anything else.
func deviceNumber(node string) string {
	var st unix.Stat_t
	if unix.Stat(node, &st) != nil || st.Mode&unix.S_IFMT != unix.S_IFBLK {
		return ""
	}
	return devnode.Number(st.Rdev)
}

// resolved follows the symbolic links in the path of a file that need not exist.
func resolved(path string) string {
	for range maxStack {
		dir, err := filepath.EvalSymlinks(filepath.Dir(path))
		if err != nil {
			break
		}
		path = filepath.Join(dir, filepath.Base(path))
		target, err := os.Readlink(path)
		if err != nil {
			break
		}
		if path = target; !filepath.IsAbs(target) {
			path = filepath.Join(dir, target)
		}
	}
	return path
}

// locator finds the DRBD device below a file or a device. Its methods return the device's node, or "".
type locator struct {
	sys     string
	mounts  []*mounts.Mount
	mirrors map[string]string // nodes by MAJOR:MINOR
}

func (l locator) belowFile(path string, depth int) string {
	top := mounts.Holding(l.mounts, path)
	if top == nil {
		return ""
	}
	return l.belowDevice(mountedDevice(top), depth)
}

func mountedDevice(m *mounts.Mount) string {
	if m.Major == 0 && strings.HasPrefix(m.Source, "/dev/") { // btrfs reports a number of its own
		return deviceNumber(m.Source)
	}
	return fmt.Sprintf("%d:%d", m.Major, m.Minor)
}

// belowDevice looks through partitions, device-mapper, MD and loop devices.
func (l locator) belowDevice(number string, depth int) string {
	if node := l.mirrors[number]; node != "" || depth == 0 || number == "" {
		return node
	}
	dir := filepath.Join(l.sys, number)
	if file := attribute(dir + "/loop/backing_file"); strings.HasPrefix(file, "/dev/") {
		return l.belowDevice(deviceNumber(file), depth-1)
	} else if file != "" {
		return l.belowFile(file, depth-1)
	}
	lower, _ := filepath.Glob(dir + "/slaves/*/dev")
	if attribute(dir+"/partition") != "" {
		lower = append(lower, dir+"/../dev")
	}
	for _, file := range lower {
		if node := l.belowDevice(attribute(file), depth-1); node != "" {
			return node
		}
	}
	return ""
}

func attribute(file string) string {
	text, _ := os.ReadFile(file) // most devices lack most attributes
	return strings.TrimSpace(string(text))
}

// MountPoints returns one mount point for each file system on the devices, or on something that is stacked on them.
// The one mounted last comes first, which is the order in which they can be frozen.
func MountPoints(devices []string) ([]string, error) {
	table, err := mounts.Read(mounts.Self)
	if err != nil {
		return nil, err
	}
	l := locator{sys: "/sys/dev/block", mounts: table, mirrors: map[string]string{}}
	for _, node := range devices {
		l.mirrors[deviceNumber(node)] = node
	}
	delete(l.mirrors, "")
	var points []string
	seen := map[string]bool{}
	for _, m := range table {
		// The mount point of a file system that another mount covers would lead to the wrong one.
		if number := mountedDevice(m); !seen[number] && l.belowDevice(number, maxStack) != "" && l.belowFile(m.Mountpoint, maxStack) != "" {
			seen[number] = true
			points = append([]string{m.Mountpoint}, points...)
		}
	}
	return points, nil
}
