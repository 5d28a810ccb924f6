package install

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/tests/internal/machines"
)

// meter is a service of before systemd: systemd makes a unit of it that stays active when its
// daemon has died.
const meter = `#!/bin/sh
### BEGIN INIT INFO
# Provides:          meter
# Required-Start:    $remote_fs
# Required-Stop:     $remote_fs
# Default-Start:     2 3 4 5
# Default-Stop:      0 1 6
### END INIT INFO
. /lib/lsb/init-functions
case $1 in
start) start-stop-daemon --start --quiet --background --make-pidfile --pidfile /run/meter.pid --exec /bin/sleep -- 4711 ;;
stop) start-stop-daemon --stop --quiet --oknodo --pidfile /run/meter.pid --retry 5 ;;
status) status_of_proc -p /run/meter.pid /bin/sleep meter ;;
esac
`

// TestServices: services of the distribution are resources of a machine that systemd boots, with
// their init scripts, templates, aliases and sandboxes. They start, one is killed and started again, they
// stop, and at power-off they do so in the order of haresources: line by line, each from its end.
func TestServices(t *testing.T) {
	needSystemd(t)
	s := machines.NewImage(t, "apache2", "nginx", "postgresql", "redis-server", "openvpn")
	s.Install(pack(t, "heartbeatd", "deb"))
	for file, text := range map[string]string{
		"/etc/ha.d/ha.cf": "logfile /var/log/ha-log\nkeepalive 200ms\ndeadtime 2\ninitdead 3\nbcast eth0\nnode serv-a serv-b\nauto_failback on\n",
		"/etc/ha.d/haresources": "serv-a 192.168.77.100/24/eth0 Filesystem::/dev/sda1::/run/data::ext4 apache2 postgresql@15-main postgresql@15-second redis-server openvpn::office\n" +
			"serv-a nginx meter exports\n",
		"/etc/ha.d/authkeys": articleAuthkeys, "/etc/default/heartbeat": "HA_EMERGENCY=log\n",
		"/etc/nginx/sites-available/default": "server { listen 8080; root /var/www/html; }\n",
		"/etc/openvpn/office.conf": "dev null\nproto udp\nport 11194\nsecret static.key\ncipher AES-256-CBC\n" +
			"ignore-unknown-option allow-deprecated-insecure-static-crypto\nallow-deprecated-insecure-static-crypto\n",
		// The sandbox of redis-server lets it write only to its own directories.
		"/etc/systemd/system/redis-server.service.d/data.conf": "[Service]\nReadWritePaths=-/run/data\n",
		// Built like nfs-server: no process of its own, and a part that has nothing to do without keys.
		"/etc/systemd/system/exports.service": "[Unit]\nWants=keys.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n",
		"/etc/systemd/system/keys.service":    "[Unit]\nPartOf=exports.service\nConditionPathExists=/etc/krb5.keytab\n[Service]\nExecStart=/bin/sleep infinity\n",
		// As OCF agents and administrators say what resources stand on.
		"/etc/systemd/system/storage.service":                           "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n",
		"/lib/systemd/system/resource-agents-deps.target":               "[Unit]\nDescription=resource-agents dependencies\n",
		"/etc/systemd/system/resource-agents-deps.target.d/99-LVM.conf": "[Unit]\nAfter=storage.service\n",
		// Every service notes its end. The first that has to end needs the longest for it: if all
		// were stopped at once, it would be the last.
		"/etc/systemd/system/service.d/order.conf":               "[Service]\nExecStopPost=-+/bin/sh -c 'echo %n >>/var/log/stops'\n",
		"/etc/systemd/system/openvpn@office.service.d/slow.conf": "[Service]\nExecStop=/bin/sleep 5\n",
	} {
		s.Write(file, text, 0o600)
	}
	s.Write("/etc/init.d/meter", meter, 0o755)
	for _, unit := range []string{"apache2", "nginx", "postgresql", "redis-server", "openvpn", "heartbeat"} {
		s.Run("systemctl", "disable", unit) // Heartbeat must not start the groups before their disk and databases exist.
	}
	version := s.Run("sh", "-c", "ls /usr/lib/postgresql")
	s.Write("/etc/ha.d/haresources", strings.ReplaceAll(s.Read("/etc/ha.d/haresources"), "@15-", "@"+version+"-"), 0o644)
	main, second := "postgresql@"+version+"-main", "postgresql@"+version+"-second"
	b := bootAlone(t, s)
	units := []string{"apache2", main, second, "redis-server", "openvpn@office", "nginx", "meter", "exports"}
	all := func(state string) { // each of them is in it
		t.Helper()
		b.Await(t, fmt.Sprintf("%d %s", len(units), state), append([]string{"sh", "-c", `systemctl is-active "$@" | sort | uniq -c`, "sh"}, units...)...)
	}

	b.AwaitBoot(t)
	b.Must(t, "sh", "-ec", `
openvpn --genkey secret /etc/openvpn/static.key
[ -e /etc/postgresql/$1/main ] || pg_createcluster $1 main
pg_createcluster $1 second
mkfs.ext4 -q /dev/sda1
mkdir -p /run/data
mount /dev/sda1 /run/data
install -d -o redis /run/data/redis
umount /run/data
sed -i 's,^dir .*,dir /run/data/redis,' /etc/redis/redis.conf
systemctl enable heartbeat`, "sh", version)
	// checkFinds compares the warnings and failures about resources. Only Redis has its data on the group's file system.
	checkFinds := func(more ...string) {
		t.Helper()
		want := append(more, main+" keeps data in /var/lib/postgresql/", second+" keeps data in /var/lib/postgresql/",
			"redis-server on serv-a loses acknowledged writes")
		out, _ := b.Try("hb_check")
		found := regexp.MustCompile(`(?m)^(WARN|FAIL) +(haresources:|boot).*`).FindAllString(out, -1)
		if len(found) != len(want) || slices.ContainsFunc(want, func(w string) bool { return !strings.Contains(strings.Join(found, "\n"), w) }) {
			t.Errorf("hb_check should report exactly %q:\n%s", want, out)
		}
	}
	checkFinds()
	b.Must(t, "sh", "-c", "systemctl disable heartbeat && echo old >/run/data/dump.rdb && systemctl start heartbeat")
	all("active")
	checkFinds("heartbeat does not start at boot", "the mount on /run/data hides files")
	b.Must(t, "systemctl", "enable", "heartbeat")
	b.Must(t, "redis-cli", "set", "key", "value")
	if out := b.Must(t, "redis-cli", "save"); out != "OK" || !strings.Contains(b.Must(t, "ls", "/run/data/redis"), "dump.rdb") {
		t.Errorf("redis cannot save on the file system of its group: %s", out)
	}

	const manager = "/usr/share/heartbeat/ResourceManager"
	status := func(word string, want bool) {
		t.Helper()
		if out, err := b.Try(manager, "status", word); (err == nil) != want {
			t.Errorf("status of %s: %v %s, want running %v", word, err, out, want)
		}
	}
	for _, word := range []string{"apache2", main, second, "redis-server", "redis", "openvpn::office", "nginx", "meter", "exports"} {
		status(word, true)
	}
	b.Must(t, "systemctl", "kill", "-s", "KILL", second)
	b.Await(t, "failed", "systemctl", "is-active", second)
	status(second, false)
	status(main, true)
	b.Must(t, manager, "takegroup", "192.168.77.100/24/eth0")
	all("active")
	b.Must(t, "sh", "-c", "kill -KILL $(cat /run/meter.pid)")
	b.Await(t, "exited", "systemctl", "show", "-p", "SubState", "meter")
	status("meter", false)
	b.Must(t, manager, "takegroup", "nginx")
	status("meter", true)

	b.Must(t, "systemctl", "stop", "heartbeat")
	all("inactive")
	if out, _ := b.Try("sh", "-c", "ls -d /run/systemd/system/*.d"); strings.Contains(out, "apache2") || strings.Contains(out, "openvpn") {
		t.Errorf("systemd still waits with the units: %s", out)
	}
	b.Must(t, "systemctl", "mask", "nginx")
	if out, err := b.Try(manager, "takegroup", "nginx"); err == nil || !strings.Contains(readLog(t, b, "ha-log")+out, "nginx.service is masked") {
		t.Errorf("a masked service was started: %v %s", err, out)
	}
	b.Must(t, "systemctl", "unmask", "nginx")

	// A stop that comes while services are being started waits for them, so they must not wait for it.
	b.Must(t, "sh", "-c", `mkdir -p $1 && printf '[Service]\nExecStartPre=/bin/sleep 3\n' >$1/slow.conf && systemctl daemon-reload`,
		"sh", "/etc/systemd/system/apache2.service.d")
	b.Must(t, "systemctl", "start", "heartbeat")
	b.Await(t, "activating", "systemctl", "is-active", "apache2")
	b.Must(t, "systemctl", "stop", "heartbeat")
	all("inactive")

	b.Must(t, "systemctl", "start", "heartbeat")
	all("active")
	b.Must(t, "systemctl", "start", "storage")
	b.Must(t, "rm", "/var/log/stops")
	shutDown(t, b)
	var stops []string
	for unit := range strings.FieldsSeq(readLog(t, b, "stops")) {
		if unit = strings.TrimSuffix(unit, ".service"); unit == "heartbeat" || unit == "storage" || slices.Contains(units, unit) {
			stops = append(stops, unit)
		}
	}
	if want := []string{"openvpn@office", "redis-server", second, main, "apache2", "exports", "meter", "nginx", "heartbeat", "storage"}; !slices.Equal(stops, want) {
		t.Errorf("at power-off the services ended in the order %q, want %q\n%s", stops, want, readLog(t, b, "ha-log"))
	}
}

