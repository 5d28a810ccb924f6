package config_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/config"
)

func fencing(self, nodes, lines string, files map[string]string) (*config.HA, []string) {
	ha, found := config.ParseHA("/etc/ha.d/ha.cf", []byte("logfacility local0\nbcast eth0\nauto_failback on\n"+lines+"node "+nodes+"\n"), fenceEnv(self, files))
	var out []string
	for _, f := range found {
		if f.Level >= config.Warn {
			out = append(out, f.Level.String()+" "+f.Sentence())
		}
	}
	return ha, out
}

// A device that may be the node's own is refused, with the line to write instead; one that resets
// nobody is no good either.
func TestDevicesOfUnknownOwners(t *testing.T) {
	const two, three = "serv-a serv-b", "serv-a serv-b serv-c"
	const either = `; write "stonith_host serv-a %s ..." if the device fences serv-b, or "stonith_host serv-b %[1]s ..." if it fences serv-a`
	for _, c := range []struct{ nodes, lines, want string }{
		{two, "stonith_host * fence_ipmilan ip=10.0.1.2 password=secret\n",
			"FAIL /etc/ha.d/ha.cf:4:16: fence_ipmilan always fences the same host, but the line does not say which one: it might be this node" + fmt.Sprintf(either, "fence_ipmilan")},
		{two, "stonith_host serv-a fence_ipmilan ip=10.0.1.2\nstonith_host serv-b fence_ipmilan ip=10.0.1.1\n", ""},
		{two, "stonith_host * external/ipmi hostname=serv-b ipaddr=10.0.1.2\nstonith_host * external/ipmi serv-a 10.0.1.1 admin secret lan\n", ""},
		{two, "stonith_host serv-a external/ipmi hostname=serv-a ipaddr=10.0.1.2\n",
			"FAIL /etc/ha.d/ha.cf:4:21: external/ipmi is configured for use by serv-a, but it fences serv-a itself" + fmt.Sprintf(either, "external/ipmi")},
		{two, "stonith_host * external/ipmi ipaddr=10.0.1.2 passwd=secret\n",
			"FAIL /etc/ha.d/ha.cf:4:16: external/ipmi always fences the same host, but the line does not say which one: it might be this node" + fmt.Sprintf(either, "external/ipmi")},
		{two, "stonith_host * external/ipmi 10.0.1.2 serv-b admin secret lan\n",
			"FAIL /etc/ha.d/ha.cf:4:16: external/ipmi fences none of the nodes serv-a serv-b: it lists 10.0.1.2" + fmt.Sprintf(either, "external/ipmi")},
		{two, "stonith_host * external/ipmi serv-b 10.0.1.2 admin secret\n",
			"FAIL /etc/ha.d/ha.cf:4:30: stonith_host: external/ipmi takes the values of hostname ipaddr userid passwd interface, in this order: interface is missing; `stonith -t external/ipmi -n` lists the parameters"},
		{two, "stonith_host * external/ipmi hostname=serv-a ipaddr=10.0.1.1\n",
			"WARN /etc/ha.d/ha.cf:4: this node has no device to fence serv-b, so there is no failover if serv-b dies; add a fence device for serv-b"},
		{two, "stonith_host * apcmaster 10.0.1.9 apc apc\nstonith_host * fence_apc ip=10.0.1.9\n", ""}, // they are asked
		{two, "stonith_host * suicide\n", "WARN /etc/ha.d/ha.cf:4:16: suicide only reboots this node, and cannot fence a dead peer; add a device that fences the peer\n" +
			"WARN /etc/ha.d/ha.cf:4: this node has no device to fence serv-b, so there is no failover if serv-b dies; add a fence device for serv-b"},
		{three, "stonith_host serv-a fence_ipmilan ip=10.0.1.2\n",
			"FAIL /etc/ha.d/ha.cf:4:21: fence_ipmilan always fences the same host, but the line does not say which one: it might be this node; " +
				"add the parameter pcmk_host_list with the node that the device fences, as in stonith_host * fence_ipmilan pcmk_host_list=serv-c ..."},
		{three, "stonith_host * fence_ipmilan ip=10.0.1.2 pcmk_host_list=serv-b\nstonith_host * fence_ipmilan ip=10.0.1.3 pcmk_host_list=serv-c\n", ""},
		{three, "stonith_host * external/ipmi hostname=serv-b ipaddr=10.0.1.2\n",
			"WARN /etc/ha.d/ha.cf:4: this node has no device to fence serv-c, so there is no failover if serv-c dies; add a fence device for serv-c"},
	} {
		if _, found := fencing("serv-a", c.nodes, c.lines, nil); strings.Join(found, "\n") != c.want {
			t.Errorf("%s:\n%s\nwant\n%s", c.lines, strings.Join(found, "\n"), c.want)
		}
	}
}

// cluster-glue reads one line of values; the names may stand there as well.
func TestStonithFile(t *testing.T) {
	files := map[string]string{
		"/values": "# the board of serv-b\nserv-b 10.0.1.2 admin secret lan\n",
		"/names":  "hostname=serv-b\nipaddr=10.0.1.2 userid=admin\npasswd=secret\n",
		"/short":  "\n\nserv-b 10.0.1.2\n",
		"/agent":  "ip=10.0.1.2\nsecret\n",
	}
	for _, c := range []struct{ line, want string }{
		{"stonith external/ipmi /values", ""},
		{"stonith external/ipmi /names", ""},
		{"stonith external/ipmi /short", "FAIL /short:3: external/ipmi takes the values of hostname ipaddr userid passwd interface, in this order: userid is missing; correct this parameter file, which line 4 of /etc/ha.d/ha.cf refers to"},
		{"stonith fence_ipmilan /agent", "FAIL /agent:2: fence_ipmilan takes NAME=VALUE words only; put a value with spaces in quotes, and a comment on a line of its own; correct this parameter file, which line 4 of /etc/ha.d/ha.cf refers to"},
		{"stonith external/ipmi /other", `FAIL /etc/ha.d/ha.cf:4:23: stonith external/ipmi: the parameter file "/other" cannot be read: permission denied; check the permissions of the file`},
	} {
		ha, found := fencing("serv-a", "serv-a serv-b", c.line+"\n", files)
		if strings.Join(found, "\n") != c.want {
			t.Errorf("%s:\n%s\nwant\n%s", c.line, strings.Join(found, "\n"), c.want)
			continue
		}
		if c.want != "" {
			continue
		}
		d := ha.Stonith[0].Device
		if targets, _ := ha.Members().Targets(d); !slices.Equal(targets, []string{"serv-b"}) || d.Params[0] != (fence.Param{Name: "hostname", Value: "serv-b"}) {
			t.Errorf("%s: resets %q with %+v", c.line, targets, d)
		}
	}
}
