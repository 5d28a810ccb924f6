package machines

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/drbdd/blockdev/disk/disktest"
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

// DiskState is the health of a machine's disk.
type DiskState int

// The states of a disk. A power cycle ends DiskHangs, but not the other faults.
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
	m.data, err = m.addCrashDisk("sdb", size)
	return err
}

func (m *Machine) addCrashDisk(name string, size int64) (*rig.CrashDisk, error) {
	file, err := os.Create(filepath.Join(m.dir, name))
	if err != nil {
		return nil, err
	}
	disk, err := rig.NewCrashDiskInFile(file, size, uint64(m.number))
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	m.disks[name], m.closers = disk, append(m.closers, disk, file)
	return disk, nil
}

// SetDisk changes the state of the data disk.
func (m *Machine) SetDisk(state DiskState) error { return m.setDisk(m.data, state) }

// SetSystemDisk changes the state of the disk that holds /var, which requires FallibleVar.
// A power cycle ends any fault of this disk, because the machine could not boot otherwise.
func (m *Machine) SetSystemDisk(state DiskState) error { return m.setDisk(m.system, state) }

func (m *Machine) setDisk(disk *rig.CrashDisk, state DiskState) error {
	if disk == nil {
		return fmt.Errorf("%s has no such disk that can fail", m.Name())
	}
	m.power.Lock()
	defer m.power.Unlock()
	if !m.On() && (state == DiskHangs || disk == m.system) {
		state = DiskWorks
	}
	state.apply(disk)
	return nil
}

func (s DiskState) apply(disk *rig.CrashDisk) {
	var faults disktest.Faults
	var flush time.Duration
	switch s {
	case DiskFails:
		faults = disktest.Faults{Read: 1, Write: 1, Flush: 1}
	case DiskSlow:
		flush = SlowFlush
	}
	disk.SetFaults(faults)
	disk.FlushTime(flush)
	disk.Stall(s == DiskHangs)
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
	var err error
	switch {
	case m.disks[varDisk] != nil:
	case m.spec.FallibleVar:
		m.system, err = m.addCrashDisk(varDisk, m.spec.VarSize)
	default:
		err = m.AddDisk(varDisk, m.spec.VarSize, "")
	}
	if err != nil {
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
		if m.system != nil && (errors.Is(err, unix.EIO) || errors.Is(err, unix.EROFS)) {
			err = nil // The test has made the disk fail.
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
	for _, c := range m.closers {
		err = errors.Join(err, c.Close())
	}
	return err
}
