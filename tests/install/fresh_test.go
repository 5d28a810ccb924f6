package install

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/lab"
)

// freshLayout describes the machines that newFresh boots.
const freshLayout = `          eth0 (clients)  eth1 (replication)  eth2 (BMCs)    its BMC
serv-a    192.0.2.11      198.51.100.11       203.0.113.21   203.0.113.11
serv-b    192.0.2.12      198.51.100.12       203.0.113.22   203.0.113.12
client    192.0.2.100                         203.0.113.100
gateway   192.0.2.1

Each node has an empty disk, /dev/sdb. The BMCs speak IPMI 1.5, and IPMI 2.0 with cipher suite 3 (lanplus=1,cipher=3;
without cipher=3 each request takes over a minute). Their user is admin and the password is bmc-secret.
The client is also the administrator's workstation: it can log in to both nodes as root with ssh.
The nodes can resolve each other's names, but have no ssh keys for each other.`

const bmcNet = heartbeatNet

// fresh is what a new user has: two nodes with newly installed packages, their BMCs, a gateway and a client.
// A power cut loses the page cache of /var and of the mirror, and a random part of the write cache of
// /dev/sdb. The other directories are on the host's file system and lose nothing.
type fresh struct {
	t        *testing.T
	dir      string
	network  *network
	machines []*node // serv-a, serv-b and client

	closing sync.RWMutex // Events hold it for reading, so that no machine boots during the cleanup.
	closed  bool
}

// newFresh boots the machines from an image, and removes them at the end of the test.
func newFresh(t *testing.T, image *system) *fresh {
	t.Helper()
	f := &fresh{t: t}
	dir, remove, err := lab.Scratch("hb-fresh-")
	f.must(err)
	t.Cleanup(remove)
	f.dir = dir
	f.must(os.Chmod(dir, 0o700))
	f.network, err = newNetwork("192.0.2.1")
	f.must(err)
	t.Cleanup(f.network.close)
	t.Cleanup(f.close)

	f.add(image, "serv-a", "192.0.2.11", "198.51.100.11", "203.0.113.21")
	f.add(image, "serv-b", "192.0.2.12", "198.51.100.12", "203.0.113.22")
	f.add(image, "client", "192.0.2.100", "", "203.0.113.100").target = "basic.target" // It shares the image, but runs none of the services.
	f.must(runOutside("sh", "-ec", keysScript, "sh", dir))
	f.must(runOutside("install", "testdata/machines", dir))
	f.serve()
	for _, n := range f.machines[:2] {
		n.disks["sdb"], err = rig.NewCrashDisk("sdb", freshDiskSize, uint64(n.number))
		f.must(err)
		f.startBMC(n)
	}
	for _, n := range f.machines {
		f.must(n.powerOn())
	}
	for _, n := range f.machines {
		var state string
		if err := lab.Wait(5*time.Minute, n.name+" has booted", func() bool {
			state, _ = n.try("systemctl", "is-system-running")
			return state == "running" || state == "degraded"
		}); err != nil {
			t.Fatalf("%v: %s\n%s", err, state, n.journal())
		}
	}
	return f
}

// keysScript gives each node a host key, and lets the client log in to it.
const keysScript = `cd "$1"; client=client/root/root/.ssh
mkdir -m 700 $client; ssh-keygen -q -t ed25519 -N '' -C admin@client -f $client/id_ed25519
for node in serv-a serv-b; do
	key=$node/root/etc/ssh/ssh_host_ed25519_key
	ssh-keygen -q -t ed25519 -N '' -C root@$node -f $key
	echo "$node $(cat $key.pub)" >>$client/known_hosts
	mkdir -m 700 $node/root/root/.ssh; cp $client/id_ed25519.pub $node/root/root/.ssh/authorized_keys
done`

func (f *fresh) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// add installs a machine with its addresses on eth0, eth1 and eth2.
func (f *fresh) add(image *system, name string, addresses ...string) *node {
	f.t.Helper()
	n := &node{
		name: name, number: len(f.machines) + 1, dir: filepath.Join(f.dir, name), image: image, network: f.network,
		gateway: "192.0.2.1", target: "multi-user.target", volatile: true,
	}
	copy(n.addresses[:], addresses)
	n.halted = func(reboot bool) {
		if !reboot {
			return
		}
		if err := f.happen(name + " is powered on"); err != nil && !errors.Is(err, errClosed) {
			f.t.Error(err)
		}
	}
	f.machines = append(f.machines, n)
	var hosts []string
	for _, line := range []string{"192.0.2.11 serv-a", "192.0.2.12 serv-b", "192.0.2.100 client"} {
		if !strings.HasSuffix(line, name) { // As on Debian, a machine's own name is 127.0.1.1.
			hosts = append(hosts, line)
		}
	}
	f.must(n.install(strings.Join(hosts, "\n")))
	f.must(n.addDisk(varDisk, "/root/var.img", freshVarSize))
	return n
}

func (f *fresh) close() {
	f.closing.Lock()
	defer f.closing.Unlock()
	f.closed = true
	for _, n := range f.machines {
		if err := n.remove(); err != nil {
			f.t.Error(err)
		}
	}
}

// machine returns the machine of that name, or nil.
func (f *fresh) machine(name string) *node {
	for _, n := range f.machines {
		if n.name == name {
			return n
		}
	}
	return nil
}

// control is the program with which people and BMCs operate the machines.
func (f *fresh) control() string { return filepath.Join(f.dir, "machines") }

// run runs a command as root on a machine, and returns its output and exit code.
func (f *fresh) run(limit time.Duration, name string, args ...string) (string, int) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	cmd := exec.CommandContext(ctx, f.control(), append([]string{name}, args...)...)
	cmd.WaitDelay = time.Second // Only nsenter is killed at the limit, and its child holds the pipe.
	out, err := cmd.CombinedOutput()
	if code := cmd.ProcessState.ExitCode(); code >= 0 {
		return string(out), code
	}
	return fmt.Sprintf("%s\n%v", out, errors.Join(err, ctx.Err())), -1
}

// serve answers the requests of the control program.
func (f *fresh) serve() {
	f.t.Helper()
	mux := http.NewServeMux()
	mux.HandleFunc("POST /event", func(w http.ResponseWriter, r *http.Request) {
		if err := f.happen(r.FormValue("text")); err != nil {
			http.Error(w, err.Error(), http.StatusConflict)
		}
	})
	for _, n := range f.machines {
		mux.HandleFunc("GET /"+n.name, func(w http.ResponseWriter, _ *http.Request) {
			n.power.Lock()
			defer n.power.Unlock()
			_, _ = fmt.Fprintln(w, n.pid.Load(), n.group)
		})
	}
	listener, err := new(net.ListenConfig).Listen(f.t.Context(), "unix", filepath.Join(f.dir, "socket"))
	f.must(err)
	f.serveHTTP(listener, mux)
}

// serveHTTP runs a server until the end of the test.
func (f *fresh) serveHTTP(listener net.Listener, handler http.Handler) {
	server := &http.Server{Handler: handler, ReadHeaderTimeout: time.Minute}
	var served sync.WaitGroup
	served.Go(func() { _ = server.Serve(listener) })
	f.t.Cleanup(func() { _ = server.Close(); served.Wait() })
}
