package e2e

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
)

// Blocks of the pair that differing makes. All lie in the first extent of the activity log, so that the resync after
// a crash of the Primary covers them.
const (
	badOnA  = 7
	badOnB  = 9
	written = 8 // is equal at first
)

// differing is a pair in which a verify has found one corrupt block on each disk. The first node is Primary.
type differing struct {
	*rig.Rig
	t *testing.T
}

func newDiffering(t *testing.T, opt rig.Options) differing {
	t.Helper()
	need(t)
	t.Parallel()
	opt.Conf = conf("verify-alg md5; connect-int 1;", "")
	if opt.Disks == nil {
		opt.Disks = rig.FileDisks(16 * mib)
	}
	d := differing{synced(t, opt), t}
	d.corruptAndVerify()
	return d
}

func (d differing) corruptAndVerify() {
	d.t.Helper()
	d.write(d.A, badOnA, "good")
	d.write(d.A, badOnB, "good")
	d.corrupt(d.A, badOnA)
	d.corrupt(d.B, badOnB)
	d.verify(2)
}

func (d differing) verify(found int) {
	d.t.Helper()
	line := fmt.Sprintf("Online verify found %d 4k", found)
	a, b := d.A.Logged(line), d.B.Logged(line)
	d.A.Do("drbdadm", "verify", "r0")
	d.Wait(syncLimit, "verify ends on both nodes", func() bool { return d.A.Logged(line) > a && d.B.Logged(line) > b })
}

func (d differing) corrupt(n *rig.Node, block int64) {
	d.t.Helper()
	_, err := n.Disks["sda1"].WriteAt(fmt.Appendf(nil, "%-4096s", "corrupt"), block*4096)
	d.Must(err)
}

func (d differing) write(n *rig.Node, block int64, text string) {
	d.t.Helper()
	n.Do("sh", "-ec", fmt.Sprintf("printf %%-4096s %s | dd of=/dev/drbd0 bs=4k seek=%d iflag=fullblock oflag=direct conv=fsync status=none", text, block))
}

// has checks a block on both disks.
func (d differing) has(block int64, onA, onB string) {
	d.t.Helper()
	for n, want := range map[*rig.Node]string{d.A: onA, d.B: onB} {
		p := make([]byte, 4096)
		_, err := n.Disks["sda1"].ReadAt(p, block*4096)
		d.Must(err)
		if got := string(bytes.Trim(p, " \x00")); got != want {
			d.t.Fatalf("block %d on %s is %.20q, want %q", block, n.Name(), got, want)
		}
	}
}

// settled waits until no resync is running or due, and this many blocks are undecided on both nodes.
func (d differing) settled(blocks uint64) {
	d.t.Helper()
	for _, n := range []*rig.Node{d.A, d.B, d.A} {
		d.Wait(syncLimit, fmt.Sprintf("%s is connected with %d undecided blocks", n.Name(), blocks), func() bool {
			v, s := n.Volume(0), n.State(0)
			return strings.HasPrefix(s, "Connected ") && strings.HasSuffix(s, " UpToDate/UpToDate") && v.OOS == blocks && v.Undecided == blocks
		})
	}
}

// untouched checks that each disk still has its own copy of both blocks, and that the decision is still pending.
func (d differing) untouched() {
	d.t.Helper()
	d.settled(2)
	d.has(badOnA, "corrupt", "good")
	d.has(badOnB, "good", "corrupt")
}

func (d differing) logs(n *rig.Node, text string) {
	d.t.Helper()
	d.Wait(soon, fmt.Sprintf("%s logs %q", n.Name(), text), func() bool { return n.Logged(text) > 0 })
}

