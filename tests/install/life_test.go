package install

import (
	"slices"
	"strings"
	"testing"
)

// TestLife takes a cluster from one server to two and back, with the verbs of hb alone, while clients commit.
func TestLife(t *testing.T) {
	needSystemd(t)
	l := newLife(t)
	l.step("one server", l.begin)
	l.step("a second node", func() {
		l.authorize("serv-a", "serv-b")
		l.hb("serv-a", "node add serv-b --replication=198.51.100.12")
		// An interruption can leave heartbeat running, but not enabled.
		l.sh("serv-b", "systemctl disable heartbeat; hb node add serv-b -y; systemctl is-enabled heartbeat")
	})
	l.step("a witness", func() {
		l.authorize("serv-b", "witness")
		l.hb("serv-b", "witness witness")
	})
	l.step("MariaDB", l.addMariaDB)
	l.growDisk()
	l.step("a replaced disk", l.replaceDisk, "postgresql")
	l.step("a split brain", l.discardChanges)
	l.step("new keys", l.rekey)
	l.step("bad edits", l.badEdits)
	l.step("an edit that fails", l.failingEdit)
	l.step("stop, start, restart and move", l.controlGroup, "mariadb")
	l.step("a typo in the file of a service", l.serviceTypo, "mariadb")
	l.step("an account with sudo, and no DNS", l.withSudo)
	l.step("rolling reboots", l.reboots, "postgresql", "mariadb")
	l.step("a dead node", func() {
		l.hb("serv-b", "move mariadb serv-a")
		noError(t, l.Event("serv-a is replaced"))
		l.Machine("serv-a").AwaitBoot(t)
	}, "mariadb", "postgresql") // PostgreSQL loses its standby, so its commits wait for deadtime.
	l.step("a replaced node", func() {
		l.want(l.hbExits(1, "serv-b", "stop mariadb"), "Nothing was changed", "--without=serv-a")
		l.authorize("serv-b", "serv-a")
		l.hb("serv-b", "node add serv-a")
	})
	l.step("another virtual IP", l.changeAddress, "mariadb")
	l.step("MariaDB leaves", func() { l.hb("serv-b", "remove mariadb --keep=serv-a") }, "mariadb")
	l.step("MariaDB returns", func() {
		l.want(l.exits(1, "serv-a", "hb add mariadb --disk=/dev/sdc -y"), "/dev/sdc on serv-b", "hb add --overwrite=/dev/sdc --disk=/dev/sdc mariadb")
		l.hb("serv-a", "add mariadb --disk=/dev/sdc --overwrite=/dev/sdc")
	}, "mariadb")
	l.step("the witness leaves", func() { l.hb("serv-a", "witness --remove") })
	l.step("older settings", l.tune)
	l.step("back to one server", l.end, "postgresql", "mariadb")
}

func (l *life) begin() {
	l.sh("serv-a", `cd /etc/postgresql/*/main
echo "listen_addresses = '*'" >conf.d/listen.conf
echo 'host all postgres 192.0.2.100/32 trust' >>pg_hba.conf
su - postgres -c "psql -c 'CREATE TABLE orders (id bigint); INSERT INTO orders VALUES (1)'"`)
	l.hb("serv-a", "init --node=serv-a=192.0.2.11 --replication=serv-a=198.51.100.11 --vip=192.0.2.10/24 --service=postgresql --disk=/dev/sdb --apply")
	l.startClient("postgresql", "psql -qAt -v ON_ERROR_STOP=1 'host=192.0.2.10 user=postgres connect_timeout=2'")
}

func (l *life) addMariaDB() {
	l.sh("serv-a", `printf '[mysqld]\nbind-address = 0.0.0.0\nskip-name-resolve\n' >/etc/mysql/mariadb.conf.d/90-listen.cnf
mariadb -e "CREATE DATABASE shop; CREATE TABLE shop.orders (id bigint); INSERT INTO shop.orders VALUES (1); GRANT ALL ON shop.* TO shop IDENTIFIED BY 'shop-secret'"`)
	// A failed copy starts MariaDB again, and the status reminds of the unfinished verb.
	l.sh("serv-a", `printf '#!/bin/sh\ncase "$*" in *--sparse*) exit 1 ;; esac\nexec /bin/cp "$@"\n' | install /dev/stdin /usr/local/bin/cp`)
	l.want(l.hbExits(1, "serv-a", "add mariadb --disk=/dev/sdc --vip=192.0.2.20/24"), "is not finished")
	l.want(l.exits(1, "serv-a", "rm /usr/local/bin/cp; hb status"), `"hb add mariadb" was interrupted`)
	l.hb("serv-a", "add mariadb --disk=/dev/sdc --vip=192.0.2.20/24")
	l.startClient("mariadb", "mariadb -BNn --skip-reconnect --connect-timeout=2 -h 192.0.2.20 -u shop -pshop-secret shop")
}

