package pair

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/peer/tlskeys/keystest"
	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/lab"
)

// TestEncryptionUnderLoad turns on both kinds of encryption node by node, and then restarts all daemons.
func TestEncryptionUnderLoad(t *testing.T) {
	if why := rig.Missing("fio"); why != "" {
		t.Skip(why)
	}
	c := newCluster(t, options{short: true, allow: []string{"TLS handshake failed", "Refusing to be Primary while peer is not outdated"}})
	active, standby := c.active()
	nodes, since := []*rig.Node{standby, active}, time.Now()
	stop := c.verifyFile(active)
	for _, n := range nodes {
		c.Must(n.SetConf(strings.Replace(drbdConf, "net {", "net { tls no;", 1)))
		n.Do("drbdadm", "adjust", "r0")
		c.Must(active.WaitStatus(limit, "Connected UpToDate/UpToDate"))
	}
	c.expectReadable(active, true)
	encrypted := func() {
		for _, n := range nodes {
			c.Must(n.WaitStatus(limit, "Online: [ serv-a serv-b ]", "(encrypted)", "Connected UpToDate/UpToDate, encrypted"))
		}
	}
	for _, n := range nodes {
		c.Must(n.Reload("haext.cf", "encrypt yes\n", "Comm_now_up", limit))
	}
	for _, n := range nodes {
		c.Must(n.SetConf(strings.Replace(drbdConf, "net {", `net { tls yes; shared-secret "`+keystest.Secret+`";`, 1)))
		n.Do("drbdadm", "adjust", "r0")
	}
	encrypted()
	c.expectReadable(active, false)

	for _, n := range nodes {
		c.Step("the daemons of %s restart", n.Name())
		c.Must(n.Reload("haext.cf", "encrypt require\n", "Comm_now_up", limit))
		encrypted()
		n.Do("sh", "-c", "kill -9 $(cat /var/run/heartbeat.pid); sleep 0.1; "+lab.HeartbeatProgram)
		encrypted()
		connections := n.Logged("The connection is encrypted")
		n.Start("--reexec")
		c.Wait(limit, "drbdd connects again", func() bool { return n.Logged("The connection is encrypted") > connections })
		encrypted()
	}
	c.expectReadable(active, false)
	stop()
	for _, n := range nodes {
		if _, dead := n.FindLog(since, ": is dead"); dead || c.wasFenced(n) || mounted(n) != (n == active) {
			t.Errorf("%s has seen a failover", n.Name())
		}
	}
	c.verdict()
}

// verifyFile runs fio on the mirrored file system until the returned function is called.
func (c *cluster) verifyFile(n *rig.Node) (stop func()) {
	var wg sync.WaitGroup
	var stopped atomic.Bool
	wg.Go(func() {
		for seed := 1; !stopped.Load(); seed++ {
			if r := n.Run("fio", "--name=w", "--filename="+mount+"/fio", "--direct=1", "--rw=randwrite", "--bsrange=4k-64k", "--size=4m", "--rate=2m",
				"--verify=crc32c", "--verify_state_save=0", "--end_fsync=1", fmt.Sprint("--randseed=", seed)); r.Code != 0 {
				c.t.Errorf("fio: %+v", r)
				return
			}
		}
	})
	stop = func() { stopped.Store(true); wg.Wait() }
	c.t.Cleanup(stop)
	return stop
}

// expectReadable writes a marker to the disk, and checks whether it and the node names appear on the links.
func (c *cluster) expectReadable(active *rig.Node, want bool) {
	c.t.Helper()
	const marker = "marker-on-the-disk"
	capture, err := c.Lab.Capture()
	c.Must(err)
	defer capture.Close()
	c.Wait(limit, "heartbeats are captured", func() bool {
		active.Do("sh", "-c", "echo "+marker+" | dd of="+mount+"/marker conv=fsync; sleep 0.1")
		return len(capture.Heartbeats()) >= 10
	})
	capture.Close()
	capture.DiscardAnswers(6379) // Redis tells the client its node's name on each new connection.
	for _, text := range []string{marker, "serv-a", "serv-b"} {
		if capture.Contains(text) != want {
			c.t.Errorf("%q is readable on the links: %v", text, !want)
		}
	}
}
