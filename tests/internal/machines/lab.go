package machines

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/lab"
)

// Lab is a network and the machines that are connected to it.
type Lab struct {
	*Network
	dir         string
	removeDir   func()
	machines    []*Machine
	replication directCable

	closed     atomic.Bool
	background errgroup.Group // watches the running machines
}

// NewLab creates a lab without machines. The test has the given address on ClientNet. The caller must close the lab.
func NewLab(address string) (*Lab, error) {
	var err error
	l := &Lab{replication: directCable{ready: map[string]bool{}}}
	if l.dir, l.removeDir, err = lab.Scratch("hb-fresh-"); err != nil {
		return nil, err
	}
	if err = os.Chmod(l.dir, 0o700); err == nil {
		l.Network, err = newNetwork(address)
	}
	if err != nil {
		l.removeDir()
		return nil, err
	}
	return l, nil
}

// Spec describes a machine.
type Spec struct {
	Name      string
	Image     *System            // The machine gets a copy of everything except /root.
	Addresses map[Segment]string // Each is in a /24 network.
	Gateway   string             // The default route is optional.
	Hosts     []string           // These lines are added to /etc/hosts.
	Target    string             // The default is multi-user.target.
	VarSize   int64              // If it is not 0, /var is a disk of that many bytes, which can fill up.
	Volatile  bool               // A power cut loses what was not flushed to the disks.

	// With a Manager, ReplicationNet is a direct cable to the one other machine that has one.
	Manager NetworkManager

	FallibleVar bool // The disk of /var has a write cache, and SetSystemDisk can make it fail. It is slower.
}

// installScript copies the image $1 to the directory $2 of the machine $3. It masks the units that
// would change the kernel, which is the host's, or would start at a random time. Emergency messages go to the console,
// where the lab watches for them.
const installScript = `mkdir -p "$2" "$2.usr" "$2.work"; cd "$2"; mkdir -p usr var root journal
tar -C "$1" --anchored --exclude=./usr --exclude=./var --exclude=./root -cf - . | tar -xf -
echo $3 >etc/hostname; echo "127.0.1.1 $3" >>etc/hosts; echo "$4" >>etc/hosts; : >etc/machine-id
for unit in timers.target systemd-sysctl.service systemd-binfmt.service systemd-modules-load.service \
	systemd-pstore.service systemd-random-seed.service e2scrub_reap.service proc-sys-fs-binfmt_misc.automount; do
	ln -sf /dev/null etc/systemd/system/$unit
done
mkdir -p etc/systemd/journald.conf.d
printf '%s\n' [Journal] ForwardToConsole=yes MaxLevelConsole=emerg >etc/systemd/journald.conf.d/lab.conf`

// Add installs a machine, but does not power it on. A lab can have up to nine machines.
func (l *Lab) Add(spec Spec) (*Machine, error) {
	m := &Machine{spec: spec, lab: l, number: len(l.machines) + 1, dir: filepath.Join(l.dir, spec.Name), disks: map[string]rig.Disk{}}
	l.machines = append(l.machines, m)
	return m, m.install()
}

// install copies the image to the machine.
func (m *Machine) install() error {
	if err := RunOnHost("sh", "-ec", installScript, "sh", m.spec.Image.dir, m.Path("/"), m.Name(), strings.Join(m.spec.Hosts, "\n")); err != nil {
		return err
	}
	return errors.Join(m.installNetwork(), m.installVar())
}

// Machine returns the machine of that name, or nil.
func (l *Lab) Machine(name string) *Machine {
	for _, m := range l.machines {
		if m.Name() == name {
			return m
		}
	}
	return nil
}

// Close removes the machines and the network. Its error also reports a machine that could not be rebooted earlier.
func (l *Lab) Close() (err error) {
	l.closed.Store(true)
	for _, m := range l.machines {
		err = errors.Join(err, m.PowerOff(), m.removeDisks())
	}
	err = errors.Join(err, l.background.Wait())
	l.close()
	l.removeDir()
	return err
}
