package verbs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/hosttest"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
	"example.org/classicha.git/tests/kit/spellings"
)

func TestNodeAdd(t *testing.T) {
	scenario{world: after(servers, initA+initDB), node: "a", line: "node add b -y" + initFences, state: withoutRandom, check: paired}.explore(t)
}

func TestTheSecondServerGetsUnicastWhereBroadcastsDoNotArrive(t *testing.T) {
	for dropped, want := range map[bool]string{
		false: "bcast eth0 bcast eth1",
		true:  "ucast eth0 192.0.2.11 ucast eth0 192.0.2.12 ucast eth1 198.51.100.11 ucast eth1 198.51.100.12",
	} {
		inBubble(t, after(servers, initA+initDB), func(t *testing.T, w *hosttest.World) {
			w.NoBroadcasts = dropped
			hb(t, w, "a", "node add b -y"+initFences)
			for _, node := range []string{"a", "b"} {
				lines := mediumLine.FindAllString(w.Nodes[node].Files[hosttest.Dir+"/ha.cf"], -1)
				if got := strings.Join(strings.Fields(strings.Join(lines, " ")), " "); got != want {
					t.Errorf("%s has %q, want %q", node, got, want)
				}
			}
		})
	}
}

func TestNodeAddAsksForThePasswordOfABMC(t *testing.T) {
	inBubble(t, replacedStandby, func(t *testing.T, w *hosttest.World) {
		var out strings.Builder
		err := w.Run("a", hosttest.Fault{}, func(ctx context.Context, network host.Network) error {
			p := Program{Dir: hosttest.Dir, Network: network, Terminal: true, In: strings.NewReader("hunter2\ny\n"), Out: &out, Err: &out}
			return p.run(ctx, nodeAddVerb, []string{"b", "--fence=b=fence_ipmilan:ip=203.0.113.14,username=admin"})
		})
		if err != nil || strings.Contains(out.String(), "hunter2") {
			t.Fatalf("%v\n%s", err, &out)
		}
		wantText(t, w, "ab", fenceSecret, "password=hunter2", true)
		wantText(t, w, "ab", haCF, "hunter2", false)
	})
}

func TestBothDisksAreErasedAtTheSameTime(t *testing.T) {
	inBubble(t, servers, func(t *testing.T, w *hosttest.World) {
		var ended []time.Time
		w.After = func(request string) {
			if strings.HasSuffix(request, ".Zero") {
				ended = append(ended, time.Now())
			}
		}
		hb(t, w, "a", initA+" --node=b=192.0.2.12 --replication=b=198.51.100.12"+initDB+initFences)
		if len(ended) != 2 || ended[1].Sub(ended[0]) >= hosttest.ZeroTime {
			t.Errorf("by the simulated clock, the disks were zeroed at %v", ended)
		}
	})
}

func replacedStandby(t *testing.T) *hosttest.World {
	w := pair(t)
	w.Replace("b")
	w.Settle()
	return w
}

func TestNodeAddReplaces(t *testing.T) {
	scenario{world: replacedStandby, node: "a", line: "node add b -y", check: paired}.explore(t)
}

func TestNodeAddRefusesBeforeItsFirstStep(t *testing.T) {
	for want, prepare := range map[string]func(a, b *hosttest.Node){
		"the program /usr/local/bin/db or its interpreter is missing": func(a, _ *hosttest.Node) {
			a.Units["db.service"].Program, a.Files["/usr/local/bin/db"] = "/usr/local/bin/db", ""
		},
		"b has Heartbeat 3.0.6; install heartbeatd": func(_, b *hosttest.Node) { b.Installed = host.Software{Program: host.Heartbeat, Version: "3.0.6"} },
		"a sends heartbeats on eth0":                func(_, b *hosttest.Node) { delete(b.Links, "eth0") },
		"configuration of another cluster":          func(_, b *hosttest.Node) { b.Files[hosttest.Dir+"/ha.cf"] = "node b c\n" },
	} {
		synctest.Test(t, func(t *testing.T) {
			w := replacedStandby(t)
			prepare(w.Nodes["a"], w.Nodes["b"])
			refused(t, w, "a", "node add b -y", want)
		})
	}
}

// renamed returns a world in which the second node has other names for eth0 and eth1.
func renamed(world func(*testing.T) *hosttest.World, first, second string) func(*testing.T) *hosttest.World {
	return func(t *testing.T) *hosttest.World {
		w := world(t)
		b := w.Nodes["b"]
		b.Links = map[string][]netip.Prefix{first: b.Links["eth0"], second: b.Links["eth1"]}
		w.Nodes["a"].Devices, b.Devices = []string{"eth0", "eth1"}, []string{first, second}
		return w
	}
}

