package install

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"example.org/classicha.git/tests/internal/machines"
	"example.org/classicha.git/tests/lab/manual"
)

// addBaseRepository gives an image a dnf repository with the packages of testdata/enterprise/base.spec.
func addBaseRepository(t *testing.T, image *machines.System) {
	t.Helper()
	onHost(t, `rpmbuild --quiet -bb --define "_topdir $top" --define "_rpmdir $to" tests/install/testdata/enterprise/base.spec; createrepo_c -q "$to"`,
		"top="+t.TempDir(), "to="+image.Path("/usr/base"))
	image.Write("/etc/yum.repos.d/base.repo", "[base]\nname=base\nbaseurl=file:///usr/base\ngpgcheck=0\n", 0o644)
}

// becomeRPMSystem removes Debian's support for init scripts, which a minimal Enterprise Linux lacks too.
const becomeRPMSystem = `rm -rf /etc/init.d /etc/rc?.d /lib/lsb /lib/systemd/systemd-sysv-install /usr/sbin/update-rc.d /usr/sbin/invoke-rc.d &&
	dnf -qy --releasever=9 install system-release`

func enterpriseImage(t *testing.T) *machines.System {
	t.Helper()
	image := machines.NewServerImage(t, nil, "postgresql", machines.FenceAgents(), "ipmitool", "dnf", "firewalld", "xfsprogs", "attr", "network-manager")
	addBaseRepository(t, image)
	onHost(t, `flock Makefile make -s packages FORMATS=rpm PACKAGES="$to"`, "to="+image.Path("/usr/ours"))
	layout, err := os.ReadFile("testdata/enterprise/layout.sh")
	noError(t, err)
	image.Run("sh", "-ec", string(layout)+becomeRPMSystem+`
		dnf -y install /usr/ours/*.rpm; dnf -y install chkconfig
		echo HA_EMERGENCY=log | tee -a /etc/default/heartbeat /etc/default/drbdd`)
	return image
}

// forEnterprise makes the changes that the guide lists for the RHEL family.
var forEnterprise = strings.NewReplacer(
	"apt-get install", ":",
	"/dev/sdb:/var/lib/postgresql", "/dev/sdb",
	"pg_conftool set listen_addresses '*'", `echo "listen_addresses = '*'" >>/var/lib/pgsql/data/postgresql.conf`,
	`"$(pg_conftool -s show hba_file)"`, "/var/lib/pgsql/data/pg_hba.conf")

const databaseLabel = "system_u:object_r:postgresql_db_t:s0"

// TestHostsEnterprise follows the guide to PostgreSQL on an imitation of Enterprise Linux.
func TestHostsEnterprise(t *testing.T) {
	needRecipes(t)
	needSystemd(t)
	recipe{page: "enterprise", image: enterpriseImage, site: machines.SiteOptions{Manager: machines.NM},
		surroundings: func(f *fresh) {
			f.expect("serv-a", `set -e; su - postgres -c 'initdb --no-sync -A peer --auth-host=ident -D data'; systemctl enable --now postgresql
				setfattr -n security.selinux -v `+databaseLabel+` /var/lib/pgsql /var/lib/pgsql/data/PG_VERSION`, 0, "")
		},
		before: func(f *fresh, b manual.Block) manual.Block {
			for i, line := range b.Lines {
				b.Lines[i] = forEnterprise.Replace(line)
			}
			if strings.HasPrefix(b.Lines[0], "hb init") {
				refusedOnEnterprise(f, b.Text())
			}
			return b
		},
	}.run(t, readParts(t, prepared, database, "test/enterprise#After the setup", "postgresql#Test a switchover#Test a power failure", "test/enterprise#After the failover"))
}

