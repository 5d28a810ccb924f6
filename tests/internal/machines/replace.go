package machines

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/kit/testkit"
)

// eraseScript removes the files of the machine in $1, except for its journal.
const eraseScript = `cd "$1"; rm -rf root.usr root.work; find root -mindepth 1 -maxdepth 1 ! -name journal -exec rm -rf {} +`

// Replace cuts the power of a node of a Site, and boots a blank machine with the same name, addresses and BMC.
// The new machine has fresh packages, empty disks of the present sizes, and a new ssh host key that only the client knows.
func (m *Machine) Replace() error {
	m.power.Lock()
	defer m.power.Unlock()
	if err := errors.Join(m.powerOff(), m.unplugDisks(false)); err != nil {
		return err
	}
	for name := range m.disks {
		if err := m.eraseDisk(name); err != nil {
			return err
		}
	}
	if err := RunOnHost("sh", "-ec", eraseScript, "sh", m.dir); err != nil {
		return err
	}
	if err := errors.Join(m.install(), m.installKeys()); err != nil {
		return err
	}
	return m.powerOn()
}

// modernize is Replace with a larger disk, and with a BMC whose address is 20 higher. It waits for the boot.
func (m *Machine) modernize() error {
	if err := errors.Join(m.ConnectBMC(false), m.GrowDisk("sdb", Growth), m.Replace()); err != nil {
		return err
	}
	m.model.Add(1)
	m.startBMC()
	return m.awaitUnits()
}

func (m *Machine) awaitUnits() error {
	return testkit.Wait(bootTimeout, m.Name()+" has booted", func() bool {
		_, err := m.Try("systemctl", "is-active", "multi-user.target")
		return err == nil
	})
}

// renameScript gives a machine a name and the addresses of a third node. Only systemd-networkd keeps the addresses after a boot.
const renameScript = `hostname serv-c; echo serv-c >/etc/hostname
for link in eth0=192.0.2.13 eth1=198.51.100.13 eth2=203.0.113.23; do
	ip -4 addr flush dev ${link%=*}; ip addr add ${link#*=}/24 dev ${link%=*}
	conf=/etc/systemd/network/${link%=*}.network
	[ ! -e $conf ] || { sed -i "s|^Address=.*|Address=${link#*=}/24|" $conf; networkctl reload; }
done
ip route replace default via ` + siteGateway

// rename does what an operator does to the system. The lab still calls the machine by its old name.
func (m *Machine) rename() error {
	out, err := m.Try("sh", "-ec", renameScript)
	for _, other := range m.lab.machines {
		if err == nil {
			out, err = other.Try("sed", "-i", "s/^192.* "+m.Name()+"$/192.0.2.13 serv-c/; s/"+m.Name()+"/serv-c/", "/etc/hosts")
		}
	}
	if err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

// ReplaceDisk exchanges /dev/sdb for an empty disk that works. The machine may be running.
func (m *Machine) ReplaceDisk() error {
	if err := m.SetDisk(DiskWorks); err != nil {
		return err
	}
	m.power.Lock()
	defer m.power.Unlock()
	if err := m.eraseDisk("sdb"); err != nil || !m.On() {
		return err
	}
	_, err := m.Try("blockdev", "--flushbufs", "/dev/sdb")
	return err
}

// eraseDisk fills a disk with zeroes. The caller holds m.power.
func (m *Machine) eraseDisk(name string) error {
	file, size := filepath.Join(m.dir, name), m.disks[name].Size()
	if disk, ok := m.disks[name].(*rig.CrashDisk); ok {
		DiskWorks.apply(disk)
		disk.Resize(0)
		disk.Resize(size)
		return nil
	}
	return errors.Join(os.Truncate(file, 0), os.Truncate(file, size))
}
