package install

import (
	"fmt"
	"strings"
	"testing"

	"example.org/classicha.git/tests/internal/machines"
)

// networkedSite returns machines with systemd-networkd, on which serv-a can log in to its peer and to the witness.
func networkedSite(t *testing.T, packages ...string) *fresh {
	t.Helper()
	needRecipes(t)
	needSystemd(t)
	f := &fresh{machines.NewSite(t, freshImage(t, packages...), machines.SiteOptions{DiskSize: 192 << 20, Witness: true, Manager: machines.Networkd}), t}
	f.allowSSH()
	f.expect("client", `ssh serv-a 'ssh-keyscan witness >>.ssh/known_hosts 2>/dev/null; cat .ssh/id_ed25519.pub' | ssh witness 'cat >>.ssh/authorized_keys'`, 0, "")
	return f
}

// TestRecipeHostFaults changes the host names, and then boots the only current copy with each precondition missing.
func TestRecipeHostFaults(t *testing.T) {
	f := networkedSite(t, "postgresql")
	defer f.Report("host-faults")
	a, b := f.Machine("serv-a"), f.Machine("serv-b")
	setUp, _, _ := strings.Cut(initCommand, "--fence")
	f.expect("serv-a", "pg_conftool set listen_addresses '*' && "+setUp+" --apply -y && hb witness witness -y && timeout 90 hb status --wait", 0, "")

	a.Must(t, "hostname", "serv-a.example.net")
	b.Must(t, "hostname", "dhcp-17")
	a.Await(t, "hostnamectl set-hostname serv-b", "hb", "status", "-v")
	f.expect("serv-a", "/etc/ha.d/resource.d/drbddisk r0 status && hb move postgresql serv-b -y", 0, "running")
	b.Await(t, "accepting connections", "pg_isready")
	a.Must(t, "hostname", "serv-a")
	f.expect("serv-b", "hostname serv-b; timeout 90 hb status --wait", 0, "OK")

	a.Must(t, "sh", "-c", "echo DRBDADM=false >/etc/default/drbd")
	b.Await(t, "drbdadm is missing or fails", "hb", "status", "--json")
	a.Must(t, "sh", "-c", "rm /etc/default/drbd; sync /etc/default")

	noError(t, a.PowerOff())
	f.expect("serv-b", `su - postgres -c 'createdb alone'
		printf '%s\n' [Service] 'ExecStartPre=-mv /dev/sdb /dev/late' | install -Dm644 /dev/stdin /etc/systemd/system/drbdd.service.d/late.conf
		echo localhost >/etc/hostname; sync /var /var/lib/heartbeat`, 0, "")
	noError(t, f.Event("serv-b loses power and serv-b is powered on"))
	b.Await(t, "Waiting for a host name", "systemctl", "status", "heartbeat")
	b.Must(t, "hostname", "serv-b")
	b.Await(t, "/dev/sdb was missing when the mirror started", "hb", "status", "-v")
	b.Await(t, "no interface has the replication address 198.51.100.12", "hb", "status", "--json")
	b.Must(t, "mv", "/dev/late", "/dev/sdb")
	b.Await(t, "alone", "su", "-", "postgres", "-c", "psql -l")
	f.expect("serv-b", "hb apply -y --without=serv-a", 0, "")
	noError(t, a.PowerOn())
	f.expect("serv-b", "timeout 90 hb status --wait", 0, "OK")
}

// ipv6Firewall has the rules of the guide for the peer ::%[1]d, and drops all other new connections.
const ipv6Firewall = `ip6tables -P INPUT DROP
	for rule in '-i lo' '-p ipv6-icmp' '-m conntrack --ctstate ESTABLISHED' '-p tcp --dport 5432' \
		'-s 2001:db8::%[1]d,2001:db8:1::%[1]d -p udp --dport 694' '-s fe80::/10 -p udp --dport 694' \
		'-i eth1 -s 2001:db8:1::%[1]d -p tcp --dport 7788:7799' '-i eth0 -s 2001:db8::%[1]d -p tcp --dport 22'; do ip6tables -A INPUT $rule -j ACCEPT; done`

// TestRecipePostgreSQLWithOnlyIPv6 fails if the active node sends from its virtual IP, which no firewall rule admits.
func TestRecipePostgreSQLWithOnlyIPv6(t *testing.T) {
	f := networkedSite(t, "postgresql", "iptables")
	defer f.Report("ipv6")
	const names = `set -e; sed -i 's/^192\.0\.2\./2001:db8::/' /etc/hosts; sysctl -qw net.ipv6.conf.all.disable_ipv6=0; `
	for i, name := range []string{"client", "witness"} {
		f.expect(name, names+fmt.Sprintf("ip -4 addr flush scope global; ip addr add 2001:db8::10%d/64 dev eth0 nodad", i), 0, "")
	}
	f.expect("witness", "ip6tables -A INPUT -s 2001:db8::10 -j DROP", 0, "")
	for i, m := range f.Nodes() {
		f.expect(m.Name(), names+`sed -i 's/192\.0\.2\./2001:db8::/; s/198\.51\.100\./2001:db8:1::/; s/203\.0\.113\./2001:db8:2::/; s,/24,/64,; /Gateway/d' /etc/systemd/network/*
			systemctl restart systemd-networkd; ip -4 addr flush scope global; `+fmt.Sprintf(ipv6Firewall, 12-i), 0, "")
		m.Await(t, "2001:db8:1::", "ip", "address", "show", "-tentative")
		m.Await(t, "2001:db8::", "ip", "address", "show", "-tentative")
	}
	f.expect("serv-a", `set -e; test -z "$(ip -4 -o addr show scope global)"
		pg_conftool set listen_addresses '*'; echo 'host all postgres 2001:db8::/64 trust' >>"$(pg_conftool -s show hba_file)"
		hb init --node=serv-a=2001:db8::11 --node=serv-b=2001:db8::12 --replication=serv-a=2001:db8:1::11 --replication=serv-b=2001:db8:1::12 \
			--gateway=none --vip=2001:db8::10/64 --drbd=/dev/sdb:/var/lib/postgresql --service=postgresql --apply -y`, 0, "")
	f.expect("serv-a", "hb witness witness -y && timeout 90 hb status --wait", 0, "OK")
	const psql = "PGCONNECT_TIMEOUT=2 psql -h 2001:db8::10 -U postgres -Atc "
	f.expect("client", psql+`"CREATE TABLE orders AS SELECT 'first' AS item"`, 0, "")
	f.expect("serv-a", "hb move postgresql serv-b -y && timeout 90 hb status --wait", 0, "up on serv-b")
	f.expect("client", psql+`"INSERT INTO orders VALUES ('second')"`, 0, "")
	noError(t, f.Event("serv-b loses power"))
	f.Machine("client").Await(t, "first\nsecond", "sh", "-c", psql+"'TABLE orders'")
	noError(t, f.Event("serv-b is powered on"))
	f.expect("serv-a", "timeout 90 hb status --wait", 0, "OK")
}
