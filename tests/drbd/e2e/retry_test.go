package e2e

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
)

// These tests let drbdadm fail at the boot or before a resync, and then remove the cause.

const (
	breakConf  = "cp /etc/drbd.conf /run/good.conf; echo typo >>/etc/drbd.conf"
	repairConf = "cat /run/good.conf >/etc/drbd.conf"
	standAlone = "StandAlone */* */*"
	// twoAttempts is long enough for a retry to show.
	twoAttempts = 7 * time.Second
)

func editConf(script string) string {
	return "cp /etc/drbd.conf /run/good.conf; sed '" + script + "' /run/good.conf >/etc/drbd.conf"
}

// retrying is bootable, but the helper of B is the drbdadm that has all other programs beside it, as after an installation.
func retrying(t *testing.T) *rig.Rig {
	t.Helper()
	r := bootable(t)
	r.B.Do("sh", "-ec", "echo helper $(command -v drbdadm) >>/etc/drbdd.cf; /etc/init.d/drbd restart </dev/null")
	r.A.Expect(primary, soon)
	return r
}

// bootWithTypo returns after the start has failed.
func bootWithTypo(n *rig.Node) {
	n.Do("sh", "-ec", "/etc/init.d/drbd stop; "+breakConf)
	n.Fails(6, []string{"Parse error"}, "/etc/init.d/drbd", "start")
}

// resyncAfter makes B the target of a resync, after a shell command.
func resyncAfter(r *rig.Rig, fault string) {
	r.A.Do("sh", "-ec", "drbdadm disconnect r0; "+writeBlock)
	r.B.Do("sh", "-ec", "drbdadm adjust r0; "+fault)
	r.A.Do("drbdadm", "connect", "r0")
	r.B.Expect(standAlone, soon)
}

// splitBrain leaves both nodes StandAlone. By itself, only the node whose handler ends first is sure to become that.
func splitBrain(r *rig.Rig, write string) {
	r.A.Do("sh", "-ec", "drbdadm disconnect r0; "+writeBlock)
	r.B.Do("sh", "-ec", "drbdadm adjust r0; drbdadm primary --force r0; "+write+"; drbdadm secondary r0")
	r.A.Do("drbdadm", "connect", "r0")
	r.Wait(soon, "a node has found the split brain", func() bool {
		return r.A.Logged("Split-Brain detected but unresolved")+r.B.Logged("Split-Brain detected but unresolved") > 0
	})
	for _, n := range []*rig.Node{r.A, r.B} {
		n.Do("drbdadm", "disconnect", "r0")
	}
}

func TestFailedBootIsRepeated(t *testing.T) {
	r := retrying(t)
	bootWithTypo(r.B)
	r.A.Do("sh", "-c", writeBlock)
	r.B.Do("sh", "-c", repairConf)
	r.A.Expect(primary, soon)

	r.Step("only the connection fails")
	bootAfter(r.B, editConf("s/net {/net { verify-alg nonsense;/"))
	r.B.Expect(standAlone, soon)
	r.B.Do("sh", "-c", repairConf)
	r.A.Expect(primary, soon)

	r.Step("the host's section has a typo")
	bootAfter(r.B, editConf("s/on serv-b/on sevr-b/"))
	r.B.Do("sh", "-c", repairConf)
	r.A.Expect(primary, soon)

	r.Step("a running mirror is not adjusted by a retry")
	r.B.Do("sh", "-ec", "drbdadm disconnect r0; "+breakConf+"; ! /etc/init.d/drbd start; "+repairConf)
	time.Sleep(twoAttempts)
	r.B.Expect(standAlone, soon)
}

func TestOperatorEndsTheRetryOfABoot(t *testing.T) {
	r := retrying(t)
	for _, command := range []string{"! drbdadm down r0", "drbdsetup down r0", "! drbdadm create-md r0"} {
		bootWithTypo(r.B)
		r.B.Do("sh", "-ec", command+"; "+repairConf)
		time.Sleep(twoAttempts)
		if out := r.B.Do("drbdsetup", "events2", "--now"); strings.Contains(out, "r0") {
			t.Fatalf("the mirror has started after %q:\n%s", command, out)
		}
	}
}

func TestConnectionIsRetriedIfNoHandlerHasRefused(t *testing.T) {
	r := retrying(t)
	resyncAfter(r, breakConf)
	r.B.Do("sh", "-c", "drbdsetup status; "+repairConf)
	r.A.Expect(primary, soon)

	r.Step("the operator disconnects")
	resyncAfter(r, breakConf)
	r.B.Do("sh", "-ec", "! drbdadm disconnect r0; "+repairConf)
	time.Sleep(twoAttempts)
	r.B.Expect(standAlone, soon)

	r.Step("a handler refuses once, with the exit code that drbdadm has for a typo")
	resyncAfter(r, editConf(`s,  device,  handlers { before-resync-target "mkdir /run/once || exit 0; exit 10"; }\n  device,`))
	time.Sleep(twoAttempts)
	r.B.Expect(standAlone, soon)
}

func TestRetryDoesNotFollowASplitBrain(t *testing.T) {
	r := retrying(t)
	splitBrain(r, writeBlock)
	bootWithTypo(r.B)
	r.B.Do("sh", "-c", repairConf)
	r.B.Expect("WFConnection */* */*", soon)
	// Only the node whose handler ends first is sure to become StandAlone.
	r.A.Do("sh", "-ec", editConf(`s/net {/handlers { split-brain "sleep 5"; } net {/`)+"; drbdadm adjust r0")
	r.B.Expect(standAlone, soon)
	r.A.Do("drbdadm", "disconnect", "r0")
	time.Sleep(twoAttempts)
	r.B.Expect(standAlone, soon)
}

// The node whose handler ends second waits for a connection. That must not resolve the split brain.
func TestRetryBesideASplitBrainKeepsBothCopies(t *testing.T) {
	r := retrying(t)
	splitBrain(r, "echo other | dd of=/dev/drbd0 bs=4k conv=sync,fsync")
	r.B.Do("sh", "-ec", editConf(`s/net {/handlers { split-brain "sleep 2"; } net {/`))
	bootWithTypo(r.B)
	r.B.Do("sh", "-c", repairConf)
	for range 2 {
		r.B.Expect("WFConnection */* */*", soon)
		seen := r.B.Logged("Split-Brain detected but unresolved")
		r.A.Do("drbdadm", "connect", "r0")
		r.A.Expect(standAlone, soon)
		time.Sleep(twoAttempts)
		if r.B.Logged("Split-Brain detected but unresolved") != seen+1 {
			t.Fatal("B has not reported the split brain exactly once")
		}
	}
	r.A.Do("sh", "-ec", "head -c 4 /dev/drbd0 | grep -x new")
	r.B.Do("sh", "-ec", "drbdadm primary r0; head -c 6 /dev/drbd0 | grep -x other")
}
