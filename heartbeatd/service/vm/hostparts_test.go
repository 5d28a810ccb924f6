package vm

import (
	"context"
	"errors"
	"strings"
	"testing"
)

// answering returns a node on which only the commands with these texts succeed.
func answering(name string, answers map[string]string) Node {
	return Node{name, func(_ context.Context, words ...string) (string, error) {
		for text, answer := range answers {
			if strings.Contains(strings.Join(words, " "), text) {
				return answer, nil
			}
		}
		return "", errors.New("failed")
	}}
}

func TestPartsOfOneHost(t *testing.T) {
	a := answering("a", map[string]string{"domcapabilities": "", "test -e": "", "nwfilter": "", "to 192.0.2.11": "eth0", "to 127.0.0.1": "lo",
		"--network=default": "<network><forward mode='nat'/></network>", "--network=lan": "<network><forward mode='bridge'/></network>"})
	b := answering("b", map[string]string{"domcapabilities": "", "cpu/cpu0": "", "cpu/cpu1": "", "to 127.0.0.1": "lo", ":5901": "LISTEN"})
	device := func(text string) string { return "<devices>" + text + "</devices>" }
	for inside, want := range map[string]string{
		device("<graphics autoport='yes'><listen address='192.0.2.11'/></graphics>"):                                               "the address 192.0.2.11 for its console, which is missing on b",
		device("<graphics listen='a.example.org'/>"):                                                                               "the address a.example.org",
		device("<graphics listen='192.0.2.10'/><graphics listen='127.0.0.1'/><graphics listen='0.0.0.0'/><graphics port='5902'/>"): "",
		device("<graphics port='5901' autoport='no'/>"):                                                                            "port 5901, which is in use on b",
		device("<interface type='network'><source network='default'/></interface>"):                                                "NAT network default",
		device("<interface type='network'><source network='lan'/></interface>"):                                                    "",
		device("<interface type='hostdev'/>"):                                                                                      "a network card of the host",
		device("<interface><filterref filter='own'/></interface>"):                                                                 "the network filter own",
		device("<serial type='dev'><source path='/dev/ttyUSB0'/></serial>"):                                                        "/dev/ttyUSB0",
		"<cputune><vcpupin cpuset='0-7'/></cputune>":                                                                               "cpu7",
		"<cputune><vcpupin cpuset='0-1,^7'/></cputune>":                                                                            "",
		"<numatune><memory nodeset='1'/></numatune>":                                                                               "node1",
		"<sysinfo><entry file='/a.ign'/><entry file='/srv/vm/web/b.ign'/></sysinfo>":                                               "/a.ign",
		"<os><acpi><table>/slic.dat</table></acpi></os>":                                                                           "/slic.dat",
		"<q:commandline xmlns:q='http://libvirt.org/schemas/domain/qemu/1.0'/>":                                                    "its own arguments",
	} {
		g := &Guest{holder: a, dir: Dir("web"), def: mustParse(t, inside)}
		list := append(append(g.Problems(t.Context()), g.Lacks(t.Context(), a, 0)...), g.Lacks(t.Context(), b, 0)...)
		if want == "" && len(list) > 0 || want != "" && (len(list) != 1 || !strings.Contains(list[0].Text, want)) {
			t.Errorf("%s: got %+v, want %q", inside, list, want)
		}
	}
}

func TestOldLibvirtIsRefusedBeforeTheShutdown(t *testing.T) {
	n := answering("a", map[string]string{"help undefine": "--keep-nvram", "list": ""})
	if err := n.checkRetirable(t.Context(), "web", domain{uuid: testUUID}); err == nil || !strings.Contains(err.Error(), "too old") {
		t.Errorf("got %v", err)
	}
}
