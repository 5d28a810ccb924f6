package check_test

import (
	"net/netip"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/check"
	"example.org/classicha.git/heartbeatd/config/configtest"
)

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
