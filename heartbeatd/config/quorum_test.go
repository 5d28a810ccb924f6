package config

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/quorum"
)

func TestQuorumLines(t *testing.T) {
	e, fs := ParseExt("haext.cf", []byte("witness GW.example.org:1694\nno_quorum Stop 30s # two rooms\n"))
	if len(fs) > 0 || e.Quorum.Policy != quorum.Stop || e.Quorum.Time != 30*time.Second || e.Quorum.WitnessAddr() != "GW.example.org:1694" {
		t.Errorf("%+v, %v", e.Quorum, fs)
	}
	if d := DefaultExt(); d.Quorum.Policy != quorum.Ignore {
		t.Errorf("without a line: %s", d.Quorum.Policy)
	}
}

func TestQuorumMistakes(t *testing.T) {
	two, three := "node serv-a serv-b\n", "node serv-a serv-b serv-c\n"
	for _, c := range []struct{ nodes, ext, want string }{
		{two, "no_quorum stop\n", `haext.cf:1:11: no_quorum: two nodes need a witness; without one, the surviving node would lose quorum when its peer fails; add "witness HOST", or write no_quorum freeze`},
		{two, "no_quorum stop\nwitness serv-b\n", `haext.cf:2:9: witness: serv-b is a node of the cluster, so its vote would be lost when that node fails; use a third host`},
		{three, "no_quorum stop\nwitness gw\n", `haext.cf:2:1: witness: three nodes decide by majority and do not use a witness; remove the line`},
		{two, "witness gw\n", `haext.cf:1:1: witness: the witness is not used while no_quorum is ignore; write no_quorum stop, or remove the line`},
		{two, "no_quorum suicide\n", `haext.cf:1:11: no_quorum: "suicide" is not one of ignore, freeze, stop; write no_quorum stop, which reboots the node if its resources do not stop in time`},
		{two, "no_quorum freeze 20s\nwitness gw\n", `haext.cf:1:18: no_quorum: the policy freeze does not take a time; only stop does; remove 20s`},
		{three, "no_quorum stop soon\n", `haext.cf:1:16: no_quorum: "soon" is not a valid time; write no_quorum stop 20s`},
		{three, "no_quorum stop 100ms\n", `haext.cf:1:16: no_quorum: 100ms is out of range for the time that the services get to stop; use a time from 5s to 1h, as in no_quorum stop 20s`},
		{two, "no_quorum stop\nwitness gw:694x\n", `haext.cf:2:9: witness: "694x" is not a valid port; use a port from 1 to 65535, or omit it to use 694`},
		{two, "no_quorum\n", `haext.cf:1:10: no_quorum: the policy is missing; write no_quorum stop 20s, no_quorum freeze or no_quorum ignore`},
		{three, "no_quorum freeze\n", ""},
		{two, "no_quorum freeze\nwitness 192.168.7.1\n", ""},
	} {
		env := Env{Hostname: "serv-a"}
		_, fs := Load(Files{HA: File{Name: "ha.cf", Data: []byte("bcast eth0\nauto_failback on\nlogfacility daemon\n" + c.nodes)},
			Ext: File{Name: "haext.cf", Data: []byte(c.ext)}, Authkeys: File{Data: []byte("auth 1\n1 sha1 x\n"), Mode: 0o600}, Haresources: File{Name: "haresources", Data: []byte("serv-a x\n")}}, env)
		var got []string
		for _, f := range fs {
			if f.Stage == StageExt {
				got = append(got, f.Sentence())
			}
		}
		if s := strings.Join(got, "\n"); s != c.want {
			t.Errorf("%q with %q:\n got %s\nwant %s", c.ext, c.nodes, s, c.want)
		}
	}
}

func TestQuorumLinesAreReadBack(t *testing.T) {
	for _, text := range []string{"no_quorum stop 5500ms\nwitness gw:694\n", "no_quorum freeze\nwitness [fe80::1]:1694\n", "no_quorum stop 20000ms\n", "no_quorum ignore\n"} {
		if e, fs := ParseExt("x", []byte(text)); len(fs) > 0 || e.Quorum.String() != text {
			t.Errorf("%q is %q, %v", text, e.Quorum.String(), fs)
		}
	}
}
