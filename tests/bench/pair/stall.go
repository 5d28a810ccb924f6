//go:build linux

package main

import (
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"example.org/classicha.git/tests/lab"
)

const (
	dopd        = "auto_failback off\nrespawn hacluster /usr/libexec/heartbeat/dopd\n"
	fenceDevice = dopd + "stonith_host serv-a fence_bench plug=serv-b\n"
	witnessIP   = "130.66.201.9"
	witnessAddr = witnessIP + ":6940"
	fenced      = "node serv-b now reset"
	voted       = "the witness has given its vote to this node"
)

// fenceAgent asks the benchmark to cut the power of serv-b, and waits until it is off.
const fenceAgent = `#!/bin/sh
grep -q -e '^action=reboot' -e '^action=off' || exit 0
: >/var/log/power-off
for i in $(seq 1000); do
	[ -e /var/log/power-off ] || exit 0
	sleep 0.01
done
exit 1
`

// stallCase is one way in which the Primary on serv-a loses serv-b.
type stallCase struct {
	name string
	setup
	fault   func(c cluster)
	decided string // serv-a logs this when it may continue alone
}

// With failover per-group, a dead standby is always fenced. If only its heartbeatd has died, replication works until then.
var stallCases = []stallCase{
	{"fence device, power cut, resource-and-stonith", setup{fenceDevice, "", "resource-and-stonith"}, powerCut, fenced},
	{"fence device, heartbeatd killed, resource-and-stonith", setup{fenceDevice, perGroup, "resource-and-stonith"}, killHeartbeatd, fenced},
	{"fence device, heartbeatd killed, resource-only", setup{fenceDevice, perGroup, "resource-only"}, killHeartbeatd, fenced},
	{"witness, power cut, resource-and-stonith", setup{dopd, "no_quorum freeze\nwitness " + witnessAddr + "\n", "resource-and-stonith"}, powerCut, voted},
}

func powerCut(c cluster) { c.B.Power() }

func killHeartbeatd(c cluster) {
	for _, p := range c.B.Processes() {
		if p.IsHeartbeat() {
			_ = syscall.Kill(p.Pid, syscall.SIGKILL) // It may have ended with its parent.
		}
	}
}

// stall measures how long the writes of a Primary still wait when its peer has been fenced.
func stall() {
	var t table
	for _, k := range stallCases {
		withCluster(k.setup, func(c cluster) {
			if k.decided == voted { // The lab has two machines, so the witness shares the one that survives.
				c.A.Do("ip", "address", "add", witnessIP+"/24", "dev", "eth0")
				c.A.Do("sh", "-c", lab.HeartbeatProgram+" --witness "+witnessAddr+" >/var/log/witness 2>&1 </dev/null &")
			}
			c.startCluster()
			for run := range *runs {
				if run > 0 {
					c.boot(c.B)
					c.Must(c.B.Node.Start())
					c.settle(c.A, c.B)
				}
				awaitUsualDeadtime(run)
				t.add(k.name, c.stallAfter(k))
			}
		})
	}
	t.print("write stall of the surviving Primary, from the fence or the vote to the next fsync")
}

func (c cluster) stallAfter(k stallCase) time.Duration {
	c.A.Do("bash", "-c", writer)
	began := time.Now()
	k.fault(c)
	if request := c.A.LogPath("power-off"); k.decided == fenced {
		c.Wait(patient, "the call of the fence agent", func() bool { _, err := os.Stat(request); return err == nil })
		if c.B.Up() {
			c.B.Power()
		}
		c.Must(os.Remove(request))
	}
	decided := c.logged(c.A, began, k.decided)
	var resumed time.Time
	c.Wait(patient, "a write after the fence", func() bool { resumed = c.firstSyncAfter(decided); return !resumed.IsZero() })
	c.A.Do("rm", "/run/writing")
	c.printTrace(k.name, began)
	return resumed.Sub(decided)
}

// writer syncs one block of a file again and again, and logs the time of each success. It runs on the node: a thread of
// this process that waits for the mirror would keep an interrupted benchmark from ending.
const writer = `: >/run/writing; : >/var/log/syncs
while [ -e /run/writing ] && dd if=/dev/zero of=` + mount + `/writes bs=4k count=1 conv=notrunc,fsync status=none; do
	echo "${EPOCHREALTIME/./}"
done >>/var/log/syncs 2>/dev/null </dev/null &`

// firstSyncAfter returns the end of the writer's first fsync after a time, or zero.
func (c cluster) firstSyncAfter(at time.Time) time.Time {
	syncs, err := os.ReadFile(c.A.LogPath("syncs"))
	c.Must(err)
	for field := range strings.FieldsSeq(string(syncs)) {
		if us, err := strconv.ParseInt(field, 10, 64); err == nil && us > at.UnixMicro() {
			return time.UnixMicro(us)
		}
	}
	return time.Time{}
}
