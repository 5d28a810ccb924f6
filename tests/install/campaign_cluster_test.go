package install

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"example.org/classicha.git/tests/internal/judge"
	"example.org/classicha.git/tests/internal/machines"
)

// node is a machine of the campaign.
type node struct {
	*machines.Machine
	fenceBroken atomic.Bool // The device that would fence this node fails.
}

// cluster is two nodes, their network, and the world around them: fence devices and the recipient of alerts.
type cluster struct {
	nodes    []*node
	lab      *machines.Lab
	listener net.Listener
	servers  sync.WaitGroup

	judge    *judge.Judge
	timeline timeline
	alerts   atomic.Int64 // about problems, since the last round
	fencing  sync.Mutex   // Of two nodes that fence each other, only the first succeeds.
}

// newCluster installs and boots two nodes, and starts heartbeat on their mirror.
// The caller must close the cluster, even after an error.
func newCluster(image *machines.System) (*cluster, error) {
	c := &cluster{judge: judge.New(detectionTime)}
	c.timeline.reset()
	var err error
	if c.lab, err = machines.NewLab("192.168.77.254"); err != nil {
		return c, err
	}
	if err := c.lab.Inside(func() (err error) {
		c.listener, err = new(net.ListenConfig).Listen(context.Background(), "tcp4", ":7000")
		return err
	}); err != nil {
		return c, err
	}
	for i, name := range []string{"serv-a", "serv-b"} {
		spec := machines.Spec{
			Name: name, Image: image, VarSize: varSize, Addresses: map[machines.Segment]string{},
			Hosts: []string{fmt.Sprintf("10.9.%d.254 outside", i+1)},
		}
		for segment, format := range []string{"192.168.77.%d", "10.0.1.%d", "10.0.2.%d", "10.9.%d.1"} {
			spec.Addresses[machines.Segment(segment)] = fmt.Sprintf(format, i+1)
		}
		m, err := c.lab.Add(spec)
		if err != nil {
			return c, err
		}
		if err := m.AddDisk("sda1", dataSize, image.Path("/root/data.img")); err != nil {
			return c, err
		}
		c.nodes = append(c.nodes, &node{Machine: m})
	}
	c.servers.Go(c.serve)
	for _, n := range c.nodes {
		if err := n.PowerOn(); err != nil {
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
			if out, err := n.Try("sh", "-ec", await+step.script); err != nil {
				return fmt.Errorf("%s: %s: %w\n%s", n.Name(), step.script, err, out)
			}
		}
	}
	return nil
}

func (c *cluster) close() error {
	if c.listener != nil {
		_ = c.listener.Close()
		c.servers.Wait()
	}
	if c.lab == nil {
		return nil
	}
	return c.lab.Close()
}

// node returns the node of that name, or nil.
func (c *cluster) node(name string) *node {
	if i := slices.IndexFunc(c.nodes, func(n *node) bool { return n.Name() == name }); i >= 0 {
		return c.nodes[i]
	}
	return nil
}

func (c *cluster) peer(n *node) *node { return c.nodes[1-slices.Index(c.nodes, n)] }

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
	case !from.On():
		return "the sender has no power"
	case c.peer(from).fenceBroken.Load():
		c.timeline.add("fence device: %s from %s fails", action, from.Name())
		return "Unable to connect/login to fencing device"
	case action == "monitor" || action == "status" || action == "list":
		return "done"
	case action != "reboot" || target == nil:
		return "unknown action or plug"
	}
	c.timeline.add("fence device: %s reboots %s", from.Name(), target.Name())
	if !target.On() {
		return "done" // A node whose power cord was pulled stays off.
	}
	if err := target.PowerOff(); err != nil {
		c.timeline.fail("harness", err.Error())
		return "the power is still on"
	}
	c.servers.Go(func() {
		time.Sleep(2 * time.Second) // the firmware
		if err := target.PowerOn(); err != nil {
			c.timeline.fail("harness", err.Error())
		}
	})
	return "done"
}
