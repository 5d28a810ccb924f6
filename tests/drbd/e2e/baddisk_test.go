package e2e

import (
	"bytes"
	"fmt"
	"strings"
	"sync"
	"syscall"
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
)

// fioVerify writes 32 MiB in large parallel requests, more than the buffer pools hold, and reads them back.
var fioVerify = []string{
	"timeout", "60", "fio", "--name=w", "--filename=/dev/drbd0", "--direct=1", "--rw=randwrite", "--bs=512k", "--size=32m",
	"--ioengine=libaio", "--iodepth=64", "--verify=crc32c", "--verify_state_save=0", "--end_fsync=1",
}

// A disk hangs under load and is given up. The application continues with the other disk while the first still hangs.
// When the hanging I/O ends at last, it must not bring the data of other requests to the disk.
func TestHangingDiskIsGivenUp(t *testing.T) {
	need(t, "fio")
	t.Parallel()
	for _, c := range []struct {
		name, options string
		node          int
		state         string
	}{
		{"Primary, disk-timeout", "disk-timeout 50;", 0, "Diskless/UpToDate"},
		{"Primary, detach --force", "", 0, "Diskless/UpToDate"},
		{"Secondary, detach --force", "", 1, "UpToDate/Diskless"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := synced(t, rig.Options{Conf: conf("", c.options), Disks: crashDisks(48 * mib)})
			n := []*rig.Node{r.A, r.B}[c.node]
			disk := n.Disks["sda1"].(*rig.CrashDisk)
			r.A.Do("dd", "if=/dev/zero", "of=/dev/drbd0", "bs=1M", "count=32", "oflag=direct", "status=none") // makes the extents hot
			disk.Stall(true)
			var load sync.WaitGroup
			defer load.Wait()
			load.Go(func() {
				if out := r.A.Run(fioVerify...); out.Code != 0 {
					t.Errorf("fio while the disk hangs: %+v", out)
				}
			})
			if c.options == "" {
				r.Wait(soon, "I/O hangs", func() bool { return n.Volume(0).Counters.Local > 0 })
				n.Do("timeout", "20", "drbdsetup", "detach", "0", "--force")
			}
			load.Wait()
			r.A.Expect("Connected Primary/Secondary "+c.state, soon)
			n.Fails(10, []string{"still has not completed I/O", "drbdadm attach"}, "drbdsetup", "attach", "0", "/dev/sda1", "/dev/sda1", "internal")

			disk.Stall(false)
			r.Wait(soon, "the disk can be attached", func() bool {
				return n.Run("drbdsetup", "attach", "0", "/dev/sda1", "/dev/sda1", "internal", "--c-plan-ahead=0", "--resync-rate=200M").Code == 0
			})
			r.A.Expect(primary, syncLimit)
			r.Equal("sda1", r.A.DeviceSize(0))
			if lost := r.A.LoggedInTheEnd("Connection closed"); lost > 0 {
				t.Errorf("the connection was lost %d times", lost)
			}
		})
	}
}

// The memory of a write that hangs is not reused: the disk gets the data of that write when it returns, and nothing else.
func TestAbandonedWriteKeepsItsData(t *testing.T) {
	need(t)
	t.Parallel()
	r := synced(t, rig.Options{Conf: conf("", "disk-timeout 30;"), Disks: crashDisks(48 * mib)})
	disk := r.A.Disks["sda1"].(*rig.CrashDisk)
	put(r.A, 0, "first")
	disk.Stall(true)
	put(r.A, 0, "hangs")
	for block := 1; block < 20; block++ {
		put(r.A, block, "later")
	}
	r.A.Fails(1, []string{"/dev/sda1 still has not completed", "was not replaced"}, "sh", "-c", "timeout 20 "+r.A.DaemonCommand("--reexec"))
	r.A.Do("timeout", "20", "drbdadm", "secondary", "r0")
	r.A.Do("timeout", "20", "drbdadm", "down", "r0")
	disk.Stall(false)
	got := make([]byte, 5)
	r.Wait(soon, "the hanging write arrives", func() bool {
		_, err := disk.ReadAt(got, 0)
		return err == nil && !bytes.Equal(got, []byte("first"))
	})
	if string(got) != "hangs" {
		t.Errorf("block 0 of the disk has %q", got)
	}
}

