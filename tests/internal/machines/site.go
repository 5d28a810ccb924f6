package machines

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// SiteLayout describes the machines of a Site.
const SiteLayout = `          eth0 (clients)  eth1 (replication)  eth2 (BMCs)    its BMC
serv-a    192.0.2.11      198.51.100.11       203.0.113.21   203.0.113.11
serv-b    192.0.2.12      198.51.100.12       203.0.113.22   203.0.113.12
client    192.0.2.100                         203.0.113.100
witness   192.0.2.101                         203.0.113.101
gateway   192.0.2.1

Each node has an empty disk, /dev/sdb, and in the playground also the spare disks /dev/sdc and /dev/sdd.
The BMCs speak IPMI 1.5, and IPMI 2.0 with cipher suite 3 (lanplus=1,cipher=3;
without cipher=3 each request takes over a minute). Their user is admin and the password is bmc-secret.
The client is also the administrator's workstation: it can log in to both nodes as root with ssh.
The nodes can resolve each other's names, but have no ssh keys for each other.
eth2 is the management network. The witness host runs only sshd until you enable heartbeat-witness, and has the client's ssh key.
/dev/watchdog resets its machine, and so does a daemon that reports an emergency to syslog.`

const siteGateway = "192.0.2.1"

// Site is what a new user has: two nodes with newly installed packages, their BMCs, a gateway and a client.
// A power cut loses the page cache of /var and of the mirror, and a random part of the write cache of
// /dev/sdb. The other directories are on the host's file system and lose nothing.
type Site struct {
	*Lab
	t       testing.TB
	control string
}

// SiteOptions are the options of NewSite.
type SiteOptions struct {
	DiskSize int64 // of /dev/sdb in bytes; the default is 512 MiB
	Witness  bool  // The witness host exists only if this is set.
	// SpareDisks adds the empty disks /dev/sdc and /dev/sdd to each node. They have no write cache and no faults.
	SpareDisks bool
	SpareSize  int64 // The default is DiskSize.
	VarSize    int64 // The default is 1 GiB.
	// These set the same fields in the Spec of each node.
	FallibleVar bool
	Manager     NetworkManager
}

// NewSite boots the machines of SiteLayout from an image of NewServerImage, and removes them at the end of the test.
func NewSite(t testing.TB, image *System, options SiteOptions) *Site {
	t.Helper()
	l, err := NewLab(siteGateway)
	must(t, err)
	t.Cleanup(func() { must(t, l.Close()) })
	s := &Site{Lab: l, t: t}
	specs := []Spec{
		{Name: "serv-a", Addresses: map[Segment]string{ClientNet: "192.0.2.11", ReplicationNet: "198.51.100.11", ManagementNet: "203.0.113.21"}},
		{Name: "serv-b", Addresses: map[Segment]string{ClientNet: "192.0.2.12", ReplicationNet: "198.51.100.12", ManagementNet: "203.0.113.22"}},
		// The client shares the image, but runs none of its services.
		{Name: "client", Addresses: map[Segment]string{ClientNet: "192.0.2.100", ManagementNet: "203.0.113.100"}, Target: "basic.target"},
	}
	specs[0].FallibleVar, specs[1].FallibleVar = options.FallibleVar, options.FallibleVar
	specs[0].VarSize, specs[1].VarSize = options.VarSize, options.VarSize
	specs[0].Manager, specs[1].Manager = options.Manager, options.Manager
	if options.Witness {
		specs = append(specs, Spec{Name: "witness", Addresses: map[Segment]string{ClientNet: "192.0.2.101", ManagementNet: "203.0.113.101"}})
	}
	s.install(image, specs)
	s.control = ServeControl(t, s.dir, Controls{Event: s.Event, State: s.state, Type: s.typeLine})
	for _, m := range s.Nodes() {
		size := cmp.Or(options.DiskSize, 512<<20)
		must(t, m.AddDataDisk(size))
		if options.SpareDisks {
			size = cmp.Or(options.SpareSize, size)
			must(t, errors.Join(m.AddDisk("sdc", size, ""), m.AddDisk("sdd", size, "")))
		}
		m.startBMC = func() {
			must(t, m.ConnectBMC(true))
			StartBMC(t, s.control, m.Name(), m.bmcAddress(), func(cmd *exec.Cmd) error { return s.Inside(cmd.Start) })
		}
		m.startBMC()
	}
	for _, m := range s.machines {
		must(t, m.PowerOn())
	}
	for _, m := range s.machines {
		m.AwaitBoot(t)
		for _, segment := range m.segments() {
			if m.spec.Manager != NoManager {
				m.Await(t, m.Address(segment), "ip", "address")
			}
		}
	}
	return s
}

