package install

import (
	"os"
	"testing"
	"time"

	"example.org/classicha.git/tests/internal/machines"
)

// detectionTime is how long the configuration below may take to notice a failure. The slowest case
// is a service that hangs just after a check: one interval, two timeouts and the second between
// them make 9 s. The rest is for telling the peer and running the alert program on a busy machine.
const detectionTime = 12 * time.Second

const (
	virtualIP  = "192.168.77.100"
	dataDir    = "/var/lib/postgresql"
	dataSize   = 96 << 20
	varSize    = 64 << 20
	ocfService = "OCF::heartbeat:anything::app"
)

// campaignFiles is the configuration of both nodes. Heartbeats do not use
// the clients' network: a dead link would cause a warning that hides a false OK. For the same reason
// PostgreSQL has no check beyond the status of its unit.
var campaignFiles = map[string]string{
	"/etc/ha.d/ha.cf": `logfile /var/log/ha-log
logfacility local0
keepalive 300ms
warntime 2
deadtime 3
initdead 8
bcast eth1
ucast eth2 10.0.2.1
ucast eth2 10.0.2.2
auto_failback off
node serv-a serv-b
respawn hacluster /usr/libexec/heartbeat/dopd
stonith_host serv-a fence_mock plug=serv-b
stonith_host serv-b fence_mock plug=serv-a
`,
	"/etc/ha.d/haresources": "serv-a drbddisk::r0 Filesystem::/dev/drbd0::" + dataDir + "::ext4 IPaddr2::" + virtualIP + "/24/eth0 postgresql nginx " + ocfService + "\n",
	"/etc/ha.d/haext.cf": `monitor all interval=2s timeout=3s fall=2 grace=3s restarts=1
monitor nginx interval=2s timeout=3s fall=2 grace=3s restarts=1 http://127.0.0.1/
start_timeout 30s
stop_timeout 30s
alert /etc/ha.d/alert
`,
	"/etc/ha.d/authkeys":     "auth 1\n1 sha1 the-secret-of-the-campaign\n",
	"/etc/default/heartbeat": "HA_EMERGENCY=log\n",
	"/etc/drbd.conf": `global { usage-count no; }
resource r0 {
	protocol C;
	startup { wfc-timeout 0; degr-wfc-timeout 120; }
	net { ping-int 3; ping-timeout 20; timeout 25; connect-int 3; }
	disk { fencing resource-and-stonith; c-plan-ahead 0; c-min-rate 0; resync-rate 100M; }
	handlers { fence-peer "/usr/libexec/heartbeat/drbd-peer-outdater -t 20"; }
	device /dev/drbd0;
	disk /dev/sda1;
	meta-disk internal;
	on serv-a { address 10.0.1.1:7788; }
	on serv-b { address 10.0.1.2:7788; }
}
`,
	"/etc/drbdd.cf": "logfile /var/log/drbdd.log\nlogfacility local0\n",

	// The OCF agent runs a second, single-process nginx. Its PID file is not in /run, because the agent
	// loses track of its process if it cannot write the file. No cluster manager could notice that.
	"/etc/ha.d/conf/OCF/anything/app": "binfile=/usr/sbin/nginx\ncmdline_options=-e stderr -c /etc/app/app.conf\n" +
		"pidfile=/tmp/app.pid\nmonitor_hook=/etc/app/check\nstop_timeout=2\n",
	"/etc/app/app.conf": "daemon off; master_process off; pid /tmp/app-nginx.pid; error_log stderr; include /etc/app/conf.d/*.conf; events {}\n" +
		"http { access_log off; server { listen 8080; return 200 $hostname; } }\n",
	"/etc/nginx/sites-available/default": "server { listen 80; return 200 $hostname; }\n",
}

// campaignPrograms are installed on both nodes. The alert program and the fence agent send one line
// to the test over the probe cable, and so need neither disk space nor the cluster's links.
var campaignPrograms = map[string]string{
	"/etc/ha.d/alert": `#!/bin/bash
echo "alert $HOSTNAME $HA_alert_event $HA_alert_reason" >/dev/tcp/outside/7000
`,
	"/usr/sbin/fence_mock": `#!/bin/bash
[ "$*" = "-o metadata" ] && action=metadata || while IFS== read -r name value; do
	case $name in
	action) action=$value ;;
	plug) plug=$value ;;
	esac
done
if [ "$action" = metadata ]; then
	echo '<?xml version="1.0" ?><resource-agent name="fence_mock"><parameters>'
	printf '<parameter name="%s"><content type="string"/></parameter>\n' action plug
	echo '</parameters><actions>'
	printf '<action name="%s"/>\n' reboot status list monitor metadata
	echo '</actions></resource-agent>'
	exit
fi
exec 3<>/dev/tcp/outside/7000 || exit
echo "fence $HOSTNAME $action $plug" >&3
read -r answer <&3
[ "$answer" = done ] || { echo "Failed: $answer" >&2; exit 1; }
[ "$action" != list ] || printf '%s,\n' serv-a serv-b
`,
	// The agent also calls this right after the start, before the server listens.
	"/etc/app/check": `#!/bin/bash
for _ in {1..20}; do
	{ exec 3<>/dev/tcp/127.0.0.1/8080; } 2>/dev/null && echo "GET /" >&3 && exec grep -q . <&3
	sleep 0.1
done
exit 1
`,
}

// imageScript creates the database.
const imageScript = `
version=$(ls /usr/lib/postgresql)
[ ! -e /etc/postgresql/$version/main ] || pg_dropcluster $version main
pg_createcluster -o listen_addresses='*' -o ssl=off -o shared_buffers=16MB -o max_wal_size=8MB -o min_wal_size=4MB $version main -- --wal-segsize=1 --no-sync
echo 'host all postgres samenet trust' >>/etc/postgresql/$version/main/pg_hba.conf
echo 'create table counter as select 0 as n' |
	su postgres -c "/usr/lib/postgresql/$version/bin/postgres --single -D /etc/postgresql/$version/main postgres"
mkdir -p /etc/app/conf.d
systemctl disable nginx postgresql heartbeat
mkfs.ext4 -q -b 4096 -e remount-ro -E root_owner=$(id -u postgres):$(id -g postgres) -d ` + dataDir + ` /root/data.img 90M
rm -r ` + dataDir + `/*
`

// campaignImage builds the system from which all machines are copied. It has the packages of this
// tree, or those of the commit that CAMPAIGN_COMMIT names.
func campaignImage(t *testing.T) *machines.System {
	t.Helper()
	s := machines.NewImage(t, "nginx", "postgresql", "psmisc", "procps")
	// The agent and its shell library need none of the many packages on which resource-agents depends.
	if err := machines.RunOnHost("sh", "-c", `tar -C /usr/lib -chf - ocf/lib/heartbeat ocf/resource.d/heartbeat/anything | tar -C "$1/usr/lib" -xf -`, "sh", s.Path("/")); err != nil {
		t.Fatal(err)
	}
	s.Install(machines.BuildPackages(t, os.Getenv("CAMPAIGN_COMMIT"))...)
	for file, text := range campaignFiles {
		s.Write(file, text, 0o644)
	}
	s.Run("chmod", "600", "/etc/ha.d/authkeys")
	for file, text := range campaignPrograms {
		s.Write(file, text, 0o755)
	}
	s.Run("sh", "-ec", imageScript)
	return s
}
