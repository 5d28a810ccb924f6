package convert

import (
	"strings"
	"testing"
)

func TestKeepalivedProtections(t *testing.T) {
	const process = "vrrp_track_process p {\nprocess named\nquorum 1\n}\nvrrp_instance V {\ninterface eth0\ntrack_process {\np\n}\nvirtual_ipaddress {\n192.0.2.10\n}\n}\n"
	global := func(line string) string { return "global_defs {\n" + line + "\n}\n" }
	with := func(lines string) string { return strings.Replace(vrrp(""), "eth0\n", "eth0\n"+lines+"\n", 1) }
	checkMeanings(t, map[string]meaning{
		"script security":       {source: global("enable_script_security") + with(""), lost: "line 2: global_defs enable_script_security: checks and alert programs run as root"},
		"no script to secure":   {source: global("enable_script_security") + strings.Replace(process, "eth0\n", "eth0\n@a priority 2\n@b priority 1\n", 1), has: "pidof named"},
		"no_accept":             {source: with("no_accept"), lost: "line 7: no_accept: keepalived drops packets"},
		"strict":                {source: global("vrrp_strict") + with(""), lost: "line 2: vrrp_strict: keepalived drops packets"},
		"strict instance":       {source: with("strict_mode"), lost: "line 7: strict_mode"},
		"strict with accept":    {source: global("vrrp_strict") + with("accept")},
		"strict switched off":   {source: global("vrrp_strict") + with("strict_mode off")},
		"failback after checks": {source: with(""), has: "does not return as soon as the check passes", lacks: "stickiness"},
		"line of unicast_peer":  {source: with("unicast_peer {\n192.0.2.12\n}"), lost: "line 7: unicast_peer on eth0"},
	})
}

func TestPingRules(t *testing.T) {
	const ping = crmNodes + "primitive w lsb:web\nprimitive p ping params host_list=\"192.0.2.1 192.0.2.2\" multiplier=10\nclone k p\n"
	rule := func(text string) string { return ping + "location l w rule " + text + "\n" }
	checkMeanings(t, map[string]meaning{
		"any host":        {source: rule("-inf: not_defined pingd or pingd lt 10"), has: "ping_group p 192.0.2.1 192.0.2.2"},
		"positive rule":   {source: rule("500: defined pingd and pingd number:gt 0"), has: "ipfail"},
		"both hosts":      {source: rule("-inf: not_defined pingd or pingd lt 20"), lost: "line 6: location l: its threshold is not kept"},
		"inverted":        {source: rule("-inf: pingd gt 0"), lost: "its threshold is not kept"},
		"no rule":         {source: ping, lost: "line 4: primitive p: no converted rule reads its result"},
		"group with none": {source: rule("-inf: pingd lte 0") + "primitive m lsb:mail\n", lost: "line 7: primitive m: no rule ties it"},
	})
}

func TestDependences(t *testing.T) {
	const files = crmNodes + "primitive f Filesystem params device=/dev/drbd3 directory=/srv\nprimitive d drbd params drbd_resource=r3\nms m d\n"
	checkMeanings(t, map[string]meaning{
		"mirror in the group":     {source: files + "colocation c inf: f m:Master\n", has: "drbddisk::r3 Filesystem"},
		"mirror in another group": {source: files, lost: "line 3: primitive f device: nothing in its group makes the DRBD device Primary"},
		"mirror on three nodes":   {source: files + "colocation c inf: f m:Master\nnode c\n", lost: "a mirror has two nodes"},
		"third node banned":       {source: files + "colocation c inf: f m:Master\nnode c\nlocation l m -inf: c\n", has: " b only"},
		"cloned GFS2":             {source: crmNodes + "primitive f Filesystem params device=/dev/sdb directory=/srv fstype=gfs2\ngroup g f\nclone k g\n", lacks: "at boot", lost: "need Corosync"},
		"volume group with locks": {source: crmNodes + "primitive l LVM-activate params vgname=v vg_access_mode=lvmlockd\n", lost: "it needs Corosync"},
		"cloned virtual IP":       {source: crmNodes + "primitive v IPaddr2 params ip=192.0.2.10\nclone k v\n", lacks: "at boot", lost: "cannot be on several nodes"},
		"agent of Pacemaker":      {source: crmNodes + "primitive s ocf:pacemaker:SysInfo\n", lost: "line 3: primitive s: its agent is a part of Pacemaker"},
	})
}

func TestPcsCommands(t *testing.T) {
	checkMeanings(t, map[string]meaning{
		"after sudo or a prompt": {source: "sudo " + twoNodes + "[root@a ~]# pcs resource create w lsb:web\n", has: "\na web"},
		"move to another group":  {source: twoPrims + "pcs resource group add old web\npcs resource group add new vip web\n", has: "\na IPaddr2::192.0.2.10 nginx", lacks: "group old"},
		"move within a group":    {source: twoPrims + "pcs resource group add g web vip\npcs resource group add g web --after vip\n", has: "\na IPaddr2::192.0.2.10 nginx "},
		"words after an order": {source: twoPrims + "pcs constraint colocation add web with vip\npcs constraint order web then vip soon\n",
			has: "\na nginx IPaddr2", lost: "line 5: pcs constraint order soon"},
	})
}

func TestTimesThatWouldDisableAReaction(t *testing.T) {
	const web = crmNodes + "primitive w lsb:web op monitor interval="
	checkMeanings(t, map[string]meaning{
		"short failure-timeout": {source: web + "10 meta migration-threshold=4 failure-timeout=90\n", has: "restarts=3 within=10m"},
		"long failure-timeout":  {source: web + "10 meta migration-threshold=4 failure-timeout=20min\n", has: "restarts=3 within=20m"},
		"no restarts":           {source: web + "10 meta migration-threshold=1 failure-timeout=90\n", has: "restarts=0 within=90s"},
		"rare checks":           {source: web + "57min\n", has: "within=2h"},
		"frequent fence checks": {source: web + "10\nprimitive s stonith:external/ssh params hostlist=a,b op monitor interval=15\n", has: "stonith_check 1m"},
	})
}

func TestPasswordOnItsOwnLineIsNotQuoted(t *testing.T) {
	checkMeanings(t, map[string]meaning{
		"here-document": {source: twoNodes + "pcs cluster auth a b <<'END'\nopensesame\nEND\nmkdir /srv\n", lacks: "opensesame", lost: "line 5: command mkdir"},
		"crm":           {source: crmNodes + "primitive w ocf:x:y params user=u\npasswd=opensesame\n", lacks: "opensesame", lost: "line 4: passwd"},
	})
}

func TestOneFileThatSharesItsInstances(t *testing.T) {
	instance := func(name, priority, address string) string {
		return "vrrp_instance " + name + " {\nstate BACKUP\npriority " + priority + "\nvirtual_ipaddress {\n" + address + "\n}\n}\n"
	}
	file := instance("own", "90", "192.0.2.10") + instance("other", "40", "192.0.2.20")
	got := converted(t, []Source{{"in", []byte(file)}}, Options{Nodes: []string{"a", "b"}})
	for _, want := range []string{"\na IPaddr2::192.0.2.10", "\nb IPaddr2::192.0.2.20", "is a guess"} {
		if !strings.Contains(got, want) {
			t.Errorf("want %q in\n%s", want, got)
		}
	}
}
