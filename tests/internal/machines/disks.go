package machines

import (
	"errors"
	"fmt"
	"path/filepath"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/tests/drbd/rig"
)

const varDisk = "sda2"

// AddDisk adds the disk /dev/NAME before the first boot. It starts as a copy of a file of the host,
// or empty if contents is "". The disk has no write cache and never fails.
func (m *Machine) AddDisk(name string, size int64, contents string) error {
	file := filepath.Join(m.dir, name)
	disk, err := rig.NewFileDisk(file, size)
	if err != nil {
		return err
	}
	m.disks[name] = disk
	if contents == "" {
		return nil
	}
	return RunOnHost("dd", "if="+contents, "of="+file, "bs=64K", "conv=notrunc,sparse,fsync")
}

// installVar copies the image's /var to a disk or to the machine's directory.
func (m *Machine) installVar() error {
	source := m.spec.Image.Path("/var")
	if m.spec.VarSize == 0 {
		return RunOnHost("cp", "-a", source, m.Path("/"))
	}
	if err := m.AddDisk(varDisk, m.spec.VarSize, ""); err != nil {
		return err
	}
	return RunOnHost("mkfs.ext4", "-q", "-b", "4096", "-m", "0", "-d", source, filepath.Join(m.dir, varDisk))
}

// plugDisks gives each disk a loop device, unless the disks have one. The caller holds m.power.
func (m *Machine) plugDisks() error {
	if m.loops != "" {
		return nil
	}
	for name, disk := range m.disks {
		loop, err := disk.Plug()
		if err != nil {
			return err
		}
		m.loops += fmt.Sprintf(" %s:%d", name, loop)
	}
	return nil
}

// unplugDisks takes the loop devices away. After a power cut, the disks lose their caches.
func (m *Machine) unplugDisks(cut bool) (err error) {
	if m.varDir != nil {
		// EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH: the last unmount then writes nothing.
		const shutdown, noLogFlush = 0x8004587d, 2
		if !cut {
			err = unix.Syncfs(int(m.varDir.Fd()))
		}
		err = errors.Join(err, unix.IoctlSetPointerInt(int(m.varDir.Fd()), shutdown, noLogFlush), m.varDir.Close())
	}
	for _, disk := range m.disks {
		err = errors.Join(err, disk.Unplug(cut))
	}
	m.loops, m.varDir = "", nil
	return err
}

// removeDisks releases the disks of a machine that will not boot again.
func (m *Machine) removeDisks() error {
	m.power.Lock()
	defer m.power.Unlock()
	return m.unplugDisks(false)
}
