package install

import (
	"fmt"
	"testing"
)

// TestRecipeInitWithOnlyIPv6 begins without a group, on nodes that have no IPv4 address and whose sshd has another port.
// The standby is then replaced by a server with other names for its interfaces.
func TestRecipeInitWithOnlyIPv6(t *testing.T) {
	needRecipes(t)
	needSystemd(t)
	f := newFresh(t, freshImage(t, "nginx"))
	f.allowSSH()
	for i, name := range []string{"serv-a", "serv-b"} {
		f.expect(name, fmt.Sprintf(`set -e; sysctl -qw net.ipv6.conf.all.disable_ipv6=0
			for n in 0 1 2; do ip -4 addr flush dev eth$n; done
			for n in 0 1; do ip addr add 2001:db8:$n::1%d/64 dev eth$n nodad; done
			printf '::1 localhost\n127.0.0.1 localhost\n2001:db8::11 serv-a\n2001:db8::12 serv-b\n' >/etc/hosts
			echo 'Port 2222' >>/etc/ssh/sshd_config; systemctl disable --now ssh.socket; systemctl restart ssh`, i+1), 0, "")
	}
	f.expect("serv-a", `printf 'Host serv-b\n    Port 2222\n' >>/root/.ssh/config; ssh -o StrictHostKeyChecking=accept-new serv-b true`, 0, "")
	const replication = " --replication=serv-a=2001:db8:1::11 --replication=serv-b=2001:db8:1::12"
	f.expect("serv-a", "hb init --node=serv-a=2001:db8::11 --node=serv-b=2001:db8::12 --vip=none --apply -y"+replication, 0, "cluster is running.*hb add vm")
	f.expect("serv-a", "hb add nginx --disk=/dev/sdb:/var/www --vip=2001:db8::10/64 -y"+replication, 0, "Done. OK")
	f.expect("serv-b", "hb move nginx serv-b -y && hb move nginx serv-a -y && hb check --peer=all", 1, "by serv-a .*currently runs the group.*\n0 failures")

	f.expect("serv-b", `set -e; systemctl stop heartbeat drbd; rm /etc/ha.d/ha.cf /etc/drbd.conf
		ip link set eth1 down; ip link set eth1 name enp3s0 up; ip addr replace 2001:db8:1::12/64 dev enp3s0 nodad`, 0, "")
	f.expect("serv-a", "hb node add serv-b -y", 0, "mcast6 enp3s0.*Done. OK")
	f.expect("serv-b", "hb stop nginx -y && hb start nginx -y && hb move nginx serv-b -y && hb check --peer=all", 1, "\n0 failures")
}