// install adds the machines, with each other's names and the ssh keys.
func (s *Site) install(image *System, specs []Spec) {
	s.t.Helper()
	for _, spec := range specs {
		spec.Image, spec.Gateway, spec.VarSize, spec.Volatile = image, siteGateway, cmp.Or(spec.VarSize, 1<<30), true
		for _, other := range specs {
			if other.Name != spec.Name { // As on Debian, a machine's own name is 127.0.1.1.
				spec.Hosts = append(spec.Hosts, other.Addresses[ClientNet]+" "+other.Name)
			}
		}
		_, err := s.Add(spec)
		must(s.t, err)
	}
	must(s.t, RunOnHost("sh", "-ec", clientScript, "sh", s.dir))
	for _, m := range s.machines {
		if m.Name() != "client" {
			must(s.t, m.installKeys())
		}
	}
	if s.Machine("witness") != nil {
		must(s.t, RunOnHost("sh", "-ec", witnessScript, "sh", s.dir))
	}
}

// clientScript creates the ssh key of the client.
const clientScript = `cd "$1/client/root/root"; mkdir -m 700 .ssh; : >.ssh/known_hosts
ssh-keygen -q -t ed25519 -N '' -C admin@client -f .ssh/id_ed25519`

// keysScript gives the server $2 a host key, and lets the client log in to it.
const keysScript = `cd "$1"; client=client/root/root/.ssh key=$2/root/etc/ssh/ssh_host_ed25519_key
ssh-keygen -q -t ed25519 -N '' -C root@$2 -f $key
sed -i "/^$2 /d" $client/known_hosts; echo "$2 $(cat $key.pub)" >>$client/known_hosts
mkdir -m 700 $2/root/root/.ssh; cp $client/id_ed25519.pub $2/root/root/.ssh/authorized_keys`

func (m *Machine) installKeys() error {
	return RunOnHost("sh", "-ec", keysScript, "sh", m.lab.dir, m.Name())
}

// witnessScript lets the witness log in to the nodes, and disables the services that it has from their image.
const witnessScript = `cd "$1"; cp -p client/root/root/.ssh/* witness/root/root/.ssh
find witness/root/etc/systemd/system/multi-user.target.wants -name '*.service' ! -name ssh.service -delete`

// Nodes returns serv-a and serv-b.
func (s *Site) Nodes() []*Machine { return slices.Clone(s.machines[:2]) }

// Control returns the path of the program that operates the machines from a shell of the host.
func (s *Site) Control() string { return s.control }

func (s *Site) state(name string) string {
	m := s.Machine(name)
	if m == nil {
		return "0"
	}
	m.power.Lock()
	defer m.power.Unlock()
	return fmt.Sprint(m.pid.Load(), " ", m.group)
}

func (s *Site) typeLine(name, line string) error {
	m := s.Machine(name)
	if m == nil {
		return fmt.Errorf("unknown machine %q", name)
	}
	return m.Type(line)
}

// Run runs a command in the environment of a root login, and returns its output and exit code.
// The code is -1 after a timeout.
func (s *Site) Run(timeout time.Duration, name string, args ...string) (string, int) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, s.control, append([]string{name}, asOperator(name, args)...)...)
	out, err := runNsenter(cmd)
	if code := cmd.ProcessState.ExitCode(); code >= 0 {
		return string(out), code
	}
	return fmt.Sprintf("%s\n%v", out, errors.Join(err, ctx.Err())), -1
}

// AddWebServer serves HTTP on port 80 of a new address on ClientNet until the end of the test.
func (s *Site) AddWebServer(address string, handler http.Handler) {
	s.t.Helper()
	must(s.t, s.Shell("ip addr add "+address+"/24 dev br0"))
	var listener net.Listener
	must(s.t, s.Inside(func() (err error) {
		listener, err = new(net.ListenConfig).Listen(s.t.Context(), "tcp4", address+":80")
		return err
	}))
	serveHTTP(s.t, listener, handler)
}

// Report prints the end of the nodes' journals if the test has failed. If HB_LOGS names a directory,
// Report saves the whole journals there as PREFIX.NODE.
func (s *Site) Report(prefix string) {
	for _, m := range s.Nodes() {
		if s.t.Failed() {
			s.t.Logf("%s had the resets %v, and its journal ends with:\n%s", m.Name(), m.Resets(), m.Journal("--lines=120"))
		}
		if logs := os.Getenv("HB_LOGS"); logs != "" {
			must(s.t, os.MkdirAll(logs, 0o755))
			must(s.t, os.WriteFile(filepath.Join(logs, prefix+"."+m.Name()), []byte(m.Journal()), 0o644))
		}
	}
}