func (l *life) rekey() {
	const secrets = `grep -ohE '[0-9a-f]{32,}' /etc/ha.d/authkeys /etc/drbd.d/*.secret`
	old := strings.Fields(l.sh("serv-a", secrets))
	l.hb("serv-a", "rekey")
	inUse := l.sh("serv-b", "cat /etc/ha.d/authkeys; drbdsetup show all") + l.sh("witness", "cat /etc/ha.d/witness/*/authkeys")
	next := strings.Fields(l.sh("serv-a", secrets))
	l.want(inUse, next...)
	l.want(inUse, l.sh("serv-a", "hb_keygen --witness"))
	if len(next) != 3 || slices.ContainsFunc(old, func(s string) bool { return strings.Contains(inUse, s) }) {
		l.t.Errorf("the secrets were %q and are %q, and this is in use:\n%s", old, next, inUse)
	}
}

// sameFiles returns a function that checks that both nodes have their present files again.
func (l *life) sameFiles() func() {
	const files = "cd /etc/ha.d; cat ha.cf haresources haext.cf ../drbd.conf ../postgresql/*/main/conf.d/*"
	before := l.sh("serv-a", files) + l.sh("serv-b", files)
	return func() {
		l.t.Helper()
		if after := l.sh("serv-a", files) + l.sh("serv-b", files); after != before {
			l.t.Fatalf("the files were:\n%s\nand are:\n%s", before, after)
		}
	}
}

func (l *life) badEdits() {
	restored := l.sameFiles()
	l.sh("serv-a", "sed -i 's/ postgresql/ postgresq/' /etc/ha.d/haresources")
	l.want(l.exits(1, "serv-b", "hb apply -y"), "postgresq", "Nothing was changed")
	l.want(l.hbExits(1, "serv-b", "stop mariadb"), "haresources on serv-a has an edit")
	l.hb("serv-b", "undo")
	restored()

	l.sh("serv-a", "sed -i 's/resync-rate 33M/resync-rate 2M/' /etc/drbd.conf")
	l.sh("serv-b", `sed -i 's/resync-rate 33M/resync-rate 1M/' /etc/drbd.conf
sed -i '/^serv.* postgresql/s|$| 192.0.2.30/24|' /etc/ha.d/haresources
cd /etc/postgresql/*/main/conf.d; echo 'work_mem = 1TB' | tee -a listen.conf more.conf`)
	l.want(l.hbExits(1, "serv-a", "apply"), "changed differently", "resync-rate 1M", "resync-rate 2M")
	l.hb("serv-b", "apply --overwrite")
	l.want(l.sh("serv-a", "drbdsetup show r0; ip address; cat /etc/postgresql/*/main/conf.d/more.conf"), "1024k", "192.0.2.30/24", "1TB")
	l.hb("serv-a", "undo")
	l.exits(1, "serv-a", "{ drbdsetup show r0; ip address; } | grep -E 'resync-rate.*1024k|192.0.2.30/'")
	restored()
}

func (l *life) failingEdit() {
	restored := l.sameFiles()
	l.sh("serv-a", `printf '[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/false\n' >/etc/systemd/system/broken.service
sed -i '/^serv.* mariadb/s/ mariadb/ broken mariadb/' /etc/ha.d/haresources`)
	l.want(l.hbExits(1, "serv-a", "apply"), "broken", "The previous files are in effect again")
	restored()
}

func (l *life) controlGroup() {
	// The command runs on the standby as a second operator. Its failure must spare the active node.
	l.hb("serv-a", "move mariadb serv-a")
	l.want(l.hbExits(1, "serv-a", "rolling 'hb stop postgresql -y'"), "serv-b: hb stop: another hb command is running on serv-a", "not touched")
	l.sh("serv-b", `sh -c 'echo $$; exec hb stop mariadb -y' | { read pid; grep -qF '[2]'; kill -9 $pid; }`)
	l.want(l.sh("serv-a", "hb status -v | tr -s ' \n' ' '"), "WARNING", "was interrupted; it began on serv-b")
	l.sh("serv-b", "hb stop mariadb -y") // Its plan depends on the moment of the kill, so it is not recorded.
	l.exits(1, "serv-a", "hb status | grep began")
	l.exits(1, "serv-a", "pidof mariadbd || ssh serv-b pidof mariadbd")
	l.want(l.sh("serv-a", "hb status"), "stopped on purpose")
	l.hb("serv-a", "start mariadb")
	l.hb("serv-a", "move mariadb serv-a")
	pid := l.sh("serv-a", "pidof mariadbd")
	l.hb("serv-b", "restart mariadb")
	if l.sh("serv-a", "pidof mariadbd") == pid {
		l.t.Error("MariaDB was not restarted")
	}
	l.hb("serv-a", "move mariadb")
	l.sh("serv-b", "pidof mariadbd")
}

