package install

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/internal/machines"
)

const (
	initNodes = "hb_init --node=serv-a=192.0.2.11 --node=serv-b=192.0.2.12 --vip=192.0.2.10/24 --apply -y"
	initPair  = initNodes + " --replication=serv-a=198.51.100.11 --replication=serv-b=198.51.100.12 --service=postgresql --drbd=/dev/sdb" +
		" --fence=serv-b=fence_ipmilan:ip=203.0.113.12,username=admin,password=bmc-secret" +
		" --fence=serv-a=fence_ipmilan:ip=203.0.113.11,username=admin,password="
	initCommand = initPair + "bmc-secret"
)

// expect runs a script on a machine, and ends the test unless it has that exit code and its output matches.
func (f *fresh) expect(name, script string, code int, pattern string) string {
	f.t.Helper()
	out, got := f.Run(8*time.Minute, name, "bash", "-c", "cd /; "+script)
	f.t.Logf("%s# %s\n%s", name, script, out)
	if got != code || !regexp.MustCompile("(?s)"+pattern).MatchString(out) {
		f.t.Fatalf("exit code %d, want %d and %s", got, code, pattern)
	}
	return out
}

// allowSSH lets serv-a log in to serv-b.
func (f *fresh) allowSSH() {
	f.t.Helper()
	f.expect("client", `ssh serv-a 'ssh-keygen -q -t ed25519 -N "" -f .ssh/id_ed25519; ssh-keyscan serv-b >.ssh/known_hosts 2>/dev/null; cat .ssh/id_ed25519.pub' |
		ssh serv-b 'cat >>.ssh/authorized_keys'`, 0, "")
}

// interruptAt starts hb_init in the background, and returns when it has begun the step. Its PID is in /root/init.pid.
func (f *fresh) interruptAt(step, then string) {
	f.t.Helper()
	f.expect("serv-a", fmt.Sprintf(`: >/root/init.log; %s --overwrite=/dev/sdb </dev/null >/root/init.log 2>&1 & echo $! >/root/init.pid
		until grep -q '^\[.*\] %s' /root/init.log; do kill -0 $! || { cat /root/init.log; exit 1; }; sleep 0.05; done; %s`, initCommand, step, then), 0, "")
}

func (f *fresh) powerCycle(name string) {
	f.t.Helper()
	noError(f.t, f.Event(name+" loses power and "+name+" is powered on"))
	f.Machine(name).AwaitBoot(f.t)
}

// TestRecipeInit gives hb_init bad input and then interrupts it in every step. The database must come through.
func TestRecipeInit(t *testing.T) {
	needRecipes(t)
	needSystemd(t)
	f := newFresh(t, freshImage(t, "postgresql", machines.FenceAgents(), "ipmitool", "acl", "attr"))
	defer f.Report("init")
	const sql = `su postgres -c 'psql -Atc "%s"'`
	f.expect("serv-a", fmt.Sprintf(sql, "create table t as select 1 n")+`; cd /var/lib/postgresql; pg_conftool set work_mem 7MB; pg_conftool set listen_addresses '*'
		truncate -s 600M sparse; echo x >file; ln file link; setfacl -m u:nobody:r file; setfattr -n user.tag -v kept file`, 0, "")
	refuseBadInput(f)

	const kill = "sleep 0.1; kill -9 $!"
	for _, step := range []string{"Ask each fence", "Erase", "Create the DRBD", "Connect", "Create an ext4"} {
		f.interruptAt(step, kill)
	}
	const secrets = "cat /etc/ha.d/authkeys /etc/drbd.conf | cksum"
	first := f.expect("serv-a", secrets, 0, "")
	f.powerCycle("serv-a")
	// Neither heartbeat nor the lack of it has kept the database from starting, and this row must not be lost.
	f.expect("serv-a", "! systemctl -q is-active heartbeat && "+fmt.Sprintf(sql, "insert into t values (2)"), 0, "INSERT")
	f.interruptAt("Disable postgresql", kill)
	f.interruptAt("Copy and verify", "kill -STOP $!")
	noError(f.t, f.Event("serv-b loses power"))
	f.expect("serv-a", "pid=$(cat /root/init.pid); kill -CONT $pid; timeout 300 tail --pid=$pid -f /dev/null; cat /root/init.log", 0, "failed: serv-b.*postgresql is STOPPED on serv-a.*original data .* is intact")
	f.powerCycle("serv-b")
	f.interruptAt("Leave the present", kill)
	f.powerCycle("serv-a")
	f.interruptAt("Enable and start", kill)
	f.interruptAt("Wait until", kill)
	f.expect("serv-a", initCommand, 0, "Everything is in order.*original is still in /var/lib/postgresql on serv-a")
	f.expect("serv-a", secrets, 0, first)

	f.expect("serv-a", fmt.Sprintf(sql, "insert into t values (3)")+"; drbdadm dump 2>&1 >/dev/null; drbdsetup show r0 | grep -q resource-and-stonith", 0, "^INSERT 0 1\n$")
	f.expect("serv-a", initCommand+" --overwrite=/dev/sdb", 0, "nothing was changed")
	f.expect("serv-a", initPair+"other", 1, "already set up")
	f.expect("serv-b", "systemctl start postgresql postgresql@$(ls /usr/lib/postgresql)-main; su postgres -c 'pg_ctlcluster $(ls /usr/lib/postgresql) main start'; pg_isready", 2, "")
	f.expect("serv-b", "hb_drill -y", 0, "")
	f.expect("serv-b", fmt.Sprintf(sql, "select sum(n), current_setting(\\$\\$work_mem\\$\\$) from t"), 0, `^6\|7MB\n$`)
	f.expect("serv-b", "cd /var/lib/postgresql; stat -c '%h %b' link sparse; getfacl -c link; getfattr -d link", 0, `^2 \d+\n1 0\n.*user:nobody:r--.*user.tag="kept"`)
	f.expect("serv-a", "ls /var/lib/postgresql /var/lib/postgresql/*/main; hb_check --peer all", 0, "STALE-COPY.*PG_VERSION")

	// Even without its record, and with permission to overwrite, hb_init spares a mirror that has been in service.
	f.expect("serv-a", "systemctl stop heartbeat; ssh serv-b systemctl stop heartbeat; rm /etc/ha.d/hb_init.state", 0, "")
	f.expect("serv-a", initCommand+" --overwrite=/dev/sdb", 1, "never erases such a disk")
}