// A read that hangs is answered with the peer's data. Its buffer is replaced for that, and later requests use the new one.
func TestAbandonedReadGetsThePeersData(t *testing.T) {
	need(t)
	t.Parallel()
	r := synced(t, rig.Options{Conf: conf("", "disk-timeout 30;"), Disks: crashDisks(16 * mib)})
	words := []string{"zero", "one"}
	for block, word := range words {
		put(r.A, block, word)
	}
	r.A.Disks["sda1"].(*rig.CrashDisk).Stall(true)
	for block, word := range words {
		got := r.A.Do("timeout", "20", "dd", "if=/dev/drbd0", "bs=4k", fmt.Sprint("skip=", block), "count=1", "iflag=direct", "status=none")
		if !strings.HasPrefix(got, word+"\x00") {
			t.Errorf("block %d reads as %.8q, want %q", block, got, word)
		}
	}
	r.A.Expect("Connected Primary/Secondary Diskless/UpToDate", soon)
	r.A.Disks["sda1"].(*rig.CrashDisk).Stall(false)
}

// put writes a word into a block of the device.
func put(n *rig.Node, block int, word string) {
	n.Do("timeout", "20", "sh", "-c", fmt.Sprintf("printf %s | dd of=/dev/drbd0 bs=4k seek=%d conv=sync,fsync oflag=direct status=none", word, block))
}

// A write error on the Secondary detaches its disk. The connection stays, so nobody is fenced.
func TestSecondaryDiskErrorFencesNobody(t *testing.T) {
	need(t)
	t.Parallel()
	r := synced(t, rig.Options{Conf: conf("", "fencing resource-and-stonith;"), Disks: crashDisks(48 * mib)})
	disk := r.B.Disks["sda1"].(*rig.CrashDisk)
	disk.Bad(4*mib, mib, false, true, nil)
	r.A.Do("timeout", "20", "dd", "if=/dev/urandom", "of=/dev/drbd0", "bs=64k", "count=200", "oflag=direct", "conv=fsync", "status=none")
	r.A.Expect("Connected Primary/Secondary UpToDate/Diskless", soon)
	if lost, fenced := r.A.LoggedInTheEnd("Connection closed"), r.A.LoggedInTheEnd("fence-peer"); lost+fenced > 0 {
		t.Errorf("the connection was lost %d times, and %d log lines name fence-peer", lost, fenced)
	}

	r.Step("the disk loses its cache and is repaired")
	disk.PowerCut(1)
	disk.PowerOn()
	disk.Mend()
	r.B.Do("drbdadm", "attach", "r0")
	r.A.Expect(primary, syncLimit)
	r.Equal("sda1", r.A.DeviceSize(0))
}

// A Primary loses its disk and its peer, and attaches the disk again as Outdated. The peer is promoted and writes.
// The open device must not change to the peer's data.
func TestOutdatedPrimaryKeepsItsData(t *testing.T) {
	need(t)
	t.Parallel()
	r := synced(t, rig.Options{Conf: conf("connect-int 1; ping-int 1; timeout 9;", "")})
	put(r.A, 0, "mine")
	r.B.Signal(syscall.SIGSTOP)
	r.A.Do("drbdsetup", "detach", "0", "--force")
	r.A.Do("drbdadm", "disconnect", "--force", "r0")
	r.B.Signal(syscall.SIGCONT)
	r.B.Expect("WFConnection Secondary/Unknown UpToDate/DUnknown", soon)
	r.A.Do("drbdadm", "attach", "r0")
	r.B.Do("drbdadm", "primary", "--force", "r0")
	put(r.B, 0, "other")
	r.B.Do("drbdadm", "secondary", "r0")

	r.A.Do("drbdadm", "connect", "r0")
	r.Wait(soon, "the Primary refuses", func() bool { return r.A.Logged("run drbdadm secondary and drbdadm connect") > 0 })
	r.A.Expect("StandAlone Primary/Unknown Outdated/DUnknown", soon)

	r.A.Do("drbdadm", "secondary", "r0")
	r.A.Do("drbdadm", "adjust", "r0") // connects, also after a refused handshake
	r.A.Expect(secondaries, syncLimit)
	r.Equal("sda1", r.A.DeviceSize(0))
}
