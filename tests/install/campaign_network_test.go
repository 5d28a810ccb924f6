package install

import (
	"context"
	"fmt"
	"net"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"
)

// The interfaces of a node are eth0 to eth3.
const (
	clientNet     = iota // the virtual IP
	mirrorNet            // heartbeats and replication
	heartbeatNet         // heartbeats only
	managementNet        // a separate cable from each node to the test; no fault touches it
)

// network is a namespace with the switches of one cluster. The client lives in it.
type network struct {
	holder *exec.Cmd
	ns     netns.NsHandle
}

// newNetwork creates the switches. The test has the given address on that of the clients.
func newNetwork(address string) (*network, error) {
	holder := exec.CommandContext(context.Background(), "cat") // It ends with this program, which has its input.
	holder.SysProcAttr = &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWNET}
	if _, err := holder.StdinPipe(); err != nil {
		return nil, err
	}
	if err := holder.Start(); err != nil {
		return nil, err
	}
	n := &network{holder: holder}
	var err error
	if n.ns, err = netns.GetFromPid(holder.Process.Pid); err == nil {
		// Answers from the virtual IP also arrive on the management cables, so rp_filter must be off.
		err = n.run(`for c in all default; do echo 0 >/proc/sys/net/ipv4/conf/$c/rp_filter; done
			for i in 0 1 2; do ip link add br$i address 02:00:00:00:0$i:fe up type bridge; done
			ip addr add ` + address + `/24 dev br0`)
	}
	if err != nil {
		n.close()
		return nil, err
	}
	return n, nil
}

func (n *network) close() {
	_ = n.holder.Process.Kill()
	_ = n.holder.Wait()
	_ = n.ns.Close()
}

// run runs a shell script in the namespace.
func (n *network) run(script string) error {
	return runOutside("nsenter", "-t", strconv.Itoa(n.holder.Process.Pid), "-n", "sh", "-ec", script)
}

// runOutside runs a program of the host.
func runOutside(args ...string) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if out, err := exec.CommandContext(ctx, args[0], args[1:]...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", strings.Join(args, " "), err, out)
	}
	return nil
}

// inside calls f on a thread in the namespace. The sockets that f opens belong to the namespace.
func (n *network) inside(f func() error) error {
	runtime.LockOSThread()
	home, err := netns.Get()
	if err != nil {
		runtime.UnlockOSThread()
		return err
	}
	defer func() { _ = home.Close() }()
	if err = netns.Set(n.ns); err == nil {
		err = f()
	}
	if back := netns.Set(home); back != nil {
		return back // The thread stays locked, and ends with its goroutine.
	}
	runtime.UnlockOSThread()
	return err
}

// dial connects to a literal address, through the given port of the switch if that is not empty.
// The limit applies to the whole conversation.
func (n *network) dial(address, port string, limit time.Duration) (conn net.Conn, err error) {
	dialer := net.Dialer{Deadline: time.Now().Add(limit), Control: func(_, _ string, c syscall.RawConn) (err error) {
		if failed := c.Control(func(fd uintptr) { err = unix.BindToDevice(int(fd), port) }); failed != nil {
			return failed
		}
		return err
	}}
	if err := n.inside(func() error { conn, err = dialer.Dial("tcp4", address); return err }); err != nil {
		return nil, err
	}
	return conn, conn.SetDeadline(dialer.Deadline)
}

// port is the name of the other end of a node's cable.
func (n *node) port(segment int) string { return fmt.Sprintf("port%d-%d", n.number, segment) }

// address is the node's own address on a segment.
func (n *node) address(segment int) string { return n.addresses[segment] }

// segments are those to which the node has a cable.
func (n *node) segments() (all []int) {
	for segment, address := range n.addresses {
		if address != "" {
			all = append(all, segment)
		}
	}
	return all
}

// outside is the test's address on the node's management cable.
func (n *node) outside() string { return fmt.Sprintf("10.9.%d.254", n.number) }

// addInterface creates and configures an interface of a running node. The caller holds n.power.
func (n *node) addInterface(segment int) error {
	port, pid := n.port(segment), n.pid.Load()
	script := fmt.Sprintf("ip link add %s type veth peer name eth%d address 02:00:00:00:0%[2]d:0%d netns %d\n", port, segment, n.number, pid)
	if !n.pulled[segment] {
		script += "ip link set " + port + " up\n"
	}
	if segment == managementNet {
		// With this route, a socket that is bound to the port reaches the virtual IP only on this node.
		script += fmt.Sprintf("ip addr add %s/24 dev %s; ip route add 192.168.0.0/16 via %s metric %d\n", n.outside(), port, n.address(segment), n.number)
	} else {
		script += fmt.Sprintf("ip link set %s master br%d\n", port, segment)
	}
	inside := fmt.Sprintf("ip addr add %s/24 brd + dev eth%d; ip link set eth%[2]d up", n.address(segment), segment)
	if segment == clientNet && n.gateway != "" {
		inside += "; ip route add default via " + n.gateway
	}
	return n.network.run(script + fmt.Sprintf("nsenter -t %d -n sh -ec '%s'", pid, inside))
}

// recreateInterface does what reloading a driver or restarting a network manager does.
func (n *node) recreateInterface(segment int) error {
	n.power.Lock()
	defer n.power.Unlock()
	if !n.on() {
		return nil
	}
	if err := n.network.run("ip link del " + n.port(segment)); err != nil {
		return err
	}
	return n.addInterface(segment)
}

// pullCable pulls a cable or plugs it in. A pulled cable stays so when the node reboots.
func (n *node) pullCable(segment int, pulled bool) error {
	n.power.Lock()
	defer n.power.Unlock()
	n.pulled[segment] = pulled
	switch {
	case !n.on():
		return nil
	case pulled:
		return n.network.run("ip link set " + n.port(segment) + " down")
	}
	return n.network.run("ip link set " + n.port(segment) + " up")
}
