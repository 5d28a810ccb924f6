package docs

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
)

const (
	namedDevice = `resource r0 {
	net { ping-int 2; connect-int 2; timeout 15; cram-hmac-alg sha1; shared-secret "confidential"; }
	device /dev/drbd_mail minor 0; disk /dev/sda1; meta-disk internal;
	on serv-a { address 130.66.201.1:7788; }
	on serv-b { address 130.66.201.2:7788; }
}`
	ownScript = `#!/bin/sh
case $1 in
start) [ -b /dev/drbd_mail ] && drbdadm primary r0 && mkdir -p /run/mail && mount /dev/drbd_mail /run/mail ;;
stop) umount /run/mail; drbdadm secondary r0 ;;
status) mountpoint -q /run/mail && echo running || echo stopped ;;
esac
`
	ownHaCf = "logfile /var/log/ha-log\nkeepalive 200ms\ndeadtime 6\ninitdead 12\nbcast eth0\nauto_failback off\nnode serv-a serv-b\n"

	asOther = "setpriv --reuid=65534 --regid=65534 --clear-groups "
)

// wantAnswers runs each command as root, as a member of haclient and as another user. Its exit code follows its output.
func wantAnswers(t *testing.T, n *rig.Node, patterns map[string]string) {
	t.Helper()
	for _, account := range []string{"", "setpriv --reuid=65534 --regid=65534 --groups=haclient ", asOther} {
		for command, want := range patterns {
			if got := n.Do("sh", "-c", account+command+" 2>&1; echo exit $?"); !regexp.MustCompile("(?s)" + want).MatchString(got) {
				t.Errorf("%s: %s%s: got %q, want %q", n.Name(), account, command, got, want)
			}
		}
	}
}

// TestMigrationKeepsOwnParts migrates a pair that has a script of its own for the mirror, a named device and checks without root.
// The same answers are expected of the real Heartbeat and of heartbeatd.
func TestMigrationKeepsOwnParts(t *testing.T) {
	t.Parallel()
	guide, archive := buildForMigration(t)
	r := startOwnCluster(t, archive)
	nodes := []*rig.Node{r.A, r.B}
	serves := func(n *rig.Node) {
		t.Helper()
		r.Wait(time.Minute, n.Name()+" serves", func() bool { return n.Run("mountpoint", "/run/mail").Code == 0 && n.Holding() != "transition" })
		wantAnswers(t, n, map[string]string{
			"cl_status hbstatus": "^Heartbeat is running.*exit 0", "cl_status rscstatus": "^(all|local)\nexit 0", "cl_status nodestatus " + n.Name(): "^active\nexit 0",
			"cl_status nonsense": `^\w{3} \d\d .*exit 11`, "/etc/init.d/heartbeat status": "^heartbeat OK.*exit 0",
			"/etc/init.d/drbd status": "^drbd driver loaded OK.*\n0:r0 +\\w+ +Primary.*/run/mail.*exit 0", "drbd-overview": `0:r0/0 +\w+ +Primary`, "drbdadm role r0": "^Primary/.*exit 0",
		})
	}
	serves(r.A)
	for _, where := range []string{"node1 node2", "node1 then node2"} {
		for guide[0].Where != where {
			guide = guide[1:]
		}
		steps, _ := stretch(guide)
		for i, n := range nodes {
			for _, b := range steps {
				if run(t, n.Node, b); strings.Contains(b.Text(), "heartbeat stop") {
					serves(nodes[1-i])
					wantAnswers(t, n, map[string]string{"cl_status hbstatus": "^Heartbeat is stopped.*exit 1", "/etc/init.d/heartbeat status": "^heartbeat is stopped"})
				}
			}
		}
	}
	serves(r.A)
	r.A.Do("sh", "-c", "grep -q ' heartbeat: ' /var/log/ha-log && ! grep '^[A-Z]..  ' /var/log/ha-log")
	r.B.Do("sh", "-c", "! "+asOther+"drbdadm disconnect r0 && "+asOther+"drbdsetup show r0 >/run/shown && ! grep confidential /run/shown")

	r.Step("the mirror loses its connection")
	r.B.Do("drbdadm", "disconnect", "r0")
	r.A.Do("sh", "-c", "echo new >/run/mail/new && sync -f /run/mail")
	for _, n := range nodes {
		r.Wait(time.Minute, "a warning", func() bool { return strings.Contains(n.Run("hb_mon", "-s").Out, "mirror r0") })
	}
	r.A.Fails(1, []string{"lacks the latest data"}, "/usr/share/heartbeat/hb_standby")
	r.B.Fails(1, []string{"lacks the latest data"}, "/usr/share/heartbeat/hb_takeover")
	r.B.Do("drbdadm", "connect", "r0")
	r.B.Expect("Connected Secondary/Primary UpToDate/UpToDate", time.Minute)
	r.Wait(time.Minute, "OK", func() bool { return r.A.Run("hb_mon", "-s").Code == 0 })
	r.A.Power()
	serves(r.B)
	r.B.Do("grep", "new", "/run/mail/new")

	r.B.Do("chmod", "600", "/etc/drbd.conf")
	wantAnswers(t, r.B, map[string]string{"drbd-overview": `0:r0/0 +\w+ +Primary`, "/etc/ha.d/resource.d/drbddisk r0 status": "running.*exit [04]"})

	r.Step("the daemons have no public sockets, as in an earlier release")
	r.B.Do("rm", "/run/heartbeat-status", "/run/drbdd/ctl-status")
	r.B.Fails(4, []string{"permission denied"}, strings.Fields(asOther+"/etc/init.d/drbd status")...)
	wantAnswers(t, r.B, map[string]string{"cl_status hbstatus": "running.*exit 0"})
}

