package convert

import (
	"strings"
	"testing"
)

func TestPacemakerMeaning(t *testing.T) {
	const (
		web    = crmNodes + "primitive w systemd:nginx op monitor interval=5"
		mirror = crmNodes + "primitive d ocf:linbit:drbd params drbd_resource=r0\nms m d\nprimitive v IPaddr2 params ip=192.0.2.10\n" +
			"primitive f Filesystem params device=/dev/drbd0 directory=/srv\ngroup files v f\ncolocation c inf: files m:Master\n"
		printed = "Corosync Nodes:\n a b\nResources:\n Resource: x (class=lsb type=one)\n Resource: y (class=lsb type=two)\n"
	)
	checkMeanings(t, map[string]meaning{
		"mirror inside a group": {source: mirror + "order o inf: v m:promote f:start\n", has: "a IPaddr2::192.0.2.10 drbddisk::r0 Filesystem::"},
		"order against a group": {source: mirror + "order back inf: f v\n", lost: "order back: its order contradicts"},
		"group name":            {source: mirror, has: "\ngroup files drbddisk::r0\n"},
		"reserved group name":   {source: web + "\ngroup all w\n", lacks: "\ngroup all", lost: "line 4: the name of group all"},
		"constraint with clone": {source: web + "\nprimitive s lsb:s\nclone k s\norder o inf: k w\n", lost: "line 6: order o: the clone k is left out"},
		"cloned fence device":   {source: web + "\nprimitive s stonith:external/ssh params hostlist=a,b\nclone k s\n", has: "stonith_host * external/ssh"},
		"old stickiness":        {source: web + "\nlocation l w 50: b\nproperty default-resource-stickiness=60\n", has: "auto_failback off"},
		"old unmanaged":         {source: web + "\nproperty is-managed-default=false\n", lacks: "\na nginx", lost: "it is unmanaged"},
		"all stopped":           {source: web + "\nproperty stop-all-resources=true\n", lost: "heartbeatd starts all groups"},
		"default timeout":       {source: web + "\nop_defaults timeout=70\n", has: "monitor nginx interval=5s timeout=70s"},
		"restart is default":    {source: web + " on-fail=restart\n", has: "monitor nginx", lacks: "action=restart"},
		"endless restarts":      {source: web + " meta migration-threshold=5000\n", lost: "keeps trying on the same node"},
		"only a deep check":     {source: web + " OCF_CHECK_LEVEL=10\n", has: "monitor nginx", lost: "only the basic check runs"},
		"separate failover":     {source: web + "\nprimitive s lsb:s\n", has: "failover per-group"},
		"preferred address":     {source: crmNodes + "primitive v IPaddr2 params ip=2001:db8:0:0:0:0:0:10 preferred_lft=forever\n", has: "::preferred_lft=forever"},
		"deprecated address":    {source: crmNodes + "primitive v IPaddr2 params ip=2001:db8:0:0:0:0:0:10 preferred_lft=0\n", lacks: "no such parameter"},
		"label in nic":          {source: crmNodes + "primitive v IPaddr2 params ip=192.0.2.10 nic=eth0:web\n", has: "192.0.2.10//eth0:web"},
		"label without nic":     {source: crmNodes + "primitive v IPaddr2 params ip=192.0.2.10 iflabel=web\n", has: "::iflabel=web"},
		"exclusive volumes":     {source: crmNodes + "primitive l LVM params volgrpname=vg exclusive=true\n", lost: "takes no lock"},
		"check of the agent":    {source: crmNodes + "primitive h apache params statusurl=http://localhost/ testregex=up op monitor interval=5\n", lacks: "5s http:"},
		"timeouts of agents":    {source: twoNodes + "pcs resource create db pgsql\npcs resource op defaults timeout=5s\n", has: "stop_timeout 15m"},
		"function":              {source: twoNodes + "other(){\nIP=192.0.2.1\n}\npcs resource create v IPaddr2 ip=$IP\n", lacks: "IPaddr2::", lost: "line 2: shell other"},
		"bare kind and score": {source: printed + "Ordering Constraints:\n  start y then start x (Mandatory)\nColocation Constraints:\n  x with y (INFINITY)\n",
			has: "a two one"},
		"bare negative score": {source: printed + "Colocation Constraints:\n  x with y (-INFINITY)\n", has: "\nb two", lost: "anti-colocation"},
	})
}