func TestNodesWithOtherInterfaceNames(t *testing.T) {
	unicast := func(t *testing.T) *hosttest.World {
		w := after(servers, initA+initDB)(t)
		a, file := w.Nodes["a"], hosttest.Dir+"/ha.cf"
		a.Files[file] = strings.Replace(a.Files[file], "bcast eth1", "ucast eth1 198.51.100.11", 1)
		hb(t, w, "a", "apply -y")
		return w
	}
	replaced := func(t *testing.T) *hosttest.World { // Unlike replacedStandby, this cluster has a history of changes.
		w := after(mirroredPair, "stop db -y", "start db -y")(t)
		w.Replace("b")
		return w
	}
	newCards := func(t *testing.T) *hosttest.World {
		w := mirroredPair(t)
		w.Nodes["b"].StopDaemon()
		return w
	}
	for name, c := range map[string]struct {
		world      func(*testing.T) *hosttest.World
		line, want string
	}{
		"init":        {renamed(servers, "eno1", "enp3s0"), initA + initB + initDB, "\nbcast enp3s0\n"},
		"second node": {renamed(after(servers, initA+initDB), "eno1", "enp3s0"), "node add b -y" + initFences, "\nbcast enp3s0\n"},
		"replacement": {renamed(replacedStandby, "eno1", "enp3s0"), "node add b -y", "\nbcast eno1\nbcast enp3s0\n"},
		"history":     {renamed(replaced, "eno1", "enp3s0"), "node add b -y", "\nbcast enp3s0\n"},
		"new cards":   {renamed(newCards, "eno1", "enp3s0"), "node add b -y", "\nbcast enp3s0\n"},
		"swapped":     {renamed(unicast, "eth1", "eth0"), "node add b -y", "\nucast eth0 198.51.100.11\n"},
		"restore":     {renamed(lostCluster, "eno1", "enp3s0"), "restore extract vault -y", "\nbcast enp3s0\n"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := c.world(t)
				hb(t, w, "a", c.line)
				hb(t, w, "b", "stop db -y")
				hb(t, w, "a", "start db -y")
				if got := w.Nodes["b"].Files[hosttest.Dir+"/ha.cf"]; !strings.Contains(got, c.want) {
					t.Fatalf("%q is missing:\n%s", c.want, got)
				}
				failsOver(t, w)
			})
		})
	}
}

// TestSpellingsOfAUnitThatIsCopied is the column of hb node add for a server that gets the unit file from the verb.
func TestSpellingsOfAUnitThatIsCopied(t *testing.T) {
	preview := func(s spellings.Service, file string) (err error) {
		synctest.Test(t, func(t *testing.T) {
			w := hosttest.New(t, "a", "b")
			a := w.Nodes["a"]
			a.Units[s.Unit], a.Files[file] = &hosttest.Unit{}, "text"
			hb(t, w, "a", initA+" --vip=none")
			a.Files[hosttest.Dir+"/haresources"] = "a " + s.Word + "\n"
			a.Files[hosttest.Dir+"/haext.cf"] += "same " + file + "\n"
			hb(t, w, "a", "apply -y")
			_, err = hbWith(w, "a", hosttest.Fault{}, "node add b -n")
		})
		return err
	}
	for _, s := range spellings.Services() {
		if err := preview(s, "/etc/systemd/system/"+cmp.Or(systemd.Template(s.Unit), s.Unit)); !errors.Is(err, run.ErrPreview) {
			t.Errorf("%s: %v", s.Word, err)
		}
	}
	if err := preview(spellings.Services()[0], "/etc/default/mailer"); !strings.Contains(fmt.Sprint(err), "no usable unit for mailer") {
		t.Errorf("a file of settings was taken for the service: %v", err)
	}
}

func TestAPeerWithOtherInterfaceNamesGetsCorrectedLinks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := renamed(servers, "eno1", "enp3s0")(t)
		b, file := w.Nodes["b"], hosttest.Dir+"/ha.cf"
		b.Files[file] = "bcast eno1\nnode a\nnode b\n" // An earlier attempt has written it.
		hb(t, w, "a", initA+initB+initDB)
		if !strings.Contains(b.Files[file], "\nbcast enp3s0\n") {
			t.Fatal(b.Files[file])
		}
	})
}

// TestTheLoginMustNotDependOnTheMirror covers a mirrored /home, which the standby cannot read.
func TestTheLoginMustNotDependOnTheMirror(t *testing.T) {
	const home, want = " --service=db --disk=/dev/sdb:/home", "/home/admin/.ssh/authorized_keys"
	synctest.Test(t, func(t *testing.T) {
		w := hosttest.New(t, "a", "b")
		for _, n := range w.Nodes {
			n.Units["db.service"], n.Dirs["/home"], n.Disks["/dev/sdb"] = &hosttest.Unit{DataDir: "/home"}, &hosttest.Data{}, &hosttest.Disk{Size: 1 << 30}
		}
		refused(t, w, "a", initA+strings.Replace(initB, "=b=", "=admin@b=", 1)+home, want)
		hb(t, w, "a", initA+home)
		refused(t, w, "a", "node add admin@b -y", want)
	})
	synctest.Test(t, func(t *testing.T) { hb(t, servers(t), "a", initA+strings.Replace(initB, "=b=", "=admin@b=", 1)+initDB) })
}

func TestAReplacementGetsTheSnapshotStoreThatBackupsNeed(t *testing.T) {
	const lines = "snapshot-store r0 /var/lib/drbdd/r0.snap 1G\nsnapshot r0 every=1h keep=48h\n"
	inBubble(t, replacedStandby, func(t *testing.T, w *hosttest.World) {
		rewrite(w, "a", drbddCF, "", lines)
		hb(t, w, "a", "apply -y --without=b")
		hb(t, w, "a", "node add b -y")
		wantText(t, w, "b", drbddCF, lines, true)
	})
}
