package e2e

import (
	"strings"
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
)

// These tests take a disk, an address or the host name away, and give it back later.

// bootable returns a synced pair that has the init script, and does not wait long for the peer.
func bootable(t *testing.T) *rig.Rig {
	t.Helper()
	need(t)
	t.Parallel()
	text := strings.Replace(conf("connect-int 2; ping-int 2; timeout 15;", ""), "  device", "  startup { wfc-timeout 1; }\n  device", 1)
	return synced(t, rig.Options{Conf: text, Etc: initScript(t)})
}

// bootAfter takes the mirror down, runs a shell command, and starts the mirror as a boot does.
func bootAfter(n *rig.Node, fault string) {
	n.Do("sh", "-ec", "drbdadm down r0; "+fault+"; /etc/init.d/drbd start </dev/null")
}

const (
	hideDisk   = "mv /dev/sda1 /dev/hidden"
	writeBlock = "echo new | dd of=/dev/drbd0 bs=4k conv=sync,fsync"
)

func showDisk(n *rig.Node) { n.Do("mv", "/dev/hidden", "/dev/sda1") }

func awaitLog(r *rig.Rig, n *rig.Node, text string) {
	r.Helper()
	r.Wait(soon, n.Name()+" logs "+text, func() bool { return n.Logged(text) > 0 })
}

func TestLateDiskOfTheStandby(t *testing.T) {
	r := bootable(t)
	bootAfter(r.B, hideDisk)
	r.A.Expect("Connected Primary/Secondary UpToDate/Diskless", soon)
	r.A.Do("sh", "-c", writeBlock)
	r.Step("the wait outlasts a restart of drbdd")
	r.B.Kill()
	r.B.Start()
	r.B.Do("sh", "-c", "drbdadm status r0 | grep 'missing:./dev/sda1'")
	showDisk(r.B)
	r.A.Expect(primary, soon)
	if content(r, r.A) != content(r, r.B) {
		t.Error("the copies differ")
	}
}

// Whichever disk comes first, the newer one is the source of the resync.
func TestLateDisksOfBothNodes(t *testing.T) {
	for _, first := range []string{"newer", "older"} {
		t.Run(first, func(t *testing.T) {
			r := bootable(t)
			r.B.Do("drbdadm", "down", "r0")
			r.A.Do("sh", "-c", writeBlock)
			bootAfter(r.A, hideDisk)
			bootAfter(r.B, hideDisk)
			r.A.Expect("Connected Secondary/Secondary Diskless/Diskless", soon)
			order := map[string][]*rig.Node{"newer": {r.A, r.B}, "older": {r.B, r.A}}[first]
			for _, n := range order {
				showDisk(n)
				n.Expect("Connected Secondary/Secondary UpToDate/*", soon)
			}
			r.A.Expect(secondaries, soon)
			r.B.Do("sh", "-c", "drbdadm primary r0 && head -c 3 /dev/drbd0 | grep new")
		})
	}
}

// Without fencing, the disk would count as UpToDate although the peer has written since.
func TestLateDiskWaitsForThePeerThatWasUsed(t *testing.T) {
	r := bootable(t)
	bootAfter(r.B, hideDisk)
	r.B.Expect("Connected Secondary/Primary Diskless/UpToDate", soon)
	r.A.Do("sh", "-c", writeBlock+" && drbdadm disconnect r0")
	showDisk(r.B)
	awaitLog(r, r.B, "/dev/sda1 stays detached: no peer with an UpToDate disk is connected")
	r.B.Expect("* Secondary/Unknown Diskless/*", soon)
	r.A.Do("drbdadm", "connect", "r0")
	r.A.Expect(primary, soon)
}

func TestLateAddress(t *testing.T) {
	r := bootable(t)
	address := rig.Addr[0] + "/24 dev eth0"
	r.Step("the address goes away under a running mirror")
	r.A.Do("sh", "-c", "ip addr del "+address)
	awaitLog(r, r.A, "failed, err = -99")
	r.A.Do("sh", "-c", "ip addr add "+address)
	r.A.Expect(primary, soon)

	r.Step("it is missing at the boot")
	bootAfter(r.A, "ip addr del "+address)
	r.A.Do("drbdadm", "primary", "r0")
	r.A.Do("sh", "-c", "ip addr add "+address)
	r.A.Expect(primary, soon)
}

func TestChangedHostName(t *testing.T) {
	r := bootable(t)
	r.Step("the mirror keeps its section, so its handlers work too")
	r.B.Do("sh", "-ec", "hostname serv-b.example.net; drbdadm disconnect r0")
	r.A.Do("sh", "-c", writeBlock)
	r.B.Kill()
	r.B.Start()
	r.B.Do("drbdadm", "connect", "r0")
	r.A.Expect(primary, soon)

	r.Step("the right name comes after the boot")
	bootAfter(r.B, "hostname localhost")
	r.B.Fails(1, []string{"not defined in your config"}, "drbdadm", "role", "r0")
	r.B.Do("hostname", "serv-b")
	r.A.Expect(primary, soon)
}

func TestFloatingAddressGoesAway(t *testing.T) {
	need(t)
	t.Parallel()
	text := strings.NewReplacer("on serv-a { address", "floating", "on serv-b { address", "floating", "7788; }", "7788;").Replace(conf("", ""))
	r := synced(t, rig.Options{Conf: text})
	r.A.Do("sh", "-ec", "ip -4 addr flush dev eth0; drbdadm fence-peer r0; drbdadm role r0 | grep ^Primary")
}

func TestStrictUmask(t *testing.T) {
	r := bootable(t)
	bootAfter(r.B, "/etc/init.d/drbd stop; rm -rf /run/drbd /run/drbdd /dev/drbd; umask 077")
	if modes := r.B.Do("stat", "-c", "%a", "/run/drbdd", "/run/drbd", "/dev/drbd/by-res", "/run/drbd/proc"); strings.Join(strings.Fields(modes), " ") != "755 755 755 644" {
		t.Errorf("other accounts cannot read the state: the modes are %q", modes)
	}
}
