package verbs

import (
	"context"
	"fmt"
	"net/netip"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/hosttest"
)

func initOn(ctx context.Context, p Program, args []string) error {
	i, err := p.parseInit(args, func(string, []string) int { return 0 })
	if err != nil {
		return err
	}
	return i.run(ctx)
}

const (
	initA      = "init --apply -y --node=a=192.0.2.11 --replication=a=198.51.100.11"
	initB      = " --node=b=192.0.2.12 --replication=b=198.51.100.12"
	initDB     = " --service=db --disk=/dev/sdb --vip=192.0.2.10/24"
	initFences = " --fence=a=fence_ipmilan:ip=203.0.113.11 --fence=b=fence_ipmilan:ip=203.0.113.12"
)

// servers returns two machines with the service db, which runs on a.
func servers(t *testing.T) *hosttest.World {
	w := hosttest.New(t, "a", "b")
	for _, n := range w.Nodes {
		n.Units["db.service"] = &hosttest.Unit{DataDir: "/srv/db", Enabled: true, Running: n.Name == "a"}
		n.Dirs["/srv/db"] = &hosttest.Data{}
		n.Disks["/dev/sdb"] = &hosttest.Disk{Size: 1 << 30}
	}
	w.Settle()
	return w
}

// after returns a world in which verbs have run on a.
func after(world func(*testing.T) *hosttest.World, lines ...string) func(*testing.T) *hosttest.World {
	return func(t *testing.T) *hosttest.World {
		w := world(t)
		for _, line := range lines {
			hb(t, w, "a", line)
		}
		return w
	}
}

func mirroredPair(t *testing.T) *hosttest.World { return after(servers, initA+initB+initDB)(t) }

var initRandom = regexp.MustCompile(`[0-9a-f]{40}|hb_init\.state.*`)

func withoutRandom(w *hosttest.World) string { return initRandom.ReplaceAllString(w.State(), "") }

// paired checks that db runs on a, and that b has the same files.
func paired(t *testing.T, w *hosttest.World) {
	t.Helper()
	runs("db", "a")(t, w)
	for _, name := range []string{hosttest.Dir + "/authkeys", hosttest.Dir + "/haext.cf", "/etc/drbd.conf"} {
		if a, b := w.Nodes["a"].Files[name], w.Nodes["b"].Files[name]; a != b {
			t.Fatalf("%s differs:\n%s\n%s", name, a, b)
		}
	}
}

// failsOver also checks that db runs on b with its data when a is gone.
func failsOver(t *testing.T, w *hosttest.World) {
	t.Helper()
	paired(t, w)
	w.PowerCycle("b")
	w.PowerCycle("a")
	runs("db", "b")(t, w)
}

func TestInitOneNode(t *testing.T) {
	scenario{world: servers, node: "a", line: initA + initDB, state: withoutRandom, check: func(t *testing.T, w *hosttest.World) {
		w.PowerCycle("a")
		runs("db", "a")(t, w)
		if w.Nodes["a"].Mounts["/srv/db"] != "/dev/drbd0" {
			t.Fatal("the data is not on the mirror")
		}
	}}.explore(t)
}

func TestInitTwoNodes(t *testing.T) {
	scenario{world: servers, node: "a", line: initA + initB + initDB + initFences, state: withoutRandom, check: paired}.explore(t)
}

func TestInitRefusals(t *testing.T) {
	for want, prepare := range map[string]func(*hosttest.World){
		"add --overwrite=/dev/sdb":                         func(w *hosttest.World) { w.Nodes["b"].Disks["/dev/sdb"].FS = &hosttest.Data{} },
		"ssh root@a cat .ssh/id_ed25519.pub | ssh root@b ": func(w *hosttest.World) { w.Nodes["b"].Off = true },
		"no interface in the same netw":                    func(w *hosttest.World) { delete(w.Nodes["b"].Links, "eth1") },
		"already set up": func(w *hosttest.World) { // The cluster may run on the peer while this node is stopped.
			hb(t, w, "a", initA+initB+initDB+initFences)
			w.Nodes["a"].StopDaemon()
			w.Settle()
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := servers(t)
			prepare(w)
			refused(t, w, "a", initA+initB+initDB, want)
		})
	}
}

func TestInitTakesTheLockOfTheVerbs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := servers(t)
		_ = w.Run("b", hosttest.Fault{}, func(ctx context.Context, network host.Network) error {
			_, _, err := network.Local().Lock(ctx, "hb restore")
			refused(t, w, "a", initA+initB+initDB, "another hb command is running on b")
			return err
		})
	})
}

func ipv6Servers(t *testing.T) *hosttest.World {
	w := servers(t)
	for i, name := range []string{"a", "b"} {
		n := w.Nodes[name]
		for link := range 2 {
			n.Links[fmt.Sprint("eth", link)] = []netip.Prefix{netip.MustParsePrefix(fmt.Sprintf("fe80::%d/64", i+1)), netip.MustParsePrefix(fmt.Sprintf("2001:db8:%d::1%d/64", link+1, i+1))}
		}
		n.Gateways = []netip.Addr{netip.MustParseAddr("2001:db8:1::1")}
	}
	return w
}