// refusedOnEnterprise shows the refusals of hb init, and removes their causes.
func refusedOnEnterprise(f *fresh, init string) {
	f.expect("serv-b", `mv /usr/bin/postgres /root; printf '#!/bin/sh\necho "postgres (PostgreSQL) 13.20"\n' | install /dev/stdin /usr/bin/postgres`, 0, "")
	out := f.expect("serv-a", init, 1, `serv-a: firewalld blocks port 694/udp and 7788/tcp.*serv-b: the installed versions differ.*serv-b: firewalld blocks`)
	f.expect("serv-a", "firewall-cmd --permanent --add-service=postgresql && "+regexp.MustCompile(`firewall-cmd .*--reload`).FindString(out), 0, "")
	f.expect("serv-b", `mv /root/postgres /usr/bin
		firewall-cmd --permanent --add-service=heartbeatd --add-service=drbdd --add-service=postgresql && firewall-cmd --reload`, 0, "")
}

// TestHostsUbuntu imitates what matters of Ubuntu: ufw, the sync of uutils, and a watchdog that is not loaded at boot.
func TestHostsUbuntu(t *testing.T) {
	needRecipes(t)
	needSystemd(t)
	image := freshImage(t, "ufw", "rust-coreutils")
	image.Run("sh", "-ec", `ln -sf coreutils /usr/bin/sync; sync --version | grep -v GNU
		sed -i 's/^IPT_SYSCTL=.*/IPT_SYSCTL=/; s/^IPV6=.*/IPV6=no/' /etc/default/ufw; sed -i 's/^LOGLEVEL=.*/LOGLEVEL=off/' /etc/ufw/ufw.conf`)
	f := &fresh{machines.NewSite(t, image, machines.SiteOptions{Witness: true}), t}
	defer f.Report("ubuntu")
	f.allowSSH()
	f.expect("client", "ssh serv-a cat .ssh/id_ed25519.pub | ssh witness tee -a .ssh/authorized_keys; ssh serv-a 'ssh-keyscan witness >>.ssh/known_hosts'", 0, "")
	for _, name := range []string{"serv-a", "serv-b", "witness"} {
		f.expect(name, "ufw allow 22/tcp && ufw --force enable", 0, "")
	}
	const init = "hb init --node=serv-a=192.0.2.11 --node=serv-b=192.0.2.12 --vip=192.0.2.10/24 --drbd=/dev/sdb:/srv --apply -y"
	const allow = "ufw allow 694/udp && ufw allow 7788/tcp"
	f.expect("serv-a", init, 1, "serv-a: ufw blocks.*"+allow+".*serv-b: ufw blocks")
	f.expect("serv-b", "ufw allow heartbeatd && ufw allow from 192.0.2.11 to any app drbdd", 0, "")
	f.expect("serv-a", allow+" && "+init, 0, "The cluster is running")

	f.expect("serv-b", `systemd-run -u holder bash -c 'exec >/dev/watchdog; trap "printf V; exit" TERM; while printf .; do sleep 1 >&-; done'`, 0, "")
	f.expect("serv-a", "hb witness witness -y", 1, "serv-b: /dev/watchdog is in use by bash")
	f.expect("serv-b", "systemctl stop holder", 0, "")
	f.expect("serv-a", "hb witness witness -y", 1, "witness: ufw blocks port 694/udp")
	f.expect("witness", "ufw allow heartbeatd", 0, "")
	f.expect("serv-a", "hb witness witness -y && hb status --wait", 0, "")

	// The stand-in for modprobe brings the device back.
	f.expect("serv-b", `set -e; systemctl stop heartbeat; mv /dev/watchdog /dev/hidden
		printf '#!/bin/sh\n[ "$1" = softdog ] && mv /dev/hidden /dev/watchdog\n' | install /dev/stdin /usr/sbin/modprobe
		systemctl start heartbeat; hb status --wait; test -c /dev/watchdog`, 0, "OK")
	f.expect("serv-a", "ufw delete allow 7788/tcp; hb check", 1, "ufw blocks port 7788/tcp")
}
