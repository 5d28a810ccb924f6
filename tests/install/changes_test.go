package install

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/testkit"
)

// TestChanges changes a cluster with PostgreSQL and a witness while a node fails, is away, or is in maintenance mode.
func TestChanges(t *testing.T) {
	if os.Getenv("INSTALL_CHANGES") == "" {
		t.Skip("make changes runs it")
	}
	needSystemd(t)
	c := changes{newLife(t)}
	c.begin()
	c.authorize("serv-a", "serv-b")
	c.hb("serv-a", "node add serv-b --replication=198.51.100.12")
	c.authorize("serv-a", "witness")
	c.hb("serv-a", "witness witness")
	c.addMariaDB()
	c.sh("serv-a", `echo "listen_addresses = 'localhost,192.0.2.10'" >$(ls `+listenFile+`); hb apply -y; hb restart postgresql -y`)
	for i, step := range []func(){c.badAccessRule, c.inMaintenance, c.undoAfterAbsence, c.addressWithPowerCut, c.removalWithPowerCut} {
		start := time.Now()
		step()
		for service := range c.clients {
			t.Logf("step %d, %.0f s: %s has all %d rows", i+1, time.Since(start).Seconds(), service, c.checkRows(service, c.awaitCommit(service)))
		}
	}
}

type changes struct{ *life }

const (
	listenFile  = "/etc/postgresql/*/main/conf.d/listen.conf"
	accessFile  = "$(ls /etc/postgresql/*/main/pg_hba.conf)"
	editAddress = `sed -i 's/192.0.2.10\b/192.0.2.16/' /etc/ha.d/haresources ` + listenFile + "\n"
)

func (c changes) badAccessRule() {
	c.want(c.exits(1, "serv-a", "echo 'host shop shop 192.0.2.77 scram-sha-256' >>"+accessFile+"; hb apply -y"), "pg_hba.conf", "Nothing was changed")
	c.sh("serv-a", "hb undo -y; ! grep 192.0.2.77 "+accessFile)
	c.want(c.exits(1, "serv-a", `install -d -o postgres /srv/sockets; echo "unix_socket_directories = '/run/postgresql,/srv/sockets'" >>$(ls `+listenFile+"); hb apply -y"),
		"a failover to serv-b would not work", "/srv/sockets")
	c.sh("serv-b", "! grep /srv/sockets "+listenFile+" && gpasswd -d postgres ssl-cert")
	c.awaitSuccess("serv-a", "hb_mon -s | grep 'its user cannot read'")
	c.sh("serv-b", "gpasswd -a postgres ssl-cert; hb status --wait")
}

func (c changes) inMaintenance() {
	c.want(c.exits(1, "serv-a", "hb maint on\n"+editAddress+"hb apply -y"), "hb maint off", "Nothing was changed")
	c.sh("serv-a", "hb undo -y; hb maint off; ! { ip address; cat "+listenFile+"; } | grep 192.0.2.16")
}

func (c changes) undoAfterAbsence() {
	c.hb("serv-a", "stop mariadb")
	noError(c.t, c.Event("serv-b loses power"))
	c.awaitCommit("postgresql")
	c.Machine("serv-a").Await(c.t, "dead", "sh", "-c", "cl_status nodestatus serv-b; true")
	start := time.Now()
	c.Run(time.Minute, "serv-a", "hb", "stop", "postgresql", "-n")
	c.t.Logf("hb has given up on the dead node after %.0f s", time.Since(start).Seconds())
	c.hb("serv-a", "start mariadb --without=serv-b")
	c.powerOn("serv-b")
	c.sh("serv-a", "echo 'host shop shop 192.0.2.77/32 trust' >>"+accessFile+"; hb apply -y; hb undo -y")
	for _, node := range []string{"serv-a", "serv-b"} {
		c.sh(node, "hb status --wait; ! grep -e ^stopped -e 192.0.2.77 /etc/ha.d/haext.cf "+accessFile)
	}
}

// addressWithPowerCut lets PostgreSQL fail over with the new listen_addresses and the old virtual IP.
func (c changes) addressWithPowerCut() {
	c.sh("serv-a", editAddress)
	c.cutPowerAt("apply", "Write haresources", "serv-a")
	query := "echo 'SELECT 1;' | " + strings.Replace(c.clients["postgresql"], "192.0.2.10", "192.0.2.16", 1)
	c.awaitSuccess("client", query)
	c.awaitSuccess("serv-b", "[ $(systemctl is-active hb-resume) = inactive ]")
	c.powerOn("serv-a")
	c.awaitSuccess("serv-b", "hb apply -y")
	c.sh("client", query)
	c.sh("serv-b", "hb undo -y; hb status --wait; hb move postgresql serv-a -y; hb move mariadb serv-a -y")
}

// removalWithPowerCut begins while the disarmed hb-resume.service of an earlier verb is still waiting.
func (c changes) removalWithPowerCut() {
	c.sh("serv-a", `unit=/etc/systemd/system/hb-resume.service; printf '[Service]\nExecStart=/bin/sleep 900\n' >$unit
		systemctl daemon-reload; systemctl restart hb-resume; rm $unit; systemctl daemon-reload`)
	c.cutPowerAt("remove mariadb", "Write drbd.conf", "serv-b")
	c.awaitSuccess("serv-a", "systemctl is-active standalone-mariadb")
}

// cutPowerAt runs a verb on serv-a, and holds it while a node loses power at the beginning of a step.
func (c changes) cutPowerAt(verb, step, node string) {
	c.t.Helper()
	script := fmt.Sprintf(`hb %s -y 2>&1 | while read -r line; do echo "$line"; case $line in [[-]*"%s"*) `+
		`[ -e /run/held ] || { pkill -STOP -f "^[^ ]*hb %[1]s"; touch /run/held; } ;; esac; done`, verb, step)
	c.sh("serv-a", "rm -f /run/held; echo '"+script+"' >/run/verb; systemd-run sh /run/verb")
	c.awaitSuccess("serv-a", "test -e /run/held")
	noError(c.t, c.Event(node+" loses power"))
	if node != "serv-a" {
		c.sh("serv-a", "pkill -CONT -f '^[^ ]*hb "+verb+"'")
	}
}

func (c changes) powerOn(node string) {
	c.t.Helper()
	noError(c.t, c.Event(node+" is powered on"))
	c.Machine(node).AwaitBoot(c.t)
	c.awaitSuccess(node, "[ $(drbdadm dstate all | sort -u) = UpToDate/UpToDate ] && [ $(cl_status nodestatus "+node+") = active ]")
}

func (c changes) awaitSuccess(machine, script string) {
	c.t.Helper()
	var out string
	err := testkit.Wait(4*time.Minute, script, func() bool {
		var code int
		if out, code = c.Run(3*time.Minute, machine, "sh", "-ec", script); code != 0 {
			time.Sleep(500 * time.Millisecond)
		}
		return code == 0
	})
	if err != nil {
		c.t.Fatalf("%s: %v\n%s", machine, err, out)
	}
}