func TestKeepalivedMeaning(t *testing.T) {
	with := func(lines string) string {
		return strings.Replace(vrrp(""), "interface eth0\n", "interface eth0\n"+lines+"\n", 1)
	}
	checkMeanings(t, map[string]meaning{
		"instance name":       {source: with(""), has: "\ngroup V IPaddr2::192.0.2.10/24/eth0\n"},
		"check on one node":   {source: strings.Replace(with(""), " c\n }", "@a c\n }", 1), lost: "the peer's file does not track this check"},
		"other check times":   {source: vrrp("@b interval 9"), lost: "other times"},
		"other prefix length": {source: strings.Replace(with(""), "192.0.2.10/24", "@a 192.0.2.10/24\n@b 192.0.2.10/25", 1), lost: "another prefix length"},
		"check of keepalived": {source: strings.Replace(with(""), "/bin/probe", "pidof keepalived", 1), lacks: "pidof", lost: "tests keepalived itself"},
		"notify":              {source: with("notify /bin/switch"), lost: "line 7: vrrp_instance V notify: it is now an alert program"},
		"nopreempt, low node": {source: with("@b nopreempt"), has: "auto_failback on"},
		"nopreempt, top node": {source: strings.Replace(with("@a priority 1\n@b nopreempt"), "priority 100", "priority 200", 1), has: "auto_failback off"},
		"nopreempt, MASTER":   {source: with("state MASTER\nnopreempt"), has: "auto_failback on"},
		"peer cannot preempt": {source: strings.Replace(vrrp("weight -20"), "eth0\n", "eth0\n@a nopreempt\n@b nopreempt\n", 1), has: "action=alert", lost: "weight -20"},
		"one unicast address": {source: with("unicast_peer {\n192.0.2.12\n}"), lost: "gets no heartbeats"},
		"peer with prefix":    {source: with("unicast_src_ip 192.0.2.11/24\nunicast_peer {\n192.0.2.12/24\n}"), has: "ucast eth0 192.0.2.12 ", lacks: ".11/24"},
		"line of a recipient": {source: "global_defs {\nsmtp_alert\nnotification_email {\nops\n}\n}\n" + with(""), lost: "line 4: smtp_alert"},
	})
}

func TestAlertOfBothNodesIsWrittenOnce(t *testing.T) {
	file := []byte("global_defs {\nnotification_email {\nops@example.org\n}\n}\nvrrp_instance V {\nsmtp_alert\nvirtual_ipaddress {\n192.0.2.10\n}\n}\n")
	if got := converted(t, []Source{{"a", file}, {"b", file}}, Options{}); strings.Count(got, "\nalert ops@") != 1 {
		t.Errorf("want one alert line, got\n%s", got)
	}
}

func TestNothingVanishesWithAnotherThing(t *testing.T) {
	const mount = crmNodes + "primitive f Filesystem params device=/dev/sdb directory=/srv\n"
	const badAddress = "192.0.2.9/24 label \"a b\"\n"
	checkMeanings(t, map[string]meaning{
		"no constraint":  {source: mount + "primitive n nfsserver params nfs_shared_infodir=/srv/nfs\n", lacks: "\nfailover per-group", lost: "nfsserver::n needs Filesystem::"},
		"parameter file": {source: mount + "primitive n exportfs params directory=\"/srv/a b\"\n", lacks: "\nfailover per-group", lost: "merge the two lines"},
		"first address":  {source: strings.Replace(vrrp(""), "192.0.2.10/24", badAddress+"192.0.2.10/24", 1), has: "codes=plain /bin/probe", lost: "left out"},
		"only address":   {source: strings.Replace(vrrp(""), "192.0.2.10/24", badAddress, 1), lost: "the check is not run"},
	})
}

const crmScript = "#!/bin/sh\nset -e\nIP=192.0.2.10\ncrm configure node a; crm configure node b\nsudo /usr/sbin/crm -F configure primitive v \\\n IPaddr2 params ip=$IP\n"

func TestCRMScript(t *testing.T) {
	checkMeanings(t, map[string]meaning{
		"commands":         {source: crmScript + "crm configure commit\ncrm status\n", has: "a IPaddr2::192.0.2.10 "},
		"here-document":    {source: crmScript + "crm configure <<E\nprimitive w lsb:web\ngroup g v w\ncommit\nE\n", has: "192.0.2.10 web"},
		"unknown variable": {source: crmScript + "crm configure primitive w lsb:$NAME\n", lost: "the value of $NAME"},
		"later change":     {source: crmScript + "crm resource stop v\n", lost: "crm resource: the result does not include"},
		"other command":    {source: crmScript + "mkdir /srv\n", lost: "only crm commands"},
	})
}

func FuzzCRMScript(f *testing.F) {
	f.Add(crmScript)
	f.Fuzz(func(t *testing.T, text string) { holds(t, "crm", text) })
}
