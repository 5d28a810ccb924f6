package check_test

import (
	"net/netip"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/check"
	"example.org/classicha.git/heartbeatd/config/configtest"
)

func TestPingNodeMustBeOnTheClientNetwork(t *testing.T) {
	for ping, warns := range map[string]bool{
		"ping 10.0.0.254": false, "ping 198.51.100.1": true, "ping 198.51.100.1 10.0.0.254": false,
		"ping 203.0.113.1": false, "ping_group routers 10.0.0.254 198.51.100.1": true,
	} {
		env := machine()
		client, replication := netip.MustParsePrefix("10.0.0.11/24"), netip.MustParsePrefix("198.51.100.11/24")
		env.Interface = func(string) (config.Interface, bool) {
			return config.Interface{Up: true, IPv4: true, Addrs: []netip.Prefix{client}}, true
		}
		env.InterfaceOf = func(a netip.Addr) string {
			return map[[2]bool]string{{true, false}: "eth0", {false, true}: "eth1"}[[2]bool{client.Contains(a), replication.Contains(a)}]
		}
		files := configtest.Files(configtest.GoodHA+ping+"\nrespawn hacluster /usr/libexec/heartbeat/ipfail\n", configtest.Auth, "node1 10.0.0.1 cyrus\n")
		warnings := strings.Join(configtest.Only(check.Files(files, env), config.Warn), "\n")
		if got := strings.Contains(warnings, "no failover when eth0 loses carrier"); got != warns {
			t.Errorf("%s: warned: %v, want %v:\n%s", ping, got, warns, warnings)
		}
	}
}

func TestWarnsIfNothingReactsToALostClientLink(t *testing.T) {
	const ping, ipfail = "ping 10.0.0.254\n", "respawn hacluster /usr/libexec/heartbeat/ipfail\n"
	for _, c := range []struct {
		name, ha, ext string
		warns         bool
	}{
		{"nothing", "", "", true},
		{"only the service is monitored", "", "monitor cyrus\n", true},
		{"ping alone", ping, "", true},
		{"ipfail with three nodes", ping + ipfail + "node node3\n", "", true},
		{"ping and ipfail", ping + ipfail, "", false},
		{"monitor", "", "monitor all\n", false},
	} {
		files := configtest.Files(configtest.GoodHA+c.ha, configtest.Auth, "node1 10.0.0.1 cyrus\n")
		files.Ext = config.File{Name: "haext.cf", Data: []byte(c.ext)}
		env := machine()
		env.InterfaceOf = func(netip.Addr) string { return "eth0" }
		warnings := strings.Join(configtest.Only(check.Files(files, env), config.Warn), "\n")
		if got := strings.Contains(warnings, "no failover when eth0 loses carrier"); got != c.warns {
			t.Errorf("%s: warned: %v, want %v:\n%s", c.name, got, c.warns, warnings)
		}
	}
}
