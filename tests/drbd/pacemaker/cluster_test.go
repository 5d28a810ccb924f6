package pacemaker

import (
	"net/netip"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/lab"
)

func TestMain(m *testing.M) { rig.Main(m) }

const patience = 2 * time.Minute

// unpack leaves in root/usr what the machine lacks of Pacemaker, and what drbdd ($1) installs. The agent Filesystem
// insists on kmod.
const unpack = `
plan=$(apt-get -s install --no-install-recommends pacemaker pacemaker-cli-utils corosync kmod)
for p in $(echo "$plan" | awk '$1 == "Inst" { print $2 }'); do lacks="$lacks $p"; done
mkdir -p root/usr/lib root/usr/sbin root/usr/bin
ln -s usr/lib usr/sbin usr/bin root/
[ -z "$lacks" ] || { apt-get download $lacks; for d in *.deb; do dpkg-deb --fsys-tarfile "$d" | tar -xC root --keep-directory-symlink; done; }
"$1" --install DESTDIR="$PWD/root"
`

// fenceAgent confirms the reset of a node once the test has cut its power.
const fenceAgent = `#!/bin/sh
case $(cat) in
*action=metadata*) echo '<resource-agent name="fence_lab"><parameters/><actions><action name="reboot"/><action name="off"/></actions></resource-agent>' ;;
*action=reboot* | *action=off*) mv /run/peer-is-off /run/peer-was-reset ;;
esac
`

// boot starts the cluster from the tree $1. All that it writes is gone with the power; the peer has the configuration.
const boot = `
mkdir /run/ours
mount -t overlay overlay -o "lowerdir=$1/usr:/usr" /run/ours
for p in reboot halt poweroff shutdown; do # the lab's stand-ins stay
	[ ! -e /usr/sbin/$p ] || { at=$(realpath /usr/sbin/$p); mount --bind "$at" "/run/ours${at#/usr}"; }
done
mount --rbind /run/ours /usr
mount -t tmpfs -o mode=755 state /var/lib
mkdir -p /var/lib/corosync /var/lib/drbd
install -d -o hacluster -g haclient /var/lib/pacemaker /var/lib/pacemaker/cib /var/lib/pacemaker/pengine /var/lib/pacemaker/cores /var/log/pacemaker
corosync
setsid pacemakerd </dev/null >/var/log/pacemakerd.out 2>&1 &
`

// The long token is for a busy machine.
const corosyncConf = `totem {
 version: 2
 cluster_name: lab
 transport: udpu
 token: 8000
}
system {
 sched_rr: no
 move_to_root_cgroup: no
}
quorum {
 provider: corosync_votequorum
 two_node: 1
}
nodelist {
 node {
  name: serv-a
  nodeid: 1
  ring0_addr: 10.9.0.1
 }
 node {
  name: serv-b
  nodeid: 2
  ring0_addr: 10.9.0.2
 }
}
`

type cluster struct {
	*rig.Rig
	root string
}

// fromGuide is the first block of a kind in docs/compat/other-tools.md.
func fromGuide(t *testing.T, kind string) string {
	t.Helper()
	page, err := os.ReadFile("../../../docs/compat/other-tools.md")
	_, rest, found := strings.Cut(string(page), "```"+kind+"\n")
	if !found {
		t.Fatalf("the guide has no block %q: %v", kind, err)
	}
	block, _, _ := strings.Cut(rest, "```")
	return block
}

// newCluster has two machines with empty disks on which nothing runs.
func newCluster(t *testing.T) *cluster {
	if os.Getenv("INTEROP_PACEMAKER") == "" {
		t.Skip("make pacemaker runs it")
	}
	if why := rig.Missing("apt-get", "mkfs.ext4"); why != "" {
		t.Fatal(why)
	}
	dir, remove, err := lab.Scratch("pacemaker-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(remove)
	c := &cluster{root: dir + "/root", Rig: rig.New(t, rig.Options{
		Disks: rig.FileDisks(32 << 20),
		Conf: "resource r0 {\n" + fromGuide(t, "text") + `net { ping-int 3; connect-int 3; timeout 25; ping-timeout 20; }
			device /dev/drbd0; disk /dev/sda1; meta-disk internal;
			on serv-a { address 10.8.0.1:7788; } on serv-b { address 10.8.0.2:7788; } }`,
		Segments: []lab.Segment{{Prefix: netip.MustParsePrefix("10.8.0.0/24"), Hub: 254}, {Prefix: netip.MustParsePrefix("10.9.0.0/24"), Hub: 254}},
		Etc: map[string]string{"/etc/corosync/corosync.conf": corosyncConf, "/etc/drbdd.cf": "logfile /var/log/drbd.log\n",
			"/etc/hosts": "127.0.0.1 localhost\n10.9.0.1 serv-a\n10.9.0.2 serv-b\n"},
	})}
	sbin, err := rig.Programs(rig.Ours)
	c.Must(err)
	cmd := exec.Command("sh", "-ec", unpack, "unpack", sbin+"/drbdd")
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("fetch Pacemaker (is an apt-get update due?): %v\n%s", err, out)
	}
	c.Must(os.WriteFile(c.root+"/usr/sbin/fence_lab", []byte(fenceAgent), 0o755))
	t.Cleanup(c.explain)
	return c
}

func (c *cluster) join(n *rig.Node) { n.Do("sh", "-ec", boot, "boot", c.root) }

// explain shows the cluster's side of a failure.
func (c *cluster) explain() {
	if !c.Failed() {
		return
	}
	for _, n := range []*rig.Node{c.A, c.B} {
		c.Logf("%s:\n%s", n.Name(), n.Run("sh", "-c", "crm_mon -1rfA; cat /var/log/pacemakerd.out; grep -v ' drbd[:[]' /var/log/syslog | tail -n 40").Out)
	}
}

// until waits for a command to print something.
func (c *cluster) until(n *rig.Node, pattern string, argv ...string) {
	c.Helper()
	for end := time.Now().Add(patience); ; time.Sleep(time.Second) {
		out := n.Run(argv...).Out
		if regexp.MustCompile(pattern).MatchString(out) {
			return
		}
		if time.Now().After(end) {
			c.Fatalf("%s: %q does not come to print %q:\n%s", n.Name(), argv, pattern, out)
		}
	}
}

// settle waits until Pacemaker has nothing more to do, and wants that no action has failed.
func (c *cluster) settle(n *rig.Node) {
	c.Helper()
	n.Do("crm_resource", "--wait")
	if out := n.Do("crm_mon", "-1f"); strings.Contains(out, "Failed") || strings.Contains(out, "fail-count") {
		c.Fatalf("something has failed:\n%s", out)
	}
}
