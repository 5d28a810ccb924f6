package e2e

import (
	"fmt"
	"sync"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
)

const bothPrimary = "Connected Primary/Primary UpToDate/UpToDate"

// onePrimary is a pair in sync, whose section net has these options.
func onePrimary(t *testing.T, net string) *rig.Rig {
	t.Helper()
	r := rig.New(t, rig.Options{Disks: rig.FileDisks(16 * mib), Conf: fmt.Sprintf(`resource r0 {
	device /dev/drbd0; disk /dev/sda1; meta-disk internal;
	disk { c-plan-ahead 0; resync-rate 100M; c-min-rate 0; }
	net { protocol C; %s }
	on serv-a { address 130.66.201.1:7788; }
	on serv-b { address 130.66.201.2:7788; }
}`, net)})
	for _, n := range []*rig.Node{r.A, r.B} {
		n.Start()
		n.Do("drbdadm", "--", "--force", "create-md", "r0")
		n.Do("drbdadm", "up", "r0")
	}
	r.A.Expect("Connected Secondary/Secondary Inconsistent/Inconsistent", time.Minute)
	r.A.Do("drbdadm", "primary", "--force", "r0")
	r.A.Expect("Connected Primary/Secondary UpToDate/UpToDate", time.Minute)
	return r
}

// Both write to the same blocks at a time, and the disks stay equal. The option comes and goes on the running connection,
// as for the live migration of a virtual machine.
func TestTwoPrimariesWriteTheSameBlocks(t *testing.T) {
	need(t, "fio")
	t.Parallel()
	r := onePrimary(t, "")
	r.B.Fails(11, []string{"Multiple primaries not allowed by config"}, "drbdadm", "primary", "r0")
	for _, n := range []*rig.Node{r.A, r.B} {
		n.Do("drbdadm", "net-options", "--allow-two-primaries", "r0")
	}
	r.B.Do("drbdadm", "primary", "r0")
	r.A.Expect(bothPrimary, time.Minute)
	r.Wait(time.Minute, "writes cross", func() bool {
		var writers sync.WaitGroup
		for i, n := range []*rig.Node{r.A, r.B} {
			writers.Go(func() {
				if out := n.Run("fio", "--name=w", "--filename=/dev/drbd0", "--direct=1", "--rw=randwrite", "--bsrange=4k-32k", "--size=256k",
					"--ioengine=libaio", "--iodepth=4", "--fsync=50", "--refill_buffers", "--time_based", "--runtime=1", fmt.Sprint("--randseed=", i+1)); out.Code != 0 {
					t.Errorf("%s: fio: %+v", n.Name(), out)
				}
			})
		}
		writers.Wait()
		return r.A.Logged("Concurrent writes detected")+r.B.Logged("Concurrent writes detected") > 0
	})
	r.A.Expect(bothPrimary, time.Minute)
	r.Equal("sda1", r.A.DeviceSize(0))
	r.A.Fails(10, []string{"(164) Can not clear allow_two_primaries"}, "drbdadm", "net-options", "--allow-two-primaries=no", "r0")
	r.A.Do("drbdadm", "secondary", "r0")
	r.A.Do("drbdadm", "net-options", "--allow-two-primaries=no", "r0")
	r.A.Fails(11, []string{"Multiple primaries not allowed by config"}, "drbdadm", "primary", "r0")
}

// The daemon of one of them is replaced, then killed. Its application goes on, and sees what the other wrote meanwhile.
func TestOneOfTwoPrimariesLosesItsDaemon(t *testing.T) {
	need(t)
	t.Parallel()
	r := onePrimary(t, "allow-two-primaries;")
	r.B.Do("drbdadm", "primary", "r0")
	r.B.Do("sh", "-c", "exec 3</dev/drbd0; sleep 600 >/dev/null 2>&1 & echo $! >/run/holder")
	r.B.Start("--reexec")
	r.Wait(time.Minute, "the successor goes on", func() bool { return r.B.Logged("Primary again") == 1 })
	r.A.Expect(bothPrimary, time.Minute)
	if r.B.Logged("the device does not survive") > 0 {
		t.Skip("on this kernel a device does not outlive a killed daemon")
	}
	r.B.Kill()
	r.A.Do("sh", "-c", "echo meanwhile | dd of=/dev/drbd0 bs=4k conv=sync oflag=direct")
	r.B.Start()
	r.B.Expect(bothPrimary, time.Minute)
	r.B.Do("sh", "-c", "dd if=/dev/drbd0 bs=4k count=1 iflag=direct | grep -qa meanwhile && kill $(cat /run/holder)")
	r.Equal("sda1", r.A.DeviceSize(0))
}

// Both daemons end at the same time while both devices are open. Both successors become Primary again.
func TestBothPrimariesRestart(t *testing.T) {
	need(t)
	t.Parallel()
	r := onePrimary(t, "allow-two-primaries;")
	r.B.Do("drbdadm", "primary", "r0")
	nodes := []*rig.Node{r.A, r.B}
	for _, n := range nodes {
		n.Do("sh", "-c", "exec 3</dev/drbd0; sleep 600 >/dev/null 2>&1 & echo $! >/run/holder")
	}
	for round, signal := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM, syscall.SIGKILL} {
		for i, n := range nodes {
			put(n, 1024*i+round, "data")
		}
		pids := []int{r.A.Daemon(), r.B.Daemon()}
		for _, s := range []syscall.Signal{syscall.SIGSTOP, signal, syscall.SIGCONT} {
			for _, pid := range pids {
				_ = syscall.Kill(pid, s) // it may have ended before SIGCONT
			}
		}
		r.Wait(soon, "both daemons have ended", func() bool { return r.A.Daemon() == 0 && r.B.Daemon() == 0 })
		for _, n := range nodes {
			n.Start()
		}
		r.A.Expect(bothPrimary, time.Minute)
		r.B.Expect(bothPrimary, time.Minute)
		r.Equal("sda1", r.A.DeviceSize(0))
	}
	for _, n := range nodes {
		n.Do("sh", "-c", "kill $(cat /run/holder)")
	}
}
