package tools

import (
	"os/exec"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/network/netaddr/nstest"
)

func TestCheckMentionsALeasedAddress(t *testing.T) {
	const lease = " valid_lft 600 preferred_lft 600"
	for _, c := range []struct{ name, link, addresses, want string }{
		{"static", "bcast eth0", "192.0.2.11/24", ""},
		{"DHCP", "bcast eth0", "192.0.2.11/24" + lease, "192.0.2.11"},
		{"DHCP on the active node", "bcast eth0", "192.0.2.11/24" + lease + ",192.0.2.10/24", "192.0.2.11"},
		{"DHCP beside a static address", "bcast eth0", "192.0.2.11/24,192.0.2.99/24" + lease, ""},
		{"autoconfigured IPv6", "bcast eth0", "192.0.2.11/24,2001:db8::11/64" + lease, ""},
		{"another interface", "ucast lo 127.0.0.2", "192.0.2.11/24" + lease, ""},
		{"named in ha.cf", "ucast eth0 192.0.2.99", "192.0.2.11/24,192.0.2.99/24" + lease, "192.0.2.99"},
		{"named in drbd.conf", "ucast lo 127.0.0.2", "2001:db8::21/64" + lease, "2001:db8::21"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := checkDir(t, map[string]string{"drbd.conf": "resource r0 { device minor 0; disk /dev/x; meta-disk internal;\n" +
				"on alpha { address ipv6 [2001:db8::21]:7788; } on beta { address ipv6 [2001:db8::22]:7788; } }\n", "nodeinfo": "alpha\n"})
			conf, _ := config.Load(config.Files{
				HA:          config.File{Name: "ha.cf", Data: []byte(c.link + "\nnode alpha beta\n")},
				Haresources: config.File{Name: "haresources", Data: []byte("alpha 192.0.2.10/24\n")},
			}, config.Env{Hostname: "alpha"})
			node, _ := nstest.Pair(t)
			var found config.Findings
			if err := node.Do(func() error {
				for address := range strings.SplitSeq(c.addresses, ",") {
					if err := exec.Command("ip", strings.Fields("address add dev eth0 "+address)...).Run(); err != nil {
						return err
					}
				}
				found = leaseFindings(conf, dir)
				return nil
			}); err != nil {
				t.Fatal(err)
			}
			if c.want == "" && len(found) > 0 || c.want != "" && (len(found) != 1 || found.ExitCode() != 0 || !strings.Contains(found[0].Text, c.want)) {
				t.Errorf("got %+v, want advice about %q", found, c.want)
			}
		})
	}
}
