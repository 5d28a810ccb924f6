package install

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"example.org/classicha.git/internal/release"
	"example.org/classicha.git/tests/internal/machines"
)

// TestReleasePackages sets up a PostgreSQL pair with the released packages, upgrades it as docs/how-to/install.md
// says, and goes back. The database must accept a new row after every step, and still have all earlier rows.
func TestReleasePackages(t *testing.T) {
	dir := os.Getenv("HB_RELEASE_PACKAGES")
	if dir == "" {
		t.Skip("HB_RELEASE_PACKAGES names no directory with released packages; make upgrade sets it")
	}
	needSystemd(t)
	oldDebs, _ := filepath.Glob(dir + "/*.deb")
	if len(oldDebs) != 2 {
		t.Fatalf("got the released packages %q, want two", oldDebs)
	}
	field, err := exec.Command("dpkg-deb", "--field", oldDebs[0], "Version").Output()
	noError(t, err)
	oldVersion, _, _ := strings.Cut(string(field), "-")
	newDebs := machines.BuildPackages(t, "")

	u := &upgradePair{fresh: newFresh(t, machines.NewServerImage(t, oldDebs, "postgresql", machines.FenceAgents(), "ipmitool")), active: "serv-a"}
	defer u.Report("upgrade")
	u.allowSSH()
	u.expect("serv-a", `set -e; pg_conftool set listen_addresses '*'
		echo 'host all all 192.0.2.100/32 trust' >>$(echo /etc/postgresql/*/main/pg_hba.conf)
		su postgres -c 'psql -c "create table steps (n int)"'
		`+initCommand, 0, "")
	u.checkService()
	checkRecords := u.makeRecords()

	for _, node := range []string{"serv-b", "serv-a"} {
		u.install(node, "upgrade", newDebs)
		pending := fmt.Sprintf("%[1]s runs heartbeatd %[2]s.*, but %[3]s.*%[1]s runs drbdd %[2]s.*, but %[3]s", node, oldVersion, release.Version)
		u.expect(node, "hb_mon -1", 0, "^OK: .*Restart pending: "+pending)
		u.expect(node, "hb_check", 0, pending+`.*systemctl\s+restart\s+drbdd`)
		u.expect(node, "drbdd --restart-advice", 0, `run "systemctl restart drbdd"`)
		u.restart(node, release.Version)
	}
	checkRecords()
	for _, node := range []string{"serv-a", "serv-b"} {
		u.install(node, "downgrade", oldDebs)
		u.expect(node, watchdogIsFed, 0, "")
		u.expect(node, "hb_mon -1 && hb_check", 0, "^OK: .*\nVersion: "+release.Version+"\n")
		u.restart(node, oldVersion)
	}
}

// watchdogIsFed waits until systemd has accepted another keep-alive message from the drbdd that runs now.
const watchdogIsFed = `show() { systemctl show --value -p "$1" drbdd; }
	pid=$(show MainPID) fed=$(show WatchdogTimestampMonotonic)
	for i in $(seq 100); do [ "$(show WatchdogTimestampMonotonic)" = "$fed" ] || break; sleep 0.2; done
	[ "$(show WatchdogTimestampMonotonic)" != "$fed" ] && [ "$(show MainPID)" = "$pid" ]`

// upgradePair is a pair whose packages are being replaced.
type upgradePair struct {
	*fresh
	active string // the node that should run the database
	rows   int
}

// makeRecords lets the release record a change and a backup. The returned function checks that the installed programs
// know both, and the finished setup.
func (u *upgradePair) makeRecords() (check func()) {
	for _, node := range []string{"serv-b", "serv-a"} {
		u.expect(node, "echo 'snapshot-store r0 /var/lib/drbdd/r0.snap 256M' >>/etc/drbdd.cf && systemctl restart drbdd", 0, "")
		u.checkService()
	}
	u.expect("serv-a", "echo 'backup postgresql every=24h /bin/true' >>/etc/ha.d/haext.cf && hb apply -y && hb backup postgresql", 0, "has succeeded")
	const lastGood = `grep -o '"began_ms": *[0-9]*' /var/lib/heartbeat/hb_backups`
	u.Machine("serv-a").Await(u.t, "began_ms", "sh", "-c", lastGood) // The daemon writes the file in the background.
	before := u.expect("serv-a", lastGood, 0, "began_ms")
	return func() {
		u.expect("serv-a", lastGood, 0, "^"+before+"$")
		u.expect("serv-a", "hb status", 0, "last good")
		u.expect("serv-a", "hb undo -n", 0, "backup postgresql every=24h")
		u.expect("serv-a", "hb_init --apply -y", 0, "nothing was changed")
	}
}

// install runs a block of the guide in a directory with the packages. That must restart neither a daemon nor the database.
func (u *upgradePair) install(node, block string, debs []string) {
	u.t.Helper()
	dir := "/root/" + block
	noError(u.t, machines.RunOnHost(append([]string{"install", "-D", "-t", u.Machine(node).Path(dir)}, debs...)...))
	const pids = "systemctl show -p MainPID heartbeat drbdd 'postgresql@*'"
	before := u.expect(node, pids, 0, "")
	u.expect(node, "set -e; cd "+dir+"\n"+strings.Join(commands(u.t, block), "\n"), 0, `(Unpacking (drbdd|heartbeatd) \S+ over .*){2}`)
	u.expect(node, pids, 0, "^"+before+"$")
	u.checkService()
}

// restart follows the guide from the switchover on, and checks that the installed programs run afterwards.
func (u *upgradePair) restart(node, version string) {
	u.t.Helper()
	if node == u.active {
		u.expect(node, "hb_standby", 0, "")
		u.active = map[string]string{"serv-a": "serv-b", "serv-b": "serv-a"}[node]
		u.checkService()
	}
	u.expect(node, "set -e\n"+strings.Join(commands(u.t, "restart"), "\n"), 0, "")
	u.checkService()
	u.expect(node, `cmp /proc/$(systemctl show --value -p MainPID drbdd)/exe /usr/sbin/drbdd && hb_mon -1 && ! hb_mon -1 | grep "Restart pending"`, 0, "\nVersion: "+version+"\n")
}

// checkService waits until the pair is healthy, and then uses the database through the virtual IP.
func (u *upgradePair) checkService() {
	u.t.Helper()
	u.Machine(u.active).Await(u.t, "accepting connections", "pg_isready")
	for _, m := range u.Nodes() {
		m.Await(u.t, "UpToDate/UpToDate", "drbdadm", "dstate", "r0")
		m.Await(u.t, "OK: 2 of 2 nodes active", "hb_mon", "-s")
	}
	u.rows++
	u.expect("client", fmt.Sprintf("psql -h 192.0.2.10 -U postgres -qAt -c 'insert into steps values (%d)' -c 'select count(distinct n) from steps'", u.rows),
		0, fmt.Sprintf("^%d\n$", u.rows))
}
