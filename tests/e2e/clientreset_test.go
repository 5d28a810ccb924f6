package e2e

import (
	"errors"
	"fmt"
	"net"
	"os/exec"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
)

// resetLab has two nodes with an IPv4 and an IPv6 virtual IP, and clients that only wait for data.
type resetLab struct {
	t *testing.T
	*lab.Lab
	waiting atomic.Int64 // the clients that have not got a reset
}

func (r *resetLab) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func newResetLab(t *testing.T, haext string) *resetLab {
	t.Helper()
	t.Parallel()
	oursOnly(t, "it does not reset clients")
	r := &resetLab{t: t, Lab: threeNodes(t, map[string]string{
		"ha.cf":       "logfacility local0\nkeepalive 200ms\ndeadtime 3\ninitdead 10\nbcast eth0\nauto_failback off\nnode node1 node2\n",
		"haresources": "node1 IPaddr2::192.168.77.100/24/eth0 IPv6addr::fd77::100/64/eth0 LabRsc::a\n", "haext.cf": haext,
	})}
	t.Cleanup(r.Close)
	r.must(r.InHub(exec.Command("ip", "addr", "add", "fd77::fe/64", "dev", "br0", "nodad").Run))
	r.must(errors.Join(r.Node("node1").Start(), r.Node("node2").Start()))
	r.must(r.Node("node1").WaitStatus(time.Minute, "OK: 2 of 2"))
	r.must(r.Node("node2").WaitStatus(time.Minute, "OK: 2 of 2"))
	return r
}

// ports is the number of listeners. The connections wait in their backlogs, so the server needs no descriptors.
const ports = 10

func (r *resetLab) listen(node string) {
	for port := range ports {
		ln, err := r.Node(node).Listen(fmt.Sprint("[::]:", 5000+port))
		r.must(err)
		r.t.Cleanup(func() { _ = ln.Close() })
	}
}

func (r *resetLab) connect(clients int) {
	var readers sync.WaitGroup
	r.t.Cleanup(readers.Wait)
	r.must(r.InHub(func() error {
		dialer := net.Dialer{Timeout: 30 * time.Second, KeepAlive: -1}
		for i := range clients {
			conn, err := dialer.Dial("tcp", fmt.Sprint([]string{"192.168.77.100:", "[fd77::100]:"}[i%2], 5000+i%ports))
			if err != nil {
				return err
			}
			r.t.Cleanup(func() { _ = conn.Close() })
			r.waiting.Add(1)
			readers.Go(func() {
				if _, err := conn.Read(make([]byte, 1)); errors.Is(err, syscall.ECONNRESET) {
					r.waiting.Add(-1)
				}
			})
		}
		return nil
	}))
}

func (r *resetLab) awaitResets() {
	r.t.Helper()
	began := time.Now()
	if testkit.Wait(20*time.Second, "the resets", func() bool { return r.waiting.Load() == 0 }) != nil {
		r.t.Fatalf("%d clients still wait\n%v\n%v", r.waiting.Load(), r.Node("node1").Log(), r.Node("node2").Log())
	}
	r.t.Logf("all clients were reset after %v", time.Since(began))
}

func TestSwitchoverClosesConnections(t *testing.T) {
	r := newResetLab(t, "")
	r.listen("node1")
	r.connect(100)
	r.must(r.Node("node1").Standby("all"))
	r.awaitResets()
}

func TestFailoverResetsClients(t *testing.T) {
	const clients = 10000
	r := newResetLab(t, "reset_clients always\nencrypt yes\n")
	r.listen("node1")
	r.connect(clients)
	time.Sleep(25 * time.Second) // The reports are encrypted, and a busy host may scan only every 20 s.
	for _, n := range r.Nodes[:2] {
		t.Log(n.Name(), n.Run("sh", "-c", "ps -o rss=,cputime=,pcpu= $(cat /run/heartbeat.pid)").Out)
	}
	_, err := r.Node("node1").PowerCut()
	r.must(err)
	r.must(testkit.Wait(time.Minute, "the failover", func() bool { return r.Node("node2").Runs("a") }))
	if time.Sleep(time.Second); r.waiting.Load() != clients {
		t.Fatalf("only %d clients wait until the service listens", r.waiting.Load())
	}
	r.listen("node2")
	r.awaitResets()
}