func TestUndecidedBlocksSurviveRestartsAndRoleChanges(t *testing.T) {
	d := newDiffering(t, rig.Options{})
	d.Step("switchover")
	d.A.Do("drbdadm", "secondary", "r0")
	d.B.Do("drbdadm", "primary", "r0")
	d.untouched()
	d.B.Do("drbdadm", "secondary", "r0")
	for _, order := range [][]*rig.Node{{d.A, d.B}, {d.B, d.A}} {
		d.Step("%s reconnects beside a Secondary, and then comes up first", order[0].Name())
		order[0].Do("drbdadm", "disconnect", "r0")
		order[0].Do("drbdadm", "connect", "r0")
		d.untouched()
		for _, command := range []string{"down", "up"} {
			for _, n := range order {
				n.Do("drbdadm", command, "r0")
			}
		}
		d.untouched()
	}
	if n := d.A.LoggedInTheEnd("Began resync") + d.B.LoggedInTheEnd("Began resync"); n > 0 {
		t.Errorf("%d resyncs began, want none", n)
	}
}

func TestResyncOfWrittenBlocksSkipsUndecidedBlocks(t *testing.T) {
	d := newDiffering(t, rig.Options{})
	d.Step("the Secondary is down while the Primary writes")
	d.B.Do("drbdadm", "down", "r0")
	d.write(d.A, written, "one")
	d.B.Do("drbdadm", "up", "r0")
	d.untouched()
	d.has(written, "one", "one")

	d.Step("switchover while the nodes are disconnected")
	d.A.Do("drbdadm", "secondary", "r0")
	d.A.Do("drbdadm", "disconnect", "r0")
	d.B.Do("drbdadm", "primary", "r0")
	d.write(d.B, written, "two")
	d.A.Do("drbdadm", "connect", "r0")
	d.untouched()
	d.has(written, "two", "two")

	d.Step("one undecided block is written while disconnected, and a second one while connected")
	d.A.Do("drbdadm", "down", "r0")
	d.write(d.B, badOnA, "three")
	d.A.Do("drbdadm", "up", "r0")
	d.settled(1)
	d.has(badOnA, "three", "three")
	d.B.Do("dd", "if=/dev/zero", "of=/dev/drbd0", "bs=512", fmt.Sprint("seek=", badOnB*8+7), "count=1", "oflag=direct", "status=none")
	d.settled(1) // a part of the block still differs
	d.has(badOnB, "good", "corrupt")
	d.write(d.B, badOnB, "four")
	d.settled(0)
	d.Equal("sda1", d.A.DeviceSize(0))
}

func TestUndecidedBlocksSurviveCrashes(t *testing.T) {
	d := newDiffering(t, rig.Options{Disks: crashDisks(16 * mib)})
	boot := func(nodes ...*rig.Node) {
		for _, n := range nodes {
			n.Restore()
			n.Start()
			n.Do("drbdadm", "up", "r0")
		}
	}
	d.Step("kill -9 of the Primary")
	d.write(d.A, written, "one")
	d.A.Kill()
	d.A.Start()
	d.logs(d.B, "Resync done")
	d.untouched()
	d.A.Expect(primary, soon)

	d.Step("the Primary loses power, and the peer takes over")
	d.write(d.A, written, "two")
	d.A.Power()
	d.B.Expect("WFConnection Secondary/Unknown UpToDate/*", syncLimit)
	d.B.Do("drbdadm", "primary", "r0")
	d.write(d.B, written, "three")
	boot(d.A)
	d.untouched()
	d.has(written, "three", "three")

	d.Step("both lose power after the Primary has written an undecided block alone")
	d.A.Power()
	d.write(d.B, badOnA, "four")
	d.B.Power()
	boot(d.A, d.B)
	d.settled(1)
	d.has(badOnA, "four", "four")
	d.has(badOnB, "good", "corrupt")
}