// refuseBadInput leaves a file system on the disk of serv-b.
func refuseBadInput(f *fresh) {
	f.t.Helper()
	const unchanged = ".*No file was written"
	f.expect("serv-a", initCommand, 1, "cannot log in to serv-b"+unchanged)
	f.allowSSH()
	f.expect("serv-b", "mkdir -p /mnt; mkfs.ext4 -q /dev/sdb; mount /dev/sdb /mnt; echo precious >/mnt/file; sed -i '/^postgres:/s/:x:/:x:9/' /etc/passwd", 0, "")
	noError(f.t, f.Event("the replication cable of serv-b is pulled"))
	f.expect("serv-a", "exec 3>/var/lib/postgresql/file; "+initCommand+" --overwrite=/dev/sdb --service=nosuch --gateway=192.0.2.2", 1,
		"no usable unit for nosuch.*gateway 192.0.2.2 does not answer.*198.51.100.12:7788 cannot be reached.*serv-b: /dev/sdb is in use: mounted on /mnt"+
			".*would not stop.*the user postgres has the ID 9"+unchanged)
	noError(f.t, f.Event("the replication cable of serv-b is plugged in"))
	f.expect("serv-b", "umount /mnt; sed -i '/^postgres:/s/:x:9/:x:/' /etc/passwd", 0, "")
	f.expect("serv-b", "mountpoint /var && fallocate -l $(($(stat -f -c '%a * %S' /var) - 500000)) /var/filler", 0, "")
	f.expect("serv-a", initCommand, 1, "serv-b: the file system of /var/lib/postgresql is full"+unchanged)
	f.expect("serv-b", "rm /var/filler", 0, "")
	link := machines.ForRelease("/var/lib/postgresql/17/main/pg_tblspc/1")
	f.expect("serv-a", "ln -s /opt "+link+"; "+initCommand+" -n", 0, "Copy /var/lib/postgresql, /opt of serv-a")
	f.expect("serv-a", initCommand+" --drbd=/dev/sdb:/var/lib/postgresql; code=$?; rm "+link+"; exit $code", 1, "a tablespace, which leads to /opt"+unchanged)
	f.expect("serv-a", initCommand, 1, "STOP postgresql.*DATA LOSS: /dev/sdb on serv-b .* ext4.*add --overwrite=/dev/sdb"+unchanged)
	f.expect("serv-a", "test ! -e /etc/ha.d/ha.cf && systemctl is-enabled heartbeat postgresql", 0, "")
	out := f.expect("serv-a", initPair+"wr0ng --overwrite=/dev/sdb", 1, "serv-b: .*fence_ipmilan.*usual causes.*The disks and the service are unchanged")
	if regexp.MustCompile("wr0ng|bmc-secret").MatchString(out) {
		f.t.Error("a password is shown")
	}
	f.expect("serv-b", "debugfs -R 'cat file' /dev/sdb; pg_isready", 0, "precious")
}

