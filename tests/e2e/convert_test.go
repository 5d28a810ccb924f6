package e2e

import (
	"os"
	"strings"
	"testing"

	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
	"example.org/classicha.git/tests/lab/pair"
)

// What runs on the nodes of the lab, as three programs would say it.
const (
	labCorosync = `totem {
	version: 2
	cluster_name: lab
	token: 1000
}
nodelist {
	node {
		ring0_addr: 192.168.77.1
		name: node1
	}
	node {
		ring0_addr: 192.168.77.2
		name: node2
	}
}
`
	labCRM = `node 1: node1
node 2: node2
primitive ip IPaddr2 params ip=192.168.77.100 cidr_netmask=24 nic=eth0 op monitor interval=5s timeout=5s
primitive a heartbeat:LabRsc params 1=a op monitor interval=2s timeout=2s meta migration-threshold=1
primitive b heartbeat:LabRsc params 1=b
colocation with-ip inf: a ip
order after-ip Mandatory: ip a
location home-a a 100: node1
location home-b b 100: node2
property cib-bootstrap-options: stonith-enabled=false no-quorum-policy=ignore
`
	labPCS = `Cluster Name: lab
Corosync Nodes:
 node1 node2

Resources:
  Group: web
    Resource: ip (class=ocf provider=heartbeat type=IPaddr2)
      Attributes: ip-instance_attributes
        cidr_netmask=24
        ip=192.168.77.100
      Operations:
        monitor: ip-monitor-interval-10s
          interval=10s timeout=10s
    Resource: a (class=heartbeat type=LabRsc)
      Attributes: a-instance_attributes
        1=a
`
	labKeepalived = `vrrp_script look {
	script "/bin/true"
	interval 2
}
vrrp_instance VI_1 {
	state BACKUP
	interface eth0
	virtual_router_id 7
	@node1 priority 150
	@node2 priority 100
	virtual_ipaddress {
		192.168.77.100/24
	}
	track_script {
		look
	}
}
`
)

// TestConverted: heartbeat accepts what hb_convert makes of Pacemaker's, pcs's and keepalived's configuration, and runs it
// as they did: at home, and on the other node when its own is dead.
func TestConverted(t *testing.T) {
	t.Parallel()
	oursOnly(t, "it has no hb_convert")
	for _, files := range []string{"crm corosync.conf", "pcs corosync.conf", "keepalived.conf"} {
		t.Run(files, func(t *testing.T) {
			t.Parallel()
			p := pair.New(t, pair.Config{Roles: [2]string{"ours", "ours"}, Resources: "node1 LabRsc::a\nnode2 LabRsc::b\n",
				Files: map[string]string{"corosync.conf": labCorosync, "crm": labCRM, "pcs": labPCS, "keepalived.conf": labKeepalived}})
			for _, n := range p.Nodes {
				// Exit code 1 of the check is a warning: there is no STONITH device.
				p.Step("%s", must(t, n, "cd /etc/ha.d && rm ha.cf haresources && hb_convert -d . "+files+" && cat ha.cf haresources && { hb_check || [ $? = 1 ]; }"))
			}
			has := func(n *lab.Node) bool {
				return strings.Contains(n.Run("ip", "addr", "show", "dev", "eth0").Out, "192.168.77.100/24")
			}
			serves := func(n *lab.Node) bool {
				return has(n) && !has(p.Peer(n)) && (files == "keepalived.conf" || n.Runs("a"))
			}
			second := strings.HasPrefix(files, "crm") // it has a group for node2 as well
			p.Start(p.A, p.B)
			p.Must(testkit.Wait(bootLimit, "node1 serves", func() bool { return serves(p.A) && p.B.Runs("b") == second && p.B.Sees("node1") == "active" }))
			p.Cut(p.A)
			p.Must(testkit.Wait(bootLimit, "node2 serves", func() bool { return serves(p.B) }))
		})
	}
}

// TestConvertedSample: a file of keepalived's own documentation, with two instances for each machine.
func TestConvertedSample(t *testing.T) {
	t.Parallel()
	oursOnly(t, "it has no hb_convert")
	const sample = "/usr/share/doc/keepalived/samples/keepalived.conf.vrrp"
	if _, err := os.Stat(sample); err != nil {
		t.Skipf("package keepalived: %v", err)
	}
	p := pair.New(t, pair.Config{Roles: [2]string{"ours", "ours"}})
	for _, n := range p.Nodes { // exit code 1: something is left, such as its address for mail
		must(t, n, "cd /etc/ha.d && rm ha.cf haresources && { hb_convert -d . --node node1 --node node2 "+sample+" || [ $? = 1 ]; }")
	}
	addresses := func(n *lab.Node) int { return strings.Count(n.Run("ip", "-4", "addr").Out, "/32 ") }
	p.Start(p.A, p.B)
	p.Must(testkit.Wait(bootLimit, "each has its six addresses", func() bool { return addresses(p.A) == 6 && addresses(p.B) == 6 }))
	p.Stop(p.A)
	p.Must(testkit.Wait(moveLimit, "node2 has all", func() bool { return addresses(p.A) == 0 && addresses(p.B) == 12 }))
}

// TestConvertedManuals: the commands of pcs(8) and of Pacemaker's "Clusters from Scratch", with the lab's network, nodes and files.
func TestConvertedManuals(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		commands string
		home     int
		web      bool
	}{
		"pcs": {commands: "pcs resource create VirtualIP ocf:heartbeat:IPaddr2 ip=192.168.77.100 cidr_netmask=32 nic=eth0 op monitor interval=30s\n"},
		"Pacemaker": {home: 1, web: true, commands: `pcs resource create ClusterIP ocf:heartbeat:IPaddr2 ip=192.168.77.100 cidr_netmask=24 op monitor interval=30s
pcs resource create WebSite ocf:heartbeat:apache configfile=/etc/apache2/apache2.conf statusurl="http://127.0.0.1/server-status" op monitor interval=1min
pcs constraint colocation add WebSite with ClusterIP INFINITY
pcs constraint order ClusterIP then WebSite
pcs constraint location WebSite prefers node2=50
`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWeb(t, "")
			const status = "LoadModule status_module /usr/lib/apache2/modules/mod_status.so\n<Location /server-status>\nSetHandler server-status\n</Location>\n"
			for _, n := range w.Nodes {
				must(t, n, "cd /etc/ha.d && cat >web.conf <<'END'\n"+status+"END\ncat >commands <<'END'\n"+c.commands+"END\n")
				w.Step("%s", must(t, n, "cd /etc/ha.d && rm -f ha.cf haresources haext.cf && { hb_convert -d . --node node1 --node node2 commands || [ $? = 1 ]; }"))
			}
			has := func(n *lab.Node) bool { return strings.Contains(n.Run("ip", "-4", "addr").Out, "192.168.77.100/") }
			serves := func(n *lab.Node) bool {
				started := strings.Count(n.Run("hb_mon", "-1").Out, "Started "+n.Name())
				return started == strings.Count(c.commands, "resource create") && has(n) && !has(w.Peer(n)) && (len(w.processes(n)) > 0) == c.web
			}
			home := w.Nodes[c.home]
			w.Start(w.A, w.B)
			w.Must(testkit.Wait(bootLimit, "it runs at home", func() bool { return serves(home) }))
			w.Stop(home)
			w.Must(testkit.Wait(bootLimit, "it runs on the other node", func() bool { return serves(w.Peer(home)) }))
		})
	}
}
