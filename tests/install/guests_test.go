package install

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.org/classicha.git/tests/internal/machines"
	"example.org/classicha.git/tests/kernel/talk"
	"example.org/classicha.git/tests/kernel/vm"
	"example.org/classicha.git/tests/lab/manual"
)

// guestLimit is the time that one block of a page may take on an emulated machine of a busy host.
const guestLimit = 30 * time.Minute

// guests is a site of virtual machines, for recipes that need a kernel of their own on each machine.
// The namespace around them is their gateway.
type guests struct {
	t        *testing.T
	dir      string
	image    *vm.Image
	network  *vm.Network
	machines map[string]*guest
	booting  sync.WaitGroup
}

// guest is one of the machines.
type guest struct {
	*vm.Machine
	host    int // the last byte of its addresses
	powered atomic.Bool
}

// guestScript does what Debian's installer would have done, and lets root log in from one machine to another.
// Timers, console logins and unused kernel features are turned off to save CPU time.
const guestScript = `mkdir -p /var/log/journal
cp /usr/share/libc-bin/nsswitch.conf /etc; touch /etc/fstab
depmod $(ls /lib/modules)
systemctl mask timers.target getty.target e2scrub_reap.service systemd-logind.service \
	dev-hugepages.mount dev-mqueue.mount sys-kernel-debug.mount sys-kernel-tracing.mount modprobe@.service systemd-binfmt.service
mkdir -p -m 700 /root/.ssh; ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519
cp /root/.ssh/id_ed25519.pub /root/.ssh/authorized_keys
echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >/root/.ssh/known_hosts`

// guestNetwork is the unit that configures the network. Its argument is the last byte of the addresses.
const guestNetwork = `[Unit]
DefaultDependencies=no
Before=network.target network-online.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sh -ec 'ip addr add 192.0.2.%d/24 brd + dev eth0; ip addr add 198.51.100.%[1]d/24 brd + dev eth1; \
	ip link set eth0 up; ip link set eth1 up; ip route add default via 192.0.2.1'
[Install]
WantedBy=multi-user.target
`

// newGuests boots fresh machines. Each has the packages that the blocks install on it, and the nodes also have ours.
// The packages are installed before the boot, because an emulated machine would need many minutes for that.
func newGuests(t *testing.T, blocks []manual.Block) *guests {
	t.Helper()
	dir, err := scratch()
	if err != nil {
		t.Fatal(err)
	}
	g := &guests{t: t, dir: dir, machines: map[string]*guest{}}
	if g.image, err = vm.BuildSystem(t.Context(), dir, t.Logf); err != nil {
		t.Fatal(err)
	}
	if g.network, err = vm.NewNetwork(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(g.network.Close)
	g.outside("sh", "-ec", "ip addr add 192.0.2.1/24 dev br0; ip addr add 203.0.113.11 dev lo; ip addr add 203.0.113.12 dev lo")

	g.install(g.system(blocks, "client"), "client", 100)
	s := g.system(blocks, "serv-a", pack(t, "heartbeatd", "deb"), pack(t, "drbdd", "deb"))
	g.install(s, "serv-a", 11)
	g.install(s, "serv-b", 12)
	g.startBMCs()
	g.each([]string{"serv-a", "serv-b", "client"}, g.boot)
	return g
}

// system builds the root file system of a machine.
func (g *guests) system(blocks []manual.Block, name string, debs ...string) *machines.System {
	g.t.Helper()
	packages := installedBy(slices.DeleteFunc(slices.Clone(blocks), func(b manual.Block) bool { return !slices.Contains(b.Nodes, name) }))
	s := machines.NewImage(g.t, append(packages, "netbase", "udev", "kmod", "dbus", "procps", "iputils-ping", "openssh-server")...)
	for _, deb := range g.image.Kernel.Debs {
		g.outside("sh", "-ec", `dpkg-deb --fsys-tarfile "$1" | tar -C "$2" --keep-directory-symlink --exclude=./boot -xf -`, "sh", deb, s.Path("/"))
	}
	s.Run("sh", "-ec", guestScript)
	if len(debs) > 0 {
		s.Install(debs...)
	}
	s.Run("sh", "-ec", `rm /usr/sbin/policy-rc.d; : >/etc/machine-id
		[ ! -e /usr/bin/python3 ] || python3 -m compileall -q -l /usr/lib/python3.*/ /usr/lib/python3.*/[celrux]*/ /usr/lib/python3/dist-packages/pexpect /usr/share/fence
		touch /etc/.updated /var/.updated`)
	return s
}

func (g *guests) must(err error) {
	g.t.Helper()
	if err != nil {
		g.t.Fatal(err)
	}
}

// install copies the system to the root disk of a new machine, which also gets an empty disk.
func (g *guests) install(s *machines.System, name string, host int) {
	g.t.Helper()
	s.Write("/etc/hostname", name+"\n", 0o644)
	s.Write("/etc/hosts", "127.0.0.1 localhost\n192.0.2.11 serv-a\n192.0.2.12 serv-b\n", 0o644)
	s.Write("/etc/systemd/system/networking.service", fmt.Sprintf(guestNetwork, host), 0o644)
	s.Run("systemctl", "enable", "networking")
	root, data := filepath.Join(g.dir, name+".root"), filepath.Join(g.dir, name+".data")
	g.outside("mkfs.ext4", "-q", "-d", s.Path("/"), root, "2G")
	g.outside("truncate", "-s", "128M", data)
	m := vm.NewMachine(g.image, g.network, host, g.dir)
	m.AddScratchDisk(root, 0)
	m.AddScratchDisk(data, 0)
	g.t.Cleanup(m.Kill)
	g.machines[name] = &guest{Machine: m, host: host}
}

// outside runs a program of the host in the namespace of the site.
func (g *guests) outside(args ...string) {
	g.t.Helper()
	var out strings.Builder
	cmd := exec.CommandContext(g.t.Context(), args[0], args[1:]...)
	cmd.Stdout, cmd.Stderr = &out, &out
	err := g.network.Start(cmd)
	if err == nil {
		err = cmd.Wait()
	}
	if err != nil {
		g.t.Fatalf("%v: %v\n%s", args, err, &out)
	}
}

// each calls f for all the machines at the same time.
func (g *guests) each(names []string, f func(name string) error) {
	g.t.Helper()
	results := make(chan error)
	for _, name := range names {
		go func() {
			if err := f(name); err != nil {
				results <- fmt.Errorf("%s: %w", name, err)
				return
			}
			results <- nil
		}()
	}
	failed := false
	for range names {
		if err := <-results; err != nil {
			g.t.Error(err)
			failed = true
		}
	}
	if failed {
		g.t.FailNow()
	}
}

// boot powers a machine on and waits until systemd has started its services.
func (g *guests) boot(name string) error {
	g.machines[name].powered.Store(true)
	if err := g.machines[name].Boot(); err != nil {
		return err
	}
	if out, code := g.sh(name, "-c", "until [ -L /run/systemd/units/invocation:ssh.service ]; do sleep 3; done; systemctl start multi-user.target"); code != 0 {
		return fmt.Errorf("the boot does not finish: %s", out)
	}
	return nil
}

// sh runs a shell in root's home directory. The exit code is -1 if the machine does not answer.
func (g *guests) sh(name string, args ...string) (string, int) {
	command := append(append([]string{"/usr/bin/env", "-C", "/root"}, machines.Environment()...), "/bin/bash")
	r, err := g.machines[name].Call(guestLimit, talk.Request{Op: talk.OpRun, Args: append(command, args...)})
	if err != nil {
		return err.Error(), -1
	}
	return r.Out, r.Code
}