func TestOperatorChoosesTheDirection(t *testing.T) {
	for _, c := range []struct {
		name    string
		onB     bool
		command []string
	}{
		{"invalidate-remote on the Primary", false, []string{"drbdadm", "invalidate-remote", "--reset-bitmap=no", "r0"}},
		{"invalidate on the Secondary", true, []string{"drbdadm", "invalidate", "--reset-bitmap=no", "r0/0"}},
		{"drbdsetup", true, []string{"drbdsetup", "invalidate", "0", "--reset-bitmap=no"}},
		{"disconnect on the Primary", false, []string{"sh", "-ec", "drbdadm disconnect r0; drbdadm connect r0"}},
		{"disconnect on the Secondary", true, []string{"sh", "-ec", "drbdadm disconnect r0; drbdadm connect r0"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := newDiffering(t, rig.Options{})
			d.corrupt(d.B, written) // no verify has seen this one: a full sync would repair it
			n := d.A
			if c.onB {
				n = d.B
			}
			n.Do(c.command...)
			d.settled(0)
			d.has(badOnA, "corrupt", "corrupt")
			d.has(badOnB, "good", "good")
			d.has(written, "", "corrupt")
			d.logs(d.A, "8 KiB that verify found to differ were copied from this node to the peer")
			d.logs(d.B, "8 KiB that verify found to differ were copied from the peer to this node")
			if c.command[0] != "sh" && d.A.LoggedInTheEnd("was disconnected")+d.B.LoggedInTheEnd("was disconnected") > 0 {
				t.Error("the log blames a lost node for the resync")
			}
		})
	}
}

func TestDecisionNeverChangesDataOnAPrimary(t *testing.T) {
	d := newDiffering(t, rig.Options{})
	status := d.B.Do("drbdadm", "status", "r0")
	for _, want := range []string{"verify-decision:pending", "drbdadm invalidate --reset-bitmap=no r0/0", "drbdadm invalidate-remote --reset-bitmap=no r0/0"} {
		if !strings.Contains(status, want) {
			t.Errorf("the status lacks %q:\n%s", want, status)
		}
	}
	wayOut := []string{"is Primary", "drbdadm secondary r0"}
	for _, option := range []string{"--reset-bitmap=no", "--reset-bitmap=yes"} {
		d.A.Fails(11, wayOut, "drbdadm", "invalidate", option, "r0")
		d.B.Fails(11, wayOut, "drbdadm", "invalidate-remote", option, "r0")
	}
	d.B.Do("drbdadm", "down", "r0")
	d.A.Fails(11, []string{"needs the peer"}, "drbdadm", "invalidate-remote", "--reset-bitmap=no", "r0")
	d.B.Fails(10, nil, "drbdadm", "invalidate", "--reset-bitmap=no", "r0") // must not give up the whole disk by drbdmeta
	d.B.Do("drbdadm", "up", "r0")
	d.untouched()

	d.A.Do("drbdadm", "secondary", "r0")
	d.A.Do("drbdadm", "invalidate", "--reset-bitmap=no", "r0")
	d.settled(0)
	d.has(badOnA, "good", "good")
}

func TestFullSyncAndSecondVerifyEndTheDecision(t *testing.T) {
	d := newDiffering(t, rig.Options{})
	d.corrupt(d.B, badOnA) // equal again
	d.verify(1)
	d.settled(1)
	d.B.Do("drbdadm", "invalidate", "r0")
	d.settled(0)
	d.Equal("sda1", d.A.DeviceSize(0))
}

// Thousands of scattered differences do not fit into the super block one by one.
func TestManyUndecidedBlocksSurviveARestart(t *testing.T) {
	d := newDiffering(t, rig.Options{Disks: rig.FileDisks(32 * mib)})
	for i := range int64(3000) {
		d.corrupt(d.B, 100+2*i)
	}
	d.verify(3002)
	d.settled(3002)
	before, err := d.Differ("sda1", d.A.DeviceSize(0))
	d.Must(err)
	for _, command := range []string{"down", "up"} {
		d.A.Do("drbdadm", command, "r0")
		d.B.Do("drbdadm", command, "r0")
	}
	d.A.Expect(secondaries, soon)
	d.B.Expect(secondaries, soon)
	if after, err := d.Differ("sda1", d.A.DeviceSize(0)); err != nil || !slices.Equal(before, after) {
		t.Fatalf("%d blocks differ after the restart, %d did before (%v)", len(after), len(before), err)
	}
	d.A.Do("drbdadm", "invalidate-remote", "--reset-bitmap=no", "r0")
	d.settled(0)
	d.Equal("sda1", d.A.DeviceSize(0))
}
