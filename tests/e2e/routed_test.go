package e2e

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
	"example.org/classicha.git/tests/lab/pair"
)

// routed is a pair whose nodes share no subnet. The hub is their router, and the client runs there.
//
//	node1 eth0 192.168.77.1 --- 192.168.77.254 hub 10.77.0.254 --- 10.77.0.2 eth0 node2
type routed struct {
	*pair.Pair
	// service returns the address that a client would use now.
	service func() string
}

const (
	routedVIP   = "10.9.9.9"
	routedLimit = 90 * time.Second
	routedHACf  = "logfacility local0\nkeepalive 200ms\ndeadtime 2\ninitdead 4\nucast eth0 192.168.77.1\nucast eth0 10.77.0.2\nauto_failback off\nnode node1 node2\n"
)

var routedHosts = map[string]struct{ address, router string }{"node1": {"192.168.77.1", "192.168.77.254"}, "node2": {"10.77.0.2", "10.77.0.254"}}

// newRouted builds the network. heartbeatd is not started yet.
func newRouted(t *testing.T, resources, haext string, programs ...string) *routed {
	t.Helper()
	oursOnly(t, "has no announce")
	for _, program := range programs {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip(program + " is not installed; the set all of tests/debian.sh has it")
		}
	}
	r := &routed{service: func() string { return routedVIP }, Pair: pair.New(t, pair.Config{
		Roles: roles(t), Failback: "off", Resources: "node1 " + resources + "\n", Files: map[string]string{"ha.cf": routedHACf, "haext.cf": haext},
		Allow: []string{"returning after partition", "Late heartbeat", "Both machines own", "both nodes run the", "CRIT: announce "},
	})}
	r.Tolerate(true) // There is no fencing, and the tests cause partitions.
	r.hub("echo 1 >/proc/sys/net/ipv4/ip_forward")
	r.on(r.A, "ip link del eth1; ip route add default via 192.168.77.254")
	r.on(r.B, "ip link del eth0; ip link set eth1 down; ip link set eth1 name eth0 up; ip route add default via 10.77.0.254")
	r.Must(r.A.ServeName("80"))
	r.Must(r.B.ServeName("80"))
	return r
}

// on runs a shell command on a node, and returns its output.
func (r *routed) on(n *lab.Node, command string) string {
	r.T.Helper()
	result := n.Run("sh", "-ec", command)
	if result.Code != 0 {
		r.T.Fatalf("%s: %s: %s", n.Name(), command, result.Out)
	}
	return result.Out
}

func (r *routed) tryHub(command string) (string, error) {
	var out []byte
	err := r.InHub(func() (err error) {
		out, err = exec.Command("sh", "-ec", command).CombinedOutput()
		return err
	})
	if err != nil {
		err = fmt.Errorf("hub: %s: %w: %s", command, err, out)
	}
	return string(out), err
}

func (r *routed) hub(command string) string {
	r.T.Helper()
	out, err := r.tryHub(command)
	r.Must(err)
	return out
}

// serveInHub runs a server until the test ends.
func (r *routed) serveInHub(args ...string) {
	r.T.Helper()
	cmd := exec.Command(args[0], args[1:]...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	r.Must(r.InHub(cmd.Start))
	r.T.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
}

// secret writes a file of /etc/ha.d that only root can read, on both nodes.
func (r *routed) secret(name, text string) {
	r.T.Helper()
	for _, n := range r.Nodes {
		r.Must(os.WriteFile(n.Path("/etc/ha.d/"+name), []byte(text), 0o600))
	}
}

// killDaemon ends heartbeatd on a node with SIGKILL.
func (r *routed) killDaemon(n *lab.Node) {
	r.T.Helper()
	r.on(n, `kill -9 $(cat /run/heartbeat.pid)`)
	r.await("the daemon has ended", func() bool { return n.Run("heartbeat", "-s").Code != 0 })
}

func (r *routed) await(what string, condition func() bool) {
	r.T.Helper()
	r.Step("%s", what)
	r.Must(testkit.Wait(routedLimit, what, condition))
}

func (r *routed) clientReaches(n *lab.Node) {
	r.T.Helper()
	r.await("the client reaches "+n.Name(), func() bool {
		address := r.service()
		if address == "" {
			return false
		}
		body, err := r.Get(context.Background(), address+":80", time.Second)
		return err == nil && strings.TrimSpace(body) == n.Name()
	})
}

// shows waits until hb_mon -s has this exit code and text on each of the nodes.
func (r *routed) shows(code int, text string, nodes ...*lab.Node) {
	r.T.Helper()
	for _, n := range nodes {
		last := ""
		r.await(fmt.Sprintf("hb_mon on %s shows %q", n.Name(), text), func() bool {
			result := n.Run("hb_mon", "-s")
			if result.Out != last {
				last = result.Out
				r.Step("%s: %s", n.Name(), strings.TrimSpace(last))
			}
			return result.Code == code && strings.Contains(result.Out, text)
		})
	}
}

func (r *routed) healthyOn(n *lab.Node) {
	r.T.Helper()
	r.await("the group runs only on "+n.Name(), func() bool { return n.Runs("a") && !r.Peer(n).Runs("a") })
	r.shows(0, "OK", r.A, r.B)
	r.clientReaches(n)
}

// followsPartitionAndPowerCut starts with the group on node1. That node keeps the group while it is cut off, and has to
// take the traffic back from node2 when the partition heals. The steps may be nil.
func (r *routed) followsPartitionAndPowerCut(duringPartition, afterHealing, afterPowerCut func()) {
	r.T.Helper()
	run := func(step func()) {
		if step != nil {
			step()
		}
	}
	r.Step("node1 is cut off")
	r.hub(`nft 'add table ip cut; add chain ip cut in { type filter hook prerouting priority 0; }; add rule ip cut in iifname br0 drop
		add chain ip cut out { type filter hook postrouting priority 0; }; add rule ip cut out oifname br0 drop'`)
	run(duringPartition)
	r.clientReaches(r.B)
	r.Step("the partition heals")
	r.hub("nft delete table ip cut")
	r.healthyOn(r.A)
	run(afterHealing)
	r.Cut(r.A)
	run(afterPowerCut)
	r.clientReaches(r.B)
}

// guideBlock returns the block of the guide that has this text, so that the tests use the configuration that users copy.
func guideBlock(t *testing.T, text string) string {
	t.Helper()
	guide, err := os.ReadFile("../../docs/how-to/routed-networks.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, part := range strings.Split(string(guide), "```text\n")[1:] {
		if block, _, _ := strings.Cut(part, "```"); strings.Contains(block, text) {
			return block
		}
	}
	t.Fatalf("the guide has no block with %q", text)
	return ""
}
