package tools

import (
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/fencing/fencer"
)

// fenceConfig reads stonith lines as node a of two. The name of an agent tells its metadata.
func fenceConfig(lines string) (*config.Config, config.Findings) {
	env := config.Env{Hostname: "a", FenceAgent: func(name string) fence.Ability {
		return map[string]fence.Ability{
			"fence_pdu": {Plugs: true, Lists: true}, "fence_offonly": {Plugs: true, OffOnly: true}, "fence_kdump": {OffOnly: true},
			"fence_fabric": {Plugs: true, OffOnly: true, Fabric: true}, "fence_scsi": {Plugs: true, OffOnly: true, Fabric: true, OnTarget: true},
		}[name]
	}, ReadFile: func(string) ([]byte, error) { return []byte("pcmk_host_list=b\n"), nil }}
	ha, found := config.ParseHA("ha.cf", []byte("logfacility local0\nbcast eth0\nauto_failback on\nnode a b\n"+lines+"\n"), env)
	return &config.Config{HA: ha, Ext: config.DefaultExt()}, found
}

// fenceReport is the warnings and failures as text.
func fenceReport(found config.Findings) (text string) {
	for _, f := range found {
		if f.Level >= config.Warn {
			text += f.Level.String() + " " + f.Text + "; " + f.Remedy + "\n"
		}
	}
	return text
}

// None of these lines may refuse the start, because an older release has started with them.
func TestFenceLinesStartWithAFinding(t *testing.T) {
	for line, want := range map[string]string{
		`* fence_pdu pcmk_host_map="a:1;b:2" password="se cr#et" pcmk_reboot_action=off`: "",
		`* fence_fabric pcmk_host_list=a,b action=off`:                                   "",
		`a fence_bmc password=se#cret`:                                                   "WARN stonith_host: the # inside a word",
		`a fence_bmc password='secret'`:                                                  "WARN the quotes around the value of password",
		`a fence_bmc pcmk_delay_base=15`:                                                 "stonith_delay",
		`* fence_offonly pcmk_host_list=b`:                                               "WARN fence_offonly has no reboot action",
		`* fence_fabric pcmk_host_list=b`:                                                "FAIL fence_fabric has no reboot action",
		`* fence_scsi pcmk_host_list=a,b action=off`:                                     "FAIL fence_scsi requires each node to unfence itself",
		`* fence_pdu pcmk_host_map=a:1;b:1`:                                              "FAIL fence_pdu is not used for b",
		`* fence_bmc pcmk_host_map="a:1;b:2"`:                                            "FAIL fence_bmc always fences the same host",
		`* fence_kdump pcmk_host_list=b`:                                                 "WARN this node has no device to fence b",
	} {
		_, found := fenceConfig("stonith_host " + line)
		got := fenceReport(found)
		if found.Refused() || !strings.Contains(got, want) || (got == "") != (want == "") || strings.Contains(got, "cret") {
			t.Errorf("%s: refused %v, findings %q, want %q", line, found.Refused(), got, want)
		}
	}
}

func TestEveryNodeNeedsADevice(t *testing.T) {
	for lines, want := range map[string]string{
		"stonith_host * fence_pdu pcmk_host_map=a:1;b:2":               "",
		"stonith_host a fence_bmc ip=b\nstonith_host b fence_bmc ip=a": "",
		"stonith fence_bmc /etc/ha.d/bmc":                              "", // The file of b is not known here.
		"stonith_host a fence_bmc ip=b":                                "FAIL no other node can fence a",
		"stonith_host * fence_pdu pcmk_host_map=b:2":                   "FAIL no other node can fence a",
		"stonith_host * fence_pdu pcmk_host_map=a:1":                   "FAIL a cannot fence b",
		"stonith_host * fence_kdump pcmk_host_list=a,b":                "FAIL a cannot fence b: fence_kdump only confirms a crash",
	} {
		c, _ := fenceConfig(lines)
		got := fenceReport(unfenced(c.HA, fencer.New(c, nil, silent{}, "", nil)))
		if !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: got %q, want %q", lines, got, want)
		}
	}
	c, _ := fenceConfig("stonith_host b fence_bmc ip=a")
	if found := Fencing("", "", true)(c, nil); found.Worst() != config.Fail {
		t.Errorf("a node without any device: %v", found)
	}
}
