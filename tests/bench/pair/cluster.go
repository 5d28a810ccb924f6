//go:build linux

package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/lab"
)

const (
	vip      = "130.66.201.3"
	mount    = "/run/data"
	size     = 1<<30 + 64<<20
	patient  = 60 * time.Second
	service  = "/etc/init.d/benchweb"
	authkeys = "auth 1\n1 sha1 secret\n"
	perGroup = "failover per-group\n"
	inSync   = "Connected */* UpToDate/UpToDate"
)

const haCf = `logfacility local0
keepalive 1
deadtime 3
initdead 6
bcast eth0
serial /dev/ttyS0
node serv-a
node serv-b
`

const haresources = "serv-a drbddisk::r0 Filesystem::/dev/drbd0::" + mount + "::ext4 IPaddr2::" + vip + "/24/eth0:0 benchweb\n"

// drbdConf leaves ping-int at its default of 10 s.
const drbdConf = `resource r0 {
	protocol C;
	net { ping-timeout %d; }
	disk { c-min-rate 0; c-plan-ahead 0; resync-rate 300M; fencing %s; }
	handlers { fence-peer "/usr/lib/heartbeat/drbd-peer-outdater -t 20"; }
	device /dev/drbd0;
	disk /dev/sda1;
	meta-disk internal;
	on serv-a { address 130.66.201.1:7788; }
	on serv-b { address 130.66.201.2:7788; }
}
`

// initScript runs a web server that answers with the node's name. A start ends when the server listens.
var initScript = `#!/bin/sh
case $1 in
start) { ` + lab.ServerCommand("80") + ` & echo $! >/run/benchweb.pid; } </dev/null 2>/dev/null | read -r _ ;;
stop) [ ! -s /run/benchweb.pid ] || { read -r pid </run/benchweb.pid && kill -9 "$pid" && : >/run/benchweb.pid; } ;;
status) if [ -s /run/benchweb.pid ]; then echo running; else echo stopped; fi ;;
esac
`

// setup is what differs between the clusters.
type setup struct {
	haCf    string // further lines
	haext   string
	fencing string // of drbd.conf
}

// cluster is two nodes with a file system on their mirror. At first both are Secondary, and heartbeatd does not run.
type cluster struct{ *rig.Rig }

// withCluster calls f with a new cluster, and ends the program if anything fails.
func withCluster(s setup, f func(c cluster)) {
	script := rig.NewScript(func(text string) { fmt.Fprintln(os.Stderr, text) })
	err := script.Run(func() {
		c := cluster{rig.New(script, rig.Options{
			Image: rig.Pair, Conf: fmt.Sprintf(drbdConf, *pingTimeout, s.fencing), Disks: rig.FileDisks(size),
			Etc: map[string]string{service: initScript, "/usr/sbin/fence_bench": fenceAgent},
			Cluster: map[string]string{
				"ha.cf": haCf + s.haCf, "haext.cf": s.haext, "haresources": haresources,
				"authkeys": authkeys, "witness/linux-ha/authkeys": authkeys,
			},
		})}
		for _, n := range []*rig.Node{c.A, c.B} {
			n.Do("drbdadm", "--", "--force", "create-md", "r0")
			c.startMirror(n)
		}
		c.A.Expect("Connected Secondary/Secondary Inconsistent/Inconsistent", patient)
		c.A.Do("drbdadm", "--", "--clear-bitmap", "new-current-uuid", "r0")
		c.A.Do("drbdadm", "primary", "r0")
		c.A.Do("mkfs.ext4", "-q", "-E", "nodiscard,lazy_itable_init=0", "/dev/drbd0")
		c.A.Do("drbdadm", "secondary", "r0")
		f(c)
	})
	if err != nil {
		fail(err)
	}
}

func (c cluster) startMirror(n *rig.Node) {
	n.Do("mkdir", "-p", mount)
	n.Start()
	n.Do("drbdadm", "up", "r0")
}

// boot powers a node on, and waits for the end of its resync.
func (c cluster) boot(n *rig.Node) {
	n.Restore()
	c.startMirror(n)
	n.Expect(inSync, patient)
}

// startCluster starts heartbeatd on both nodes, and waits until serv-a runs the group.
func (c cluster) startCluster() {
	c.Must(c.A.Node.Start())
	c.Must(c.B.Node.Start())
	c.settle(c.A, c.B)
}

// settle waits until the active node has started the group, and both nodes are stable.
func (c cluster) settle(active, standby *rig.Node) {
	stable := func(n *rig.Node) bool { return !slices.Contains([]string{"", "transition"}, n.Holding()) }
	c.Wait(patient, "the group runs on "+active.Name(), func() bool {
		pid, _ := os.ReadFile(active.Path("/run/benchweb.pid"))
		return len(pid) > 0 && stable(active) && stable(standby) && active.Sees(standby.Name()) == "active"
	})
}

// awaitUsualDeadtime waits out the first seconds of a daemon, in which it announces a longer deadtime. Each run ends at
// another phase of the keepalives.
func awaitUsualDeadtime(run int) {
	time.Sleep(6*time.Second + time.Duration(run*137%1000)*time.Millisecond)
}

func (c cluster) client() *lab.Client {
	return c.Lab.Client(vip+":80", 5*time.Millisecond, 300*time.Millisecond, nil)
}

// firstAnswer waits for the first answer of a node to a request that was sent after a time.
func (c cluster) firstAnswer(client *lab.Client, n *rig.Node, since time.Time) (first lab.Shot) {
	c.Wait(patient, "an answer from "+n.Name(), func() bool {
		shots := client.Shots()
		i := slices.IndexFunc(shots, func(s lab.Shot) bool { return s.OK() && s.Sent.After(since) && strings.Contains(s.Body, n.Name()) })
		if i >= 0 {
			first = shots[i]
		}
		return i >= 0
	})
	return first
}

// logged returns when a node has logged a text.
func (c cluster) logged(n *rig.Node, since time.Time, text string) time.Time {
	line, err := n.WaitLog(since, text, patient)
	c.Must(err)
	return line.Time
}

// timed returns how long a shell command takes on a node, without the time to enter the node.
func (c cluster) timed(n *rig.Node, command string) time.Duration {
	out := n.Do("bash", "-ec", `from=${EPOCHREALTIME/./}; { `+command+`; } >/dev/null; echo $((${EPOCHREALTIME/./} - from))us`)
	d, err := time.ParseDuration(strings.TrimSpace(out))
	c.Must(err)
	return d
}

// printTrace prints what both nodes have logged since a time, if -trace is given.
func (c cluster) printTrace(event string, since time.Time) {
	if !*trace {
		return
	}
	var lines []string
	for _, n := range []*rig.Node{c.A, c.B} {
		for _, l := range n.Log() {
			if l.Time.After(since) {
				lines = append(lines, fmt.Sprintf("%9.1f %s %s", l.Time.Sub(since).Seconds()*1000, n.Name(), l.Text))
			}
		}
	}
	slices.Sort(lines)
	fmt.Fprintf(os.Stderr, "%s, in ms:\n%s\n", event, strings.Join(lines, "\n"))
}