// TestMonitoredServices: with "monitor all", the failures of Debian's PostgreSQL behind its umbrella unit, of a target's
// service and of real OCF agents are noticed and repaired. A start that leaves nothing running has failed.
func TestMonitoredServices(t *testing.T) {
	needSystemd(t)
	s := machines.NewImage(t, "postgresql", "apache2", "curl")
	// Only the agents themselves: their package depends on much that they do not need here.
	if out, err := exec.Command("cp", "-a", "/usr/lib/ocf", s.Path("/usr/lib")).CombinedOutput(); err != nil {
		t.Fatalf("cannot copy the agents of resource-agents: %v: %s", err, out)
	}
	s.Install(pack(t, "heartbeatd", "deb"))
	for file, text := range map[string]string{
		"/etc/ha.d/ha.cf": "logfile /var/log/ha-log\nkeepalive 200ms\ndeadtime 2\ninitdead 3\nbcast eth0\nnode serv-a serv-b\nauto_failback on\n",
		"/etc/ha.d/haresources": "serv-a postgresql\nserv-a shop.target\n" +
			"serv-a OCF::anything::app::binfile=/bin/sleep::cmdline_options=4711::pidfile=/run/app.pid::workdir=/\n" +
			"serv-a OCF::apache::web::configfile=/etc/apache2/apache2.conf::statusurl=http://127.0.0.1/::testregex=welcome\n",
		"/etc/ha.d/haext.cf": "monitor all interval=1s fall=1 grace=20s restarts=9\n",
		"/etc/ha.d/authkeys": articleAuthkeys, "/etc/default/heartbeat": "HA_EMERGENCY=log\n",
		"/etc/systemd/system/shop.target":     "[Unit]\nWants=cart.service\n",
		"/etc/systemd/system/cart.service":    "[Unit]\nPartOf=shop.target\n[Service]\nExecStart=/bin/sleep infinity\n",
		"/etc/systemd/system/skipped.service": "[Unit]\nConditionPathExists=/nothing\n[Service]\nExecStart=/bin/sleep infinity\n",
	} {
		s.Write(file, text, 0o600)
	}
	s.Write("/var/www/html/index.html", "welcome\n", 0o644)
	s.Run("systemctl", "disable", "postgresql", "apache2", "heartbeat")
	version := s.Run("sh", "-c", "ls /usr/lib/postgresql")
	b := bootAlone(t, s)
	b.AwaitBoot(t)
	b.Must(t, "sh", "-ec", "[ -e /etc/postgresql/$1/main ] || pg_createcluster $1 main; systemctl daemon-reload", "sh", version)
	b.Must(t, "systemctl", "start", "heartbeat")
	defer func() {
		if t.Failed() {
			t.Logf("ha-log:\n%s", readLog(t, b, "ha-log"))
		}
	}()
	allGood := func() {
		t.Helper()
		b.Await(t, "[4]", "sh", "-c", `echo "[$(hb_mon -j | grep -o '"state": *"good"' | wc -l)]"`)
	}
	allGood()

	for _, c := range []struct{ fault, logged, repair, works, prints string }{
		{"kill -9 $(head -1 /var/lib/postgresql/*/main/postmaster.pid)", "but postgresql@" + version + "-main.service is", ":", "pg_isready", "accepting"},
		{"systemctl kill -s KILL cart", "but cart.service is failed", ":", "systemctl is-active cart | sed 's/^/is /'", "is active"},
		{"kill -9 $(cat /run/app.pid)", "OCF exit code 1", ":", "cat /proc/$(cat /run/app.pid)/comm", "sleep"},
		{"echo broken >/var/www/html/index.html; chmod 0 /var/www/html", "Failed to access httpd status page",
			"echo welcome >/var/www/html/index.html; chmod 755 /var/www/html", "curl -s http://127.0.0.1/", "welcome"},
	} {
		b.Must(t, "sh", "-c", c.fault)
		b.Await(t, c.logged, "grep", "has failed: ", "/var/log/ha-log")
		b.Must(t, "sh", "-c", c.repair)
		b.Await(t, c.prints, "sh", "-c", c.works)
		allGood()
	}

	b.Must(t, "systemctl", "stop", "heartbeat")
	b.Must(t, "sh", "-c", "echo 'no such setting' >>/etc/postgresql/$1/main/postgresql.conf", "sh", version)
	noError(t, os.WriteFile(b.Path("/etc/ha.d/haresources"), []byte("serv-a postgresql\nserv-a skipped\n"), 0o644))
	for group, want := range map[string]string{"postgresql": "-main.service is not running after the start", "skipped": "skipped.service is not running after its start"} {
		if out, err := b.Try("/usr/share/heartbeat/ResourceManager", "takegroup", group); err == nil || !strings.Contains(readLog(t, b, "ha-log")+out, want) {
			t.Errorf("the start of %s: %v %s, want a failure with %q", group, err, out, want)
		}
	}
}
