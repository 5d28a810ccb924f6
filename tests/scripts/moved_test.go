package scripts

import (
	"os"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/node/resource"
)

// withInterface makes the interface vip0 for one test. A test may rename it to lan0 and add the bridge br7.
func withInterface(t *testing.T) {
	t.Helper()
	command(t, "sh", "-ec", "ip link add vip0 type veth peer name vip1; ip link set vip0 up; ip link set vip1 up")
	t.Cleanup(func() { command(t, "sh", "-c", "ip link del br7; ip link del vip1") })
}

// Both the script and its twin in the daemon find a virtual IP that is no longer on the interface of haresources.
func TestStopFindsAVirtualIPThatHasMoved(t *testing.T) {
	linkedPrograms(t)
	agent, _ := newAgent(t)
	for _, c := range []struct{ script, cidr, move string }{
		{"IPaddr2", "10.55.0.5/24", "ip link set vip0 down; ip link set vip0 name lan0; ip link set lan0 up"},
		{"IPv6addr", "fd55::5/64", "ip link set vip0 down; ip link set vip0 name lan0; ip link set lan0 up; ip addr replace fd55::5/64 dev lan0"},
		{"IPaddr", "10.55.0.5/24", "ip link add br7 type bridge; ip link set vip0 master br7; ip addr flush dev vip0; ip addr add 10.55.0.5/24 dev br7"},
	} {
		word, there := c.cidr+"/vip0", has(strings.Split(c.cidr, "/")[0])
		for name, do := range map[string]func(t *testing.T, op string) int{
			"script": func(t *testing.T, op string) int { return run(t, c.script, word, op).exit },
			"daemon": func(t *testing.T, op string) int {
				answer, ok := agent.Run("/etc/ha.d/resource.d/"+c.script, []string{word, op}, scriptEnv)
				if !ok {
					t.Errorf("%s is left to the script", op)
				}
				return answer.Exit
			},
		} {
			t.Run(c.script+" by the "+name, func(t *testing.T) {
				withInterface(t)
				do(t, "start")
				command(t, "sh", "-ec", c.move)
				if exit := do(t, "status"); exit != 0 {
					t.Errorf("status exits with %d, but the address is there", exit)
				}
				if exit := do(t, "stop"); exit != 0 || there() {
					t.Errorf("stop exits with %d and leaves:\n%s", exit, command(t, "ip", "-o", "addr"))
				}
			})
		}
	}
}

// A real server behind a load balancer keeps a copy of the virtual IP on an interface that does not answer ARP.
func TestStopSparesTheCopyOfARealServer(t *testing.T) {
	linkedPrograms(t)
	withInterface(t)
	agent, _ := newAgent(t)
	command(t, "sh", "-ec", "ip link set vip1 arp off; ip addr add 10.55.0.5/32 dev vip1")
	run(t, "IPaddr2", "10.55.0.5/24/vip0", "stop").ok(t)
	agent.Run("/etc/ha.d/resource.d/IPaddr2", []string{"10.55.0.5/24/vip0", "stop"}, scriptEnv)
	if !has("10.55.0.5")() {
		t.Error("the copy is gone")
	}
}

func TestAddressLeftByAForeignScriptIsRemoved(t *testing.T) {
	withInterface(t)
	agent, _ := newAgent(t)
	script := "/etc/ha.d/resource.d/IPaddr2"
	text := read(script)
	if err := os.WriteFile(script, []byte("#!/bin/sh\nexit 0\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = os.WriteFile(script, []byte(text), 0o755) }()
	r, err := resource.New(resource.Options{Node: "node1", Addresses: agent})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = r.Close() }()
	command(t, "ip", "addr", "add", "10.55.0.5/24", "dev", "vip0")
	g := resource.Group{Node: "node1", Resources: []resource.Resource{resource.ParseWord("IPaddr2::10.55.0.5/24/renamed0")}}
	if res := r.GiveGroup(t.Context(), g, resource.GroupOptions{}); !res.OK || has("10.55.0.5")() {
		t.Errorf("%+v leaves:\n%s", res, command(t, "ip", "-o", "addr"))
	}
}

func TestLabelOfAnAlternativeName(t *testing.T) {
	announcers(t)
	withInterface(t)
	command(t, "ip", "link", "property", "add", "dev", "vip0", "altname", "enp5s0")
	cycle(t, has("10.55.0.5"), "IPaddr", "10.55.0.5/24/enp5s0")
	run(t, "IPaddr", "10.55.0.5/24/enp5s0", "start").ok(t)
	if out := command(t, "ip", "-o", "addr", "show", "dev", "vip0"); !strings.Contains(out, " vip0:0") {
		t.Errorf("want the label vip0:0:\n%s", out)
	}
}