// TestRecipeInitManagementLink uses a wrong BMC password, which stops hb_init after it has written the files.
func TestRecipeInitManagementLink(t *testing.T) {
	needRecipes(t)
	needSystemd(t)
	f := newFresh(t, freshImage(t, "postgresql", machines.FenceAgents(), "ipmitool"))
	f.allowSSH()
	const firewall = "ip rule add table local pref 2; ip rule del pref 0; ip rule add iif eth2 ipproto 17 dport 694 blackhole pref 1"
	for i, c := range []struct{ node, change, note, links string }{
		{"serv-a", firewall, "serv-b gets no answer from UDP port 694 of 203.0.113.21", "2"},
		{"serv-a", "ip rule del pref 1", "also use the management network on eth2", "3"},
		{"serv-b", "ip link set eth2 down; ip link set eth2 name bmc0 up", "serv-b has no eth2", "2"},
	} {
		f.expect(c.node, c.change, 0, "")
		f.expect("serv-a", fmt.Sprint(initPair, "wrong", i), 1, c.note+".*The configuration is written")
		f.expect("serv-a", "grep -c ^bcast /etc/ha.d/ha.cf", 0, c.links)
	}
}

// TestRecipeInitWithoutMirror sets up a virtual IP, a web server and a witness, first behind a firewall that drops the heartbeats of serv-a.
func TestRecipeInitWithoutMirror(t *testing.T) {
	needRecipes(t)
	needSystemd(t)
	f := newFresh(t, freshImage(t, "nginx"))
	defer f.Report("init-without-mirror")
	f.allowSSH()
	const command = initNodes + ` --service=nginx --witness=192.0.2.100 --set="no_quorum freeze" --set="ucast eth0 192.0.2.11" --set="ucast eth0 192.0.2.12"`
	f.expect("serv-a", "mv /dev/watchdog /dev/hidden; "+command, 1, "serv-a: /dev/watchdog is missing")
	f.expect("serv-a", "mv /dev/hidden /dev/watchdog", 0, "")
	refusal := f.expect("serv-a", command, 1, "the witness 192.0.2.100 does not answer")
	f.expect("client", regexp.MustCompile(`(?s)install -d.*heartbeat-witness`).FindString(refusal), 0, "")
	f.expect("serv-b", "ip rule add table local pref 2 && ip rule del pref 0 && ip rule add iif eth0 ipproto 17 dport 694 blackhole pref 1", 0, "")
	f.expect("serv-a", command, 1, "heartbeats do not pass")
	for _, name := range []string{"serv-a", "serv-b"} {
		f.expect(name, "systemctl stop heartbeat; ! systemctl is-enabled heartbeat && ! journalctl -u heartbeat | grep 'Acquiring resource group'", 0, "")
	}
	f.expect("serv-b", "ip rule del pref 1", 0, "")
	f.expect("serv-a", "hb_init --apply -y", 0, "0 failures.*cluster is running")
	f.expect("serv-b", "hb_drill -y --tcp 80", 0, "")
	f.expect("client", `for _ in {1..100}; do for n in serv-a serv-b; do ssh $n journalctl -t heartbeat-alert; done | grep 'moved: ' && exit; sleep 0.2; done; exit 1`, 0, "")
}

// TestRecipeInitWithMirroredHome runs the verbs from a directory on the mirror, on nodes with different interface names.
func TestRecipeInitWithMirroredHome(t *testing.T) {
	needRecipes(t)
	needSystemd(t)
	f := newFresh(t, freshImage(t, "nginx", "sudo"))
	f.allowSSH()
	const options = " --replication=serv-a=198.51.100.11 --replication=serv-b=198.51.100.12 --service=nginx --drbd=/dev/sdb:/home"
	for _, name := range []string{"serv-a", "serv-b"} {
		f.expect(name, `set -e; useradd -m -u 2000 -p '*' ops; echo 'ops ALL=NOPASSWD: ALL' >/etc/sudoers.d/ops
			install -d -o ops /home/ops/.ssh; install -o ops /root/.ssh/authorized_keys /home/ops/.ssh/`, 0, "")
	}
	f.expect("serv-b", "ip link set eth1 down; ip link set eth1 name enp3s0 up; ip addr replace 198.51.100.12/24 brd + dev enp3s0", 0, "")
	f.expect("serv-a", strings.Replace(initNodes, "=serv-b", "=ops@serv-b", 1)+options, 1, "key in /home/ops/.ssh/authorized_keys.*No file was written")
	f.expect("serv-a", "cd /home/ops; "+initNodes+options, 0, "cluster is running")
	f.expect("serv-b", "grep ^bcast /etc/ha.d/ha.cf", 0, "eth0.*enp3s0")

	// The switchover kills the subshell, and takes the output file away.
	const fromHome = "(cd /home/ops; hb %s -y >out 2>&1; :); while ! flock -n /run/hb/lock true; do sleep 0.2; done; "
	f.expect("serv-a", fmt.Sprintf(fromHome, "move nginx serv-b")+"cat /var/log/hb.log; hb status", 0, "Done. OK")
	f.expect("serv-b", fmt.Sprintf(fromHome, "remove --all")+"cat /var/log/hb.log; systemctl is-active nginx && ls /home/ops/out", 0, "")
}
