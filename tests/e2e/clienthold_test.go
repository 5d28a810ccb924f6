package e2e

import (
	"errors"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/testkit"
)

var heldPorts = []string{"192.168.77.100:5000", "[fd77::100]:5000"}

func (r *resetLab) sh(node, script string) string {
	r.t.Helper()
	result := r.Node(node).Run("bash", "-ec", script)
	if result.Code != 0 {
		r.t.Fatalf("%s: %s: %s\n%v", node, script, result.Out, r.Node(node).Log())
	}
	return result.Out
}

func (r *resetLab) dial(address string, limit time.Duration) error {
	return r.InHub(func() error {
		conn, err := (&net.Dialer{Timeout: limit}).Dial("tcp", address)
		if err == nil {
			_ = conn.Close()
		}
		return err
	})
}

func (r *resetLab) wantSilence(when string) {
	r.t.Helper()
	for _, address := range heldPorts {
		if err := r.dial(address, 300*time.Millisecond); !os.IsTimeout(err) {
			r.t.Fatalf("%s, %s has answered: %v\n%v", when, address, err, r.Node("node1").Log())
		}
	}
}

func (r *resetLab) await(node, script string) {
	r.t.Helper()
	r.must(testkit.Wait(30*time.Second, script, func() bool { return r.Node(node).Run("sh", "-c", script).Code == 0 }))
}

// stoppingLab returns when the service on node1 is stopping. Its stop and its start on node2 wait for the test.
func stoppingLab(t *testing.T) *resetLab {
	t.Helper()
	r := newResetLab(t, "hold_clients yes\n")
	r.listen("node1")
	for _, address := range heldPorts {
		r.must(r.dial(address, 10*time.Second))
	}
	r.sh("node1", "touch /run/wait-stop")
	r.sh("node2", "touch /run/wait-start")
	r.must(r.Node("node1").Standby("all"))
	r.await("node1", "test -s /run/wait-stop")
	return r
}

func TestSwitchoverHoldsNewConnections(t *testing.T) {
	r := stoppingLab(t)
	r.sh("node1", "nft list ruleset; nft flush ruleset; timeout 5 bash -c ': </dev/tcp/192.168.77.100/5000'")
	r.must(r.dial("192.168.77.1:5000", 5*time.Second))
	r.wantSilence("during the stop")
	waiting := make(chan error, len(heldPorts))
	for _, address := range heldPorts {
		go func() { waiting <- r.dial(address, time.Minute) }()
	}
	r.sh("node1", "rm /run/wait-stop")
	r.await("node2", "test -s /run/wait-start")
	early, err := r.Node("node2").Listen("[::]:5000")
	r.must(err)
	r.wantSilence("during the start")
	r.must(early.Close())
	r.sh("node2", "rm /run/wait-start")
	r.await("node2", "! nft list ruleset | grep prerouting")
	r.wantSilence("before the service listens")
	r.listen("node2")
	r.must(errors.Join(<-waiting, <-waiting))
	r.await("node2", "! nft list tables | grep .")
	if err := r.dial("192.168.77.100:4999", 5*time.Second); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("a closed port after the hold: %v", err)
	}
}

func TestKernelEndsTheHold(t *testing.T) {
	for _, signal := range []string{"KILL", "STOP"} {
		t.Run(signal, func(t *testing.T) {
			r := stoppingLab(t)
			r.wantSilence("during the stop")
			_, err := r.Node("node2").PowerCut()
			r.must(err)
			r.sh("node1", "kill -"+signal+" $(cat /run/heartbeat.pid)")
			r.must(testkit.Wait(30*time.Second, "an answer", func() bool { return r.dial(heldPorts[0], time.Second) == nil }))
			// The kernel unhooks the table of a dead process before it takes that table off the list.
			r.must(testkit.Wait(5*time.Second, "only a suspended daemon has a table", func() bool {
				return strings.Contains(r.sh("node1", "nft list tables"), "heartbeatd_hold") == (signal == "STOP")
			}))
		})
	}
}