func startOwnCluster(t *testing.T, archive []byte) *rig.Rig {
	t.Helper()
	if why := rig.Missing("mkfs.ext4", "setpriv"); why != "" {
		t.Skip(why)
	}
	r := rig.New(t, rig.Options{
		Conf: namedDevice, Disks: rig.FileDisks(64 << 20),
		Cluster: map[string]string{"ha.cf": ownHaCf, "authkeys": "auth 1\n1 sha1 secret\n", "haresources": "serv-a Storage\n"},
	})
	initScript, err := os.ReadFile("../../etc/init.d/drbd")
	r.Must(err)
	image := r.HeartbeatImage()
	for _, n := range []*rig.Node{r.A, r.B} {
		n.Power()
		n.SetImage(image)
		n.Restore()
		makePrivate(t, n.Node)
		n.Do("mount", "-t", "tmpfs", "root", "/root")
		for name, data := range map[string][]byte{"/root/heartbeatd.tgz": archive, "/etc/init.d/drbd": initScript, "/etc/ha.d/resource.d/Storage": []byte(ownScript)} {
			r.Must(os.WriteFile(n.Path(name), data, 0o755))
		}
		n.Do("sh", "-c", "echo PATH=$PATH >/etc/default/drbd") // The lab has our programs in /usr/local.
		wantAnswers(t, n, map[string]string{"/etc/init.d/drbd status": "^drbd not loaded\nexit 3", "drbd-overview": "^drbd not loaded"})
		n.Start()
		n.Do("sh", "-c", "drbdadm create-md r0 && drbdadm up r0")
	}
	r.A.Expect("Connected Secondary/Secondary Inconsistent/Inconsistent", time.Minute)
	r.A.Do("drbdadm", "new-current-uuid", "--clear-bitmap", "r0")
	r.B.Expect("Connected Secondary/Secondary UpToDate/UpToDate", time.Minute)
	r.A.Do("sh", "-c", "drbdadm primary r0 && mkfs.ext4 -q /dev/drbd_mail && drbdadm secondary r0")
	r.Must(r.A.Node.Start())
	r.Must(r.B.Node.Start())
	return r
}
