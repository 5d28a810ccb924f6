package config_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/fence"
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
	const either = `; write "stonith_host serv-a %s ..." if it resets serv-b, or "stonith_host serv-b %[1]s ..." if it resets serv-a`
	for _, c := range []struct{ nodes, lines, want string }{
		{two, "stonith_host * fence_ipmilan ip=10.0.1.2 password=secret\n",
			"FAIL /etc/ha.d/ha.cf:4:16: fence_ipmilan resets one machine, whatever name it is told, and nothing says which: it may be this one" + fmt.Sprintf(either, "fence_ipmilan")},
		{two, "stonith_host serv-a fence_ipmilan ip=10.0.1.2\nstonith_host serv-b fence_ipmilan ip=10.0.1.1\n", ""},
		{two, "stonith_host * external/ipmi hostname=serv-b ipaddr=10.0.1.2\nstonith_host * external/ipmi serv-a 10.0.1.1 admin secret lan\n", ""},
		{two, "stonith_host serv-a external/ipmi hostname=serv-a ipaddr=10.0.1.2\n",
			"FAIL /etc/ha.d/ha.cf:4:21: external/ipmi is to be used by serv-a, and resets serv-a itself" + fmt.Sprintf(either, "external/ipmi")},
		{two, "stonith_host * external/ipmi ipaddr=10.0.1.2 passwd=secret\n",
			"FAIL /etc/ha.d/ha.cf:4:16: external/ipmi resets one machine, whatever name it is told, and nothing says which: it may be this one" + fmt.Sprintf(either, "external/ipmi")},
		{two, "stonith_host * external/ipmi 10.0.1.2 serv-b admin secret lan\n",
			"FAIL /etc/ha.d/ha.cf:4:16: external/ipmi resets none of the nodes serv-a serv-b: it is for 10.0.1.2" + fmt.Sprintf(either, "external/ipmi")},
		{two, "stonith_host * external/ipmi serv-b 10.0.1.2 admin secret\n",
			"FAIL /etc/ha.d/ha.cf:4:30: stonith_host: external/ipmi takes the values of hostname ipaddr userid passwd interface, in this order: interface is missing; `stonith -t external/ipmi -n` names them"},
		{two, "stonith_host * external/ipmi hostname=serv-a ipaddr=10.0.1.1\n",
			"WARN /etc/ha.d/ha.cf:4: no STONITH device resets serv-b from here: what it runs is not taken over when it dies; add a device that does"},
		{two, "stonith_host * apcmaster 10.0.1.9 apc apc\nstonith_host * fence_apc ip=10.0.1.9\n", ""}, // they are asked
		{two, "stonith_host * suicide\n", "WARN /etc/ha.d/ha.cf:4:16: suicide resets this node only, never a dead one; add a device that resets the other node\n" +
			"WARN /etc/ha.d/ha.cf:4: no STONITH device resets serv-b from here: what it runs is not taken over when it dies; add a device that does"},
		{three, "stonith_host serv-a fence_ipmilan ip=10.0.1.2\n",
			"FAIL /etc/ha.d/ha.cf:4:21: fence_ipmilan resets one machine, whatever name it is told, and nothing says which: it may be this one; " +
				"give it the parameter pcmk_host_list with the node that it resets, as in stonith_host * fence_ipmilan pcmk_host_list=serv-c ..."},
		{three, "stonith_host * fence_ipmilan ip=10.0.1.2 pcmk_host_list=serv-b\nstonith_host * fence_ipmilan ip=10.0.1.3 pcmk_host_list=serv-c\n", ""},
		{three, "stonith_host * external/ipmi hostname=serv-b ipaddr=10.0.1.2\n",
			"WARN /etc/ha.d/ha.cf:4: no STONITH device resets serv-c from here: what it runs is not taken over when it dies; add a device that does"},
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
		{"stonith external/ipmi /short", "FAIL /short:3: external/ipmi takes the values of hostname ipaddr userid passwd interface, in this order: userid is missing; line 4 of /etc/ha.d/ha.cf reads this file"},
		{"stonith fence_ipmilan /agent", "FAIL /agent:2: fence_ipmilan takes NAME=VALUE words only; put a value with spaces in quotes, and a comment on a line of its own; line 4 of /etc/ha.d/ha.cf reads this file"},
		{"stonith external/ipmi /other", `FAIL /etc/ha.d/ha.cf:4:23: stonith external/ipmi: the file of parameters "/other" cannot be read: permission denied; see to its permissions`},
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
