package check_test

import (
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/check"
	"example.org/classicha.git/heartbeatd/config/configtest"
)

// TestLabels: the kernel refuses names of more than 15 characters, and with them the
// start of the group.
func TestLabels(t *testing.T) {
	for word, want := range map[string]string{
		"IPaddr2::10.0.0.9/24/eth1:webservinterface1": "the label eth1:webservinterface1 has 22 characters, and Linux allows 15: the start would fail; write IPaddr2::10.0.0.9/24/eth1 without a label, or use a shorter label",
		"IPaddr2::10.0.0.9/24/eth1:web":               "",
		"IPaddr2::10.0.0.050/24/eth1":                 "write IPaddr2::10.0.0.50/24/eth1",
		"IPaddr2::10,0,0,0\\24":                       "write IPaddr2::10.0.0.0/24",
		"10.0.0.9/24/eth1:12345678901":                "the label eth1:12345678901 has 16 characters",
	} {
		found := check.Files(configtest.Files(configtest.GoodHA, configtest.Auth, "node1 "+word+"\n"), machine())
		all := strings.Join(configtest.Only(found, config.Fail), "\n")
		if want == "" && all != "" || !strings.Contains(all, want) {
			t.Errorf("%s: %s, want %s", word, all, want)
		}
	}
}
