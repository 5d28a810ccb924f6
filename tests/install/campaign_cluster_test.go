package install

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"example.org/classicha.git/tests/internal/judge"
	"example.org/classicha.git/tests/lab"
)

// cluster is two nodes, their network, and the world around them: fence devices and the recipient of alerts.
type cluster struct {
	nodes    []*node
	network  *network
	listener net.Listener
	servers  sync.WaitGroup
	delete   func()

	judge    *judge.Judge
	timeline timeline
	alerts   atomic.Int64 // about problems, since the last round
	fencing  sync.Mutex   // Of two nodes that fence each other, only the first succeeds.
}

// newCluster installs and boots two nodes, and starts heartbeat on their mirror.
// The caller must close the cluster, even after an error.
func newCluster(image *system) (*cluster, error) {
	c := &cluster{judge: judge.New(detectionTime)}
	c.timeline.reset()
	dir, remove, err := lab.Scratch("hb-campaign-")
	if err != nil {
		return c, err
	}
	c.delete = remove
	if c.network, err = newNetwork("192.168.77.254"); err != nil {
		return c, err
	}
	if err := c.network.inside(func() (err error) {
		c.listener, err = new(net.ListenConfig).Listen(context.Background(), "tcp4", ":7000")
		return err
	}); err != nil {
		return c, err
	}
	for i, name := range []string{"serv-a", "serv-b"} {
		n := &node{name: name, number: i + 1, dir: filepath.Join(dir, name), image: image, network: c.network, target: "multi-user.target"}
		for segment, format := range []string{"192.168.77.%d", "10.0.1.%d", "10.0.2.%d", "10.9.%d.1"} {
			n.addresses[segment] = fmt.Sprintf(format, n.number)
		}
		c.nodes = append(c.nodes, n)
	}
	c.servers.Go(c.serve)
	for _, n := range c.nodes {
		if err := n.install(n.outside() + " outside"); err != nil {
			return c, err
		}
		if err := errors.Join(n.addDisk("sda1", "/root/data.img", dataSize), n.addDisk(varDisk, "/root/var.img", dataSize)); err != nil {
			return c, err
		}
	}
	for _, n := range c.nodes {
		if err := n.powerOn(); err != nil {
			return c, err
		}
	}
	return c, c.setUp()
}

// setUp creates the mirror and enables the daemons. Both disks are copies of one image, so they need no initial sync.
func (c *cluster) setUp() error {
	for _, step := range []struct {
		nodes  []*node
		script string
	}{
		{c.nodes, "await systemctl is-active multi-user.target; drbdadm -- --force create-md r0; systemctl enable --now --no-block drbdd drbd"},
		{c.nodes[:1], "await systemctl is-active drbd; drbdadm -- --clear-bitmap new-current-uuid r0"},
		{c.nodes, "await sh -c 'drbdadm dstate r0 | grep UpToDate/UpToDate'; systemctl enable --now heartbeat"},
	} {
		for _, n := range step.nodes {
			const await = `await() { for _ in $(seq 250); do "$@" >/dev/null 2>&1 && return; sleep 0.2; done; "$@"; }; `
			if out, err := n.try("sh", "-ec", await+step.script); err != nil {
				return fmt.Errorf("%s: %s: %w\n%s", n.name, step.script, err, out)
			}
		}
	}
	return nil
}

func (c *cluster) close() (err error) {
	if c.listener != nil {
		_ = c.listener.Close()
		c.servers.Wait()
	}
	for _, n := range c.nodes {
		err = errors.Join(err, n.remove())
	}
	if c.network != nil {
		c.network.close()
	}
	if c.delete != nil {
		c.delete()
	}
	return err
}

// node returns the node of that name, or nil.
func (c *cluster) node(name string) *node {
	if i := slices.IndexFunc(c.nodes, func(n *node) bool { return n.name == name }); i >= 0 {
		return c.nodes[i]
	}
	return nil
}

func (c *cluster) peer(n *node) *node { return c.nodes[2-n.number] }

// serve answers the alert program and the fence agent. Each sends "KIND NODE WORD REST".
func (c *cluster) serve() {
	for {
		conn, err := c.listener.Accept()
		if err != nil {
			return
		}
		c.servers.Go(func() {
			defer func() { _ = conn.Close() }()
			_ = conn.SetReadDeadline(time.Now().Add(10 * time.Second))
			line, _ := bufio.NewReader(conn).ReadString('\n')
			switch f := strings.SplitN(strings.TrimSuffix(line, "\n"), " ", 4); {
			case len(f) < 4: // The sender lost its power.
			case f[0] == "alert":
				c.timeline.add("alert from %s: %s: %s", f[1], f[2], f[3])
				if !slices.Contains(goodNews, f[2]) {
					c.alerts.Add(1)
				}
			default:
				_, _ = fmt.Fprintln(conn, c.fence(c.node(f[1]), f[2], c.node(f[3])))
			}
		})
	}
}

// goodNews are the alert events that do not tell an operator about a problem.
var goodNews = []string{"moved", "well", "node_back", "link_well", "witness_back", "maintenance_off", "resolved", "mirror_recovered"}

// fence is the fence device. It returns "done" or an error message.
func (c *cluster) fence(from *node, action string, target *node) string {
	c.fencing.Lock()
	defer c.fencing.Unlock()
	switch {
	case !from.on():
		return "the sender has no power"
	case c.peer(from).fenceBroken.Load():
		c.timeline.add("fence device: %s from %s fails", action, from.name)
		return "Unable to connect/login to fencing device"
	case action == "monitor" || action == "status" || action == "list":
		return "done"
	case action != "reboot" || target == nil:
		return "unknown action or plug"
	}
	c.timeline.add("fence device: %s reboots %s", from.name, target.name)
	if !target.on() {
		return "done" // A node whose power cord was pulled stays off.
	}
	if err := target.powerOff(); err != nil {
		c.timeline.fail("harness", err.Error())
		return "the power is still on"
	}
	c.servers.Go(func() {
		time.Sleep(2 * time.Second) // the firmware
		if err := target.powerOn(); err != nil {
			c.timeline.fail("harness", err.Error())
		}
	})
	return "done"
}
