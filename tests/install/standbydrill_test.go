package install

import (
	"testing"

	"example.org/classicha.git/tests/internal/machines"
)

const (
	drillShell = `sql() { runuser -u postgres -- psql -qAt "$@"; }
certificate() { openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=wiki -out /etc/apache2/wiki.pem -keyout $1 2>/dev/null; }
locale() { cp -a /usr/lib/locale/C.utf8 /usr/lib/locale/en_GB.utf8; }
`
	drillServices = drillShell + `set -e; locale; pg_conftool set listen_addresses '*'
echo 'host shop postgres 192.0.2.0/24 trust' >>"$(pg_conftool -s show hba_file)"; systemctl restart postgresql
certificate /etc/apache2/wiki.key; sed -i 's|/etc/ssl/[a-z]*/ssl-cert-snakeoil|/etc/apache2/wiki|' /etc/apache2/sites-available/default-ssl.conf
a2enmod -q ssl; a2ensite -q default-ssl; systemctl restart apache2
sql -c "CREATE DATABASE shop TEMPLATE template0 ENCODING UTF8 LOCALE 'en_GB.UTF-8'"`
	// awaitDrill only reads the status, so the daemon has to run the drill.
	awaitDrill = `for i in $(seq 150); do hb_mon -s | grep 'standby drill' && exit; sleep 1; done; hb status -v; exit 9`
	shopLogin  = "psql -qAt -h 192.0.2.10 -U postgres shop"
)

// TestStandbyDrills breaks a standby in ways that a comparison of the nodes does not show.
func TestStandbyDrills(t *testing.T) {
	needSystemd(t)
	f := newFresh(t, freshImage(t, machines.FenceAgents(), "ipmitool", "postgresql", "apache2", "openssl"))
	defer f.Report("standby-drills")
	f.allowSSH()
	f.expect("serv-a", drillServices, 0, "")
	f.expect("serv-a", initCommand, 0, "Warning: the standby drill of postgresql on serv-b has failed: .*locale")
	f.expect("serv-a", awaitDrill, 0, "locale")
	f.expect("serv-a", "hb move postgresql -y", 1, "standby drill.*--force")
	f.expect("serv-b", drillShell+"locale", 0, "")
	f.expect("serv-a", "hb add apache2 --vip=192.0.2.20/24 -y", 0, "drill of postgresql on serv-b has passed.*drill of apache on serv-b has passed")
	f.expect("serv-a", "hb status --wait && hb status -v", 0, `(would work\s+\(tested.*){2}`)
	f.expect("client", "systemd-run -u session "+shopLogin+" -c 'SELECT pg_sleep(3600)'", 0, "")

	const drill = "hb_drill --standby --quick postgresql | tail -n 1"
	for _, c := range []struct{ node, fault, finds, cause, repair string }{
		{"serv-b", "cp /etc/passwd /root; sed -i -E 's/^(postgres:x):[0-9]+/\\1:777/' /etc/passwd", awaitDrill, "(?i)owne", "cp /root/passwd /etc"},
		{"serv-a", "sql -c 'ALTER SYSTEM SET shared_preload_libraries = gone'", awaitDrill, `"gone"`, "sql -c 'ALTER SYSTEM RESET ALL'"},
		{"serv-a", "sql -c 'ALTER SYSTEM SET wal_level = minimal'", drill, "^failed.*wal_level", "sql -c 'ALTER SYSTEM RESET ALL'"},
		{"serv-a", "chmod 777 /var/lib/postgresql/*/main", drill, "^failed.*permissions", "chmod 700 /var/lib/postgresql/*/main"},
		{"serv-b", "chmod -x /usr/lib/postgresql/*/bin/postgres; systemctl daemon-reload", "heartbeatd hb --ask obstacles; " + drill,
			"not executable.*failed: start of.*permission denied", "chmod +x /usr/lib/postgresql/*/bin/postgres; systemctl daemon-reload"},
		{"serv-b", "hostname other", drill, "^failed.*host name", "hostname serv-b"},
	} {
		f.expect(c.node, drillShell+c.fault+" && sync -f /var/lib/postgresql", 0, "")
		f.expect("serv-b", c.finds, 0, c.cause)
		f.expect(c.node, drillShell+c.repair+" && sync -f /var/lib/postgresql", 0, "")
		f.expect("serv-b", drill, 0, "^passed")
	}
	f.expect("serv-a", drillShell+"hb status --wait; certificate /root/new.key; hb apply -y", 1, "AH02565.*previous files are in effect")
	f.expect("serv-a", "hb status --wait && hb rolling -y 'rm -r /usr/lib/locale/en_GB.utf8'", 1, "locale.*remaining nodes were not touched")
	f.expect("client", "systemctl is-active session", 0, "")

	// No drill has a say in a failover, and the real service then shows its fault.
	noError(t, f.Nodes()[0].PowerOff())
	f.expect("serv-b", `for i in $(seq 90); do hb_mon -j | grep -q service_degraded && break; sleep 1; done; hb status -v`, 1, `cannot\s+open\s+the\s+database`)
}