func TestInitWithOnlyIPv6(t *testing.T) {
	const first = "init --apply -y --node=a=2001:db8:1::11 --replication=a=2001:db8:2::11 --service=db --disk=/dev/sdb --vip=2001:db8:1::10/64"
	for want, lines := range map[string][]string{
		"\nping6 2001:db8:1::1 ":          {first + " --node=b=2001:db8:1::12 --replication=b=2001:db8:2::12"},
		"\nmcast6 eth1 ff02::1 694 1 1\n": {first, "node add b -y"},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := after(ipv6Servers, lines...)(t)
			if b := w.Nodes["b"].Files; !strings.Contains(b[hosttest.Dir+"/ha.cf"], want) || strings.Contains(b[hosttest.Dir+"/ha.cf"], "bcast") || !strings.Contains(b["/etc/drbd.conf"], "ipv6 [2001:db8:2::12]:7788") {
				t.Fatal(w.State())
			}
			failsOver(t, w)
		})
	}
}

func TestInitRemembersAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := servers(t)
		talk := func(input string) string {
			var out strings.Builder
			_ = w.Run("a", hosttest.Fault{}, func(ctx context.Context, network host.Network) error {
				return initOn(ctx, Program{Dir: hosttest.Dir, Network: network, Terminal: true, In: strings.NewReader(input), Out: &out, Err: &out}, []string{"--apply"})
			})
			return out.String()
		}
		w.Nodes["b"].Off = true
		talk("\nadmin@b\n\ndb\n\n\nfence_x:ip=a,username=u\nfence_x:ip=b,password=hunter2\n\n\n\n")
		out := talk(strings.Repeat("\n", 12))
		for _, want := range []string{"[admin@b]: Using admin@b=192.0.2.12.", "[fence_x:ip=a,username=u]: ", "powers off b [Enter for none]: "} {
			if !strings.Contains(out, want) {
				t.Errorf("%q is missing:\n%s", want, out)
			}
		}
	})
}

func setLinks(n *hosttest.Node, links string) {
	clear(n.Links)
	for word := range strings.FieldsSeq(links) {
		name, address, _ := strings.Cut(word, "=")
		n.Links[name] = []netip.Prefix{netip.MustParsePrefix(address)}
	}
}

var mediumLine = regexp.MustCompile(`(?m)^.cast[^#\n]*`)

func TestInitChoosesMediaThatWork(t *testing.T) {
	const plain = "init --apply -y --node=a=192.0.2.11 --node=b=192.0.2.12 --service=db --disk=/dev/sdb --vip=none"
	for _, c := range []struct {
		a, b       string // These are the nodes' interfaces.
		broadcasts bool
		want       string // This is in the ha.cf of b.
	}{
		{"eth0=192.0.2.11/24", "eth0=192.0.2.12/24", true, "bcast eth0"},
		{"eth0=192.0.2.11/24", "ens3=192.0.2.12/24", false, "ucast ens3 192.0.2.11 ucast ens3 192.0.2.12"},
		{"eth0=192.0.2.11/24 eth1=10.0.0.1/24", "eth0=192.0.2.12/24 eth1=10.0.0.2/24", false, "ucast eth0 192.0.2.11 ucast eth0 192.0.2.12 ucast eth1 10.0.0.1 ucast eth1 10.0.0.2"},
		{"eth0=203.0.113.5/32 eth1=192.0.2.11/32", "eth1=198.51.100.7/32 eth0=192.0.2.12/32", true, "ucast eth0 192.0.2.11 ucast eth0 192.0.2.12"},
		{"eth0=203.0.113.5/24 wg0=192.0.2.11/24", "eth0=198.51.100.7/24 wg0=192.0.2.12/24", true, "ucast wg0 192.0.2.11 ucast wg0 192.0.2.12"},
	} {
		inBubble(t, servers, func(t *testing.T, w *hosttest.World) {
			setLinks(w.Nodes["a"], c.a)
			setLinks(w.Nodes["b"], c.b)
			w.NoBroadcasts = !c.broadcasts
			said := hb(t, w, "a", plain)
			if got := strings.Join(strings.Fields(strings.Join(mediumLine.FindAllString(w.Nodes["b"].Files[hosttest.Dir+"/ha.cf"], -1), " ")), " "); got != c.want {
				t.Errorf("%+v: got %q", c, got)
			}
			if !strings.Contains(w.Nodes["b"].Files[hosttest.Dir+"/haext.cf"], "\nreachable_at_node db ") {
				t.Error("nothing tests the ports of a group without a virtual IP")
			}
			if one := !strings.Contains(c.a, "10.0.0.1"); strings.Contains(said, "only one network") != one {
				t.Errorf("%+v: hb has said %s", c, said)
			}
		})
	}
}

func TestInitRefusesADeadLinkWhileTheServiceRuns(t *testing.T) {
	for want, prepare := range map[string]func(*testing.T, *hosttest.World) string{
		`b: the heartbeats that a sends on eth1 do not arrive, and this node's firewall has "udp dport { 694, 695 } drop"`: func(_ *testing.T, w *hosttest.World) string {
			w.Nodes["b"].Filtered = []string{"eth1"}
			w.Nodes["b"].FirewallRules.Drops = []string{"hook input priority 0; policy drop;", "udp dport 6940 drop", "tcp dport 694 drop", "udp dport { 694, 695 } drop"}
			return initA + initB + initDB
		},
		`use one line "ucast eth0 ADDRESS"`: func(t *testing.T, w *hosttest.World) string {
			w.NoBroadcasts = true
			hb(t, w, "a", strings.Replace(initA, "--apply ", "", 1)+initB+initDB)
			return "init --apply -y"
		},
	} {
		inBubble(t, servers, func(t *testing.T, w *hosttest.World) {
			refused(t, w, "a", prepare(t, w), want)
		})
	}
}
