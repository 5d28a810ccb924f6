package e2e

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab/pair"
)

// untidyService finds its process by name, as many init scripts do. In a drill it also does what must not reach the node.
const untidyService = `#!/bin/sh
case $1 in
start)
	[ ! -e /etc/ha.d/broken ] || { echo "ERROR: app.conf is missing"; exit 6; }
	setsid sleep 4711 >/dev/null 2>&1 </dev/null &
	echo $! >/run/app.pid
	[ -n "$HA_DRILL" ] || exit 0
	touch /etc/ha.d/written /var/lib/heartbeat/written && rm /etc/ha.d/haresources || exit 1
	! hb_mon -s || { echo "ERROR: the daemon can be reached"; exit 1; }
	! dd if=/dev/null of=/var/lib/heartbeat/fifo oflag=nonblock || { echo "ERROR: the FIFO has a reader"; exit 1; }
	[ ! -w /proc/sys/vm/swappiness ] || { echo "ERROR: the kernel's settings are writable"; exit 1; }
	[ ! -e /etc/ha.d/hangs ] || sleep 600
	;;
stop) [ ! -e /run/app.pid ] || kill "$(cat /run/app.pid)"; rm -f /run/app.pid ;;
status) if pgrep -fx 'sleep 4711' >/dev/null; then echo x >>/run/app.seen; echo running; else echo stopped; fi ;;
esac
`

// drillPair has the service on node1. Its methods act on the standby.
type drillPair struct{ *pair.Pair }

func newDrillPair(t *testing.T, moreResources, haext string) drillPair {
	t.Helper()
	oursOnly(t, "it has no drills")
	p := drillPair{pair.New(t, pair.Config{
		Roles: [2]string{"ours", "ours"}, Failback: "off", Deadtime: "5", Initdead: "10",
		Resources: "node1 IPaddr2::192.168.77.100/24/eth0 app" + moreResources + "\n",
		Files: map[string]string{
			"resource.d/app": untidyService,
			"haext.cf":       "group shop IPaddr2::192.168.77.100/24/eth0\nmonitor app interval=1\n" + haext,
		},
	})}
	p.Start(p.A, p.B)
	p.await("hb_mon -s", "OK: 2 of 2 nodes active, 1 of 1 group running")
	return p
}

func (p drillPair) await(command, want string) {
	p.T.Helper()
	var out string
	if err := testkit.Wait(3*time.Minute, command+" prints "+want, func() bool {
		time.Sleep(100 * time.Millisecond)
		out = p.B.Run("sh", "-c", command).Out
		return strings.Contains(out, want)
	}); err != nil {
		p.T.Fatalf("%v\n%s\n%s", err, out, p.B.Run("cat", "/run/drill.out").Out)
	}
}

func (p drillPair) expect(command string, code int, want string) {
	p.T.Helper()
	if r := p.B.RunFor(3*time.Minute, "sh", "-c", command); r.Code != code || !strings.Contains(r.Out, want) {
		p.T.Fatalf("%s: exit code %d, want %d and %q\n%s", command, r.Code, code, want, r.Out)
	}
}

func (p drillPair) startHangingDrill() {
	p.T.Helper()
	p.expect("touch /etc/ha.d/hangs; setsid hb_drill --standby >/run/drill.out 2>&1 </dev/null & echo $! >/run/drill.pid", 0, "")
	p.await("pgrep -cfx 'sleep 600'", "1")
}

const countDrillProcesses = "pgrep -cf '^(hb_drill-|sleep 600)'"

func TestStandbyDrillLeavesNothingButItsResult(t *testing.T) {
	t.Parallel()
	p := newDrillPair(t, "", "")
	if r := p.A.Run("hb_drill", "--standby"); r.Code != 1 || !strings.Contains(r.Out, "not run: shop runs on this node") {
		t.Errorf("on the active node: exit code %d\n%s", r.Code, r.Out)
	}
	p.expect("hb_drill --standby --back", 2, "--back is for a switchover")
	p.expect("hb_drill --standby", 0, "\npassed: shop starts and is healthy on node2")
	p.expect("test -e /etc/ha.d/haresources -a ! -e /etc/ha.d/written -a ! -e /var/lib/heartbeat/written -a ! -e /run/app.pid", 0, "")
	p.expect("ip addr | grep 192.168.77.100 || pgrep -fx 'sleep 4711'", 1, "")
	p.await("hb_mon -1", "shop passed on node2")

	p.expect("touch /etc/ha.d/broken; hb_drill --standby shop", 3, "app.conf is missing")
	p.Stop(p.B)
	p.Cut(p.B)
	p.Start(p.B)
	const warning = "the standby drill of shop on node2 failed"
	p.await("hb_mon -s", warning)
	p.Must(testkit.Wait(bootLimit, "the active node warns", func() bool { return strings.Contains(p.A.Run("hb_mon", "-s").Out, warning) }))
	p.expect("rm /etc/ha.d/broken; hb_drill --standby --forget", 0, "forgotten")
	p.await("hb_mon -s", "OK: ")

	p.expect("echo 'drill shop timeout=3' >>/etc/ha.d/haext.cf; touch /etc/ha.d/hangs; hb_drill --standby", 3, "within the drill's timeout of 3s")
	p.expect(countDrillProcesses, 1, "0")
}

func TestStandbyDrillGivesWay(t *testing.T) {
	t.Parallel()
	p := newDrillPair(t, "", "")
	p.startHangingDrill()
	p.expect("hb_drill --standby", 1, "another drill is running")
	p.Step("the daemon's status calls see the drill's process")
	p.await("cat /run/app.seen", "x\nx\nx\n")
	p.expect("hb_mon -s | grep CRITICAL", 1, "")
	p.expect("kill -KILL $(cat /run/drill.pid)", 0, "")
	p.await(countDrillProcesses, "0")

	p.Step("a failover does not need the drill's help")
	p.startHangingDrill()
	p.expect("kill -STOP $(cat /run/drill.pid) $(pgrep -P $(cat /run/drill.pid))", 0, "")
	p.Cut(p.A)
	p.await("test -e /run/app.pid && echo started", "started")
	p.expect(countDrillProcesses, 1, "0")
	p.expect("kill -CONT $(cat /run/drill.pid)", 0, "")
	p.await("cat /run/drill.out", "\naborted: ")
}

func TestStandbyDrillOnSchedule(t *testing.T) {
	t.Parallel()
	p := newDrillPair(t, " Delay::0", "drill all every=1h skip=Delay\n")
	p.await("hb_mon -1", "shop incomplete on node2")
	p.expect("hb_mon -1", 0, "skipped Delay::0")
	p.expect("hb_mon --metrics", 0, `result="incomplete"} 1`)
	p.expect("hb_drill --standby", 4, "SKIP  Delay::0: haext.cf excludes it")
}

func TestAutomaticDrillGivesWayToTheOperator(t *testing.T) {
	t.Parallel()
	p := newDrillPair(t, "", "drill all auto=yes\n")
	p.expect("touch /etc/ha.d/hangs", 0, "")
	p.await("pgrep -cfx 'sleep 600'", "1")
	p.expect("hb_mon -s", 0, "OK: ")
	p.expect("ps -o nice= -p $(pgrep -fx 'sleep 600')", 0, "10")
	p.expect("mv /etc/ha.d/hangs /etc/ha.d/broken; hb_drill --standby", 3, `"drill shop auto=yes skip=app"`)
	p.expect("hb_mon -s", 1, "app.conf is missing")
	p.expect("rm /etc/ha.d/broken; touch /etc/ha.d/repaired", 0, "")
	p.await("hb_mon -s", "OK: ")
}
