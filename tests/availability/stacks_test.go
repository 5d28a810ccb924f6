package availability

import (
	"embed"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/tests/internal/machines"
)

//go:embed testdata/*.sh
var rivalScripts embed.FS

// stack is a way to run PostgreSQL on two nodes. Its scripts run on the active node, and $peer is the standby.
type stack struct {
	name       string
	debs       string // The packages of this project whose names contain this are installed.
	packages   []string
	units      string // These must not start before they are configured.
	hosts      string
	install    func(c *cluster)
	ready      string // It succeeds if the standby could take over, and clears the traces of earlier events.
	switchover string
	witness    bool          // It has a witness host.
	polls      time.Duration // It checks PostgreSQL at this interval, if that is over a second.
}

const mirrored = "grep -q 'cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate' /run/drbd/proc; "

// stacks returns the slowest first, so that all labs end at about the same time.
func stacks() []stack {
	ours := stack{
		name: "heartbeatd", debs: ".deb", hosts: virtualIP, install: func(c *cluster) { c.install("F") },
		ready: mirrored + "hb_cleanup || :; hb_link reset; " + isOK, switchover: "hb_standby",
	}
	withWitness := ours
	withWitness.name, withWitness.witness, withWitness.install = "heartbeatd-witness", true, func(c *cluster) { c.install("FW") }
	fast := withWitness
	fast.name, fast.install = "heartbeatd-fast", func(c *cluster) { c.install("FW-fast") }
	list := []stack{withSBD(""), patroni(""), pacemaker(""), ours, patroni("-tuned"), pacemaker("-tuned"), withSBD("-tuned"), withWitness, fast}
	list[0].polls, list[1].polls, list[2].polls = 30*time.Second, 10*time.Second, 30*time.Second
	return list
}

// runScript calls a function of a script in testdata on each of the machines.
func (c *cluster) runScript(file, call string, names ...string) {
	script, err := rivalScripts.ReadFile("testdata/" + file)
	must(c.t, err)
	for _, name := range names {
		c.run(name, string(script)+call)
	}
}

func patroni(tuning string) stack {
	s := stack{
		name: "Patroni" + tuning, packages: []string{"patroni", "python3-etcd", "etcd-server", "curl"}, units: "patroni etcd postgresql",
		hosts: "192.0.2.11,192.0.2.12",
		ready: `curl -fm 2 http://$(hostname):8008/primary; curl -fm 2 http://$peer:8008/synchronous
			su - postgres -c "psql -Atc 'SELECT state, sync_state FROM pg_stat_replication'" | grep -x 'streaming|sync'`,
		switchover: `curl -f http://$(hostname):8008/switchover -d "{\"leader\": \"$(hostname)\", \"candidate\": \"$peer\"}"`,
	}
	s.install = func(c *cluster) {
		c.runScript("patroni.sh", "start_etcd", "serv-a", "serv-b", "client")
		c.runScript("patroni.sh", "start_patroni "+tuning, "serv-a", "serv-b")
		c.run(s.awaitReady(c).Name(), createDatabase)
	}
	return s
}

// withSBD relies on the watchdogs and a quorum device. It has no other fence device, which it would try first.
func withSBD(tuning string) stack {
	s := pacemaker(tuning)
	s.name, s.witness, s.units = "SBD"+tuning, true, s.units+" sbd corosync-qdevice corosync-qnetd"
	s.packages = append(s.packages, "sbd", "corosync-qdevice", "corosync-qnetd")
	s.ready = "corosync-quorumtool -s | grep 'Total votes: *3'; " + s.ready
	s.install = func(c *cluster) {
		c.runScript("pacemaker.sh", "start_qnetd", "witness")
		c.installPacemaker("arbiter="+witnessAddress+"; ", tuning)
	}
	return s
}

// installPacemaker begins each call with the variables.
func (c *cluster) installPacemaker(variables, tuning string) {
	c.run("serv-a", createDatabase)
	c.runScript("pacemaker.sh", variables+"prepare_node "+tuning, "serv-a", "serv-b")
	c.runScript("pacemaker.sh", "copy_data", "serv-a")
	must(c.t, c.onBoth(func(m *machines.Machine) error {
		return shell(m, "systemctl start --no-block corosync pacemaker && { ! systemctl -q is-enabled corosync-qdevice || systemctl start --no-block corosync-qdevice; }")
	}))
	c.runScript("pacemaker.sh", variables+"add_resources "+tuning, "serv-a")
}

func pacemaker(tuning string) stack {
	return stack{
		name: "Pacemaker" + tuning, debs: "/drbdd_", units: "corosync pacemaker", hosts: virtualIP,
		packages: []string{"pacemaker", "pacemaker-cli-utils", "corosync", "kmod", "psmisc"},
		install:  func(c *cluster) { c.installPacemaker("", tuning) },
		// A lab machine can rejoin before its fence agent has returned. Pacemaker then shuts down until it is started again.
		ready: "systemctl start --no-block pacemaker; " + mirrored + `crm_resource --clear -r mirror-clone
			if crm_mon -1 | grep 'Failed Resource'; then crm_resource --cleanup; exit 1; fi
			crm_resource --wait; crm_mon -1 | grep 'Unpromoted: '; crm_mon -1 | grep 'pgsql):.*Started'
			! cibadmin -Q --scope=constraints | grep drbd-fence`,
		switchover: "crm_resource -r mirror-clone --move --promoted --node=$peer",
	}
}

func (s stack) image(c *cluster, debs []string) *machines.System {
	debs = slices.DeleteFunc(slices.Clone(debs), func(deb string) bool { return s.debs == "" || !strings.Contains(deb, s.debs) })
	image := newImage(c.t, debs, s.packages...)
	if s.units != "" {
		image.Run("sh", "-c", "systemctl disable "+s.units)
	}
	return image
}

func (c *cluster) withPeer(m *machines.Machine, script string) error {
	return shell(m, "set -e; peer="+c.peer(m).Name()+"; "+script)
}

// awaitReady returns the active node.
func (s stack) awaitReady(c *cluster) *machines.Machine {
	var last [2]error
	for end := time.Now().Add(3 * time.Minute); time.Now().Before(end); time.Sleep(time.Second) {
		for i, m := range c.Nodes() {
			if last[i] = c.withPeer(m, s.ready); last[i] == nil && (c.client == nil || c.client.served(time.Second)) {
				return m
			}
		}
	}
	c.t.Fatalf("%s does not become ready: %v", s.name, last)
	return nil
}
