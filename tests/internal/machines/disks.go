package machines

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/disk/disktest"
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

// DiskState is the health of a machine's data disk.
type DiskState int

// The states of a data disk. A power cycle ends DiskHangs, but not the other faults.
const (
	DiskWorks DiskState = iota
	DiskFails           // Every request fails with EIO.
	DiskHangs           // No request completes.
	DiskSlow            // Every flush takes SlowFlush.
)

// SlowFlush is how long a flush of a slow disk takes.
const SlowFlush = 4 * time.Second

// AddDataDisk adds the empty disk /dev/sdb before the first boot. The disk has a write cache, and SetDisk can make it fail.
func (m *Machine) AddDataDisk(size int64) (err error) {
	if m.dataFile, err = os.Create(filepath.Join(m.dir, "sdb")); err != nil {
		return err
	}
	if m.data, err = rig.NewCrashDiskInFile(m.dataFile, size, uint64(m.number)); err != nil {
		return errors.Join(err, m.dataFile.Close())
	}
	m.disks["sdb"] = m.data
	return nil
}

// SetDisk changes the state of the data disk.
func (m *Machine) SetDisk(state DiskState) error {
	if m.data == nil {
		return fmt.Errorf("%s has no data disk", m.Name())
	}
	m.power.Lock()
	defer m.power.Unlock()
	var faults disktest.Faults
	var flush time.Duration
	switch state {
	case DiskFails:
		faults = disktest.Faults{Read: 1, Write: 1, Flush: 1}
	case DiskSlow:
		flush = SlowFlush
	}
	m.data.SetFaults(faults)
	m.data.FlushTime(flush)
	m.data.Stall(state == DiskHangs && m.On())
	return nil
}

// GrowDisk adds that many bytes to /dev/NAME, as a hypervisor or a volume manager does. The machine may be running.
func (m *Machine) GrowDisk(name string, bytes int64) error {
	m.power.Lock()
	defer m.power.Unlock()
	disk, ok := m.disks[name].(interface{ Grow(size int64) error })
	if !ok {
		return fmt.Errorf("%s has no disk /dev/%s", m.Name(), name)
	}
	return disk.Grow(m.disks[name].Size() + bytes)
}

// installVar copies the image's /var to a disk or to the machine's directory.
func (m *Machine) installVar() error {
	source := m.spec.Image.Path("/var")
	if m.spec.VarSize == 0 {
		return RunOnHost("cp", "-a", source, m.Path("/"))
	}
	if m.disks[varDisk] == nil {
		if err := m.AddDisk(varDisk, m.spec.VarSize, ""); err != nil {
			return err
		}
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
	err := m.unplugDisks(false)
	if m.data != nil {
		err = errors.Join(err, m.data.Close(), m.dataFile.Close())
	}
	return err
}