func (l *life) serviceTypo() {
	l.sh("serv-b", "echo no-such-option >>/etc/mysql/mariadb.conf.d/90-listen.cnf")
	l.want(l.exits(1, "serv-b", "hb apply -y"), "mariadb on serv-b refuses its files")
	l.sh("serv-b", "hb apply -y --force")
	l.want(l.hbExits(1, "serv-b", "restart mariadb"), "group mariadb has failed on serv-b", "hb undo")
	l.Machine("serv-a").Await(l.t, "failed for good", "journalctl", "-t", "heartbeat")
	l.sh("serv-b", "hb undo -y")
	l.hb("serv-b", "start mariadb")
}

func (l *life) withSudo() {
	const account = `useradd -m admin; echo 'admin ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/admin; cp -r /root/.ssh ~admin; chown -R admin ~admin
`
	l.sh("serv-b", account+"mv /root/.ssh /root/ssh")
	l.sh("serv-a", account+`cp /etc/hosts /root/hosts; grep -v serv-b /root/hosts >/etc/hosts
echo '# A comment of the admin.' >>/etc/ha.d/authkeys
rm /etc/systemd/system/mariadb.service.d/hb_init.conf
su - admin -c 'hb apply -y'
grep MountPoint /etc/systemd/system/mariadb.service.d/hb_init.conf
cp /root/hosts /etc/hosts`)
	l.sh("serv-b", "grep admin /etc/ha.d/authkeys; systemctl cat mariadb | grep MountPoint; mv /root/ssh /root/.ssh")
}

// changeAddress lets MariaDB bind its virtual IP, so that only a restart can make it answer on another one.
func (l *life) changeAddress() {
	const files = " /etc/ha.d/haresources /etc/mysql/mariadb.conf.d/90-listen.cnf"
	l.sh("serv-b", "sed -i s/0.0.0.0/192.0.2.20/"+files+"; hb apply -y; hb restart mariadb -y; sed -i s/192.0.2.20/192.0.2.21/"+files)
	l.hb("serv-b", "apply")
	l.sh("client", "echo 'SELECT 1;' | "+strings.Replace(l.clients["mariadb"], "192.0.2.20", "192.0.2.21", 1))
	l.hb("serv-b", "undo")
}

// tune gives back a protection that a cluster of an older release lacks.
func (l *life) tune() {
	l.sh("serv-a", "sed -i /^reset_clients/d /etc/ha.d/haext.cf; hb apply -y")
	l.hb("serv-b", "tune")
	l.sh("serv-a", "grep '^reset_clients always' /etc/ha.d/haext.cf")
}

func (l *life) reboots() {
	l.hbExits(3, "serv-a", "rolling --reboot 'touch /run/before-reboot; echo once >>/root/patched'")
	// The test must not enter a machine that shuts down: systemd's SIGSTOP would also stop nsenter, which then blocks the reboot.
	l.Machine("serv-b").Await(l.t, "rebooted", "ssh", "-o", "ConnectTimeout=2", "-o", "ServerAliveInterval=1", "serv-a", "[ -e /run/before-reboot ] || echo rebooted")
	l.sh("serv-b", "hb status --wait")
	for _, m := range l.Nodes() {
		if out := l.sh(m.Name(), "[ ! -e /run/before-reboot ]; cat /root/patched"); out != "once\n" {
			l.t.Errorf("the command must run once on %s:\n%s", m.Name(), out)
		}
	}
}

// end leaves the data on the replaced node, which proves its copies, and boots that node alone.
func (l *life) end() {
	l.hb("serv-a", "move postgresql serv-a")
	l.hb("serv-a", "remove --all")
	noError(l.t, l.Event("serv-b loses power and serv-a loses power"))
	noError(l.t, l.Machine("serv-a").PowerOn())
	l.Machine("serv-a").AwaitBoot(l.t)
	l.exits(3, "serv-a", "systemctl is-active heartbeat")
}
