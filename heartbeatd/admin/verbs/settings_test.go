package verbs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"example.org/classicha.git/heartbeatd/admin/design"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/hosttest"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/admin/setup"
	"example.org/classicha.git/heartbeatd/config"
)

var bmcs = []string{"a=fence_ipmilan:ip=203.0.113.111", "b=fence_ipmilan:ip=203.0.113.112"}

// addManagementNetwork connects a and b to it, and adds the machine w there.
func addManagementNetwork(w *hosttest.World) {
	w.AddWitnessHost("w")
	for i, name := range []string{"a", "b"} {
		w.Nodes[name].Links["eth2"] = []netip.Prefix{netip.MustParsePrefix(fmt.Sprintf("203.0.113.%d/24", 11+i))}
	}
	w.Nodes["w"].Links["eth0"] = []netip.Prefix{netip.MustParsePrefix("203.0.113.101/24")}
}

// filesOfInit returns what hb init writes with the options that stand for these verbs.
func filesOfInit(verbs []string) (files.Set, error) {
	a := &setup.Answers{Links: []string{"eth0", "eth1"}, Keys: []byte("auth 1\n1 sha1 0123456789abcdef0123456789abcdef\n"), Secret: "secret"}
	err := a.AddNode("a=198.51.100.11")
	for _, verb := range verbs {
		switch verb {
		case "node":
			err = errors.Join(err, a.AddNode("b=198.51.100.12"))
		case "fenced node":
			err = errors.Join(err, a.AddNode("b=198.51.100.12"), a.AddDevice(bmcs[0]), a.AddDevice(bmcs[1]))
		case "witness":
			err = errors.Join(err, a.SetWitness("w"))
		case "add":
			err = errors.Join(err, a.SetDisk("/dev/sdb:/srv"), a.SetAddress("192.0.2.10/24"))
		}
	}
	if len(a.ManagementHosts()) > 0 {
		a.Links = append(a.Links, "eth2")
	}
	a.Pausable = a.Disk != ""
	set := files.Set{}
	for _, f := range a.Files() {
		set[f.Name] = f.Text
	}
	return set, err
}

// editAs makes the edits of a verb.
func (c *call) editAs(ctx context.Context, verb string, set files.Set) (files.Set, error) {
	conf, err := set.Config(c.Env())
	mirrors, drbdErr := set.DRBD(c.Env(), "a")
	if err := cmp.Or(err, drbdErr); err != nil {
		return nil, err
	}
	switch verb {
	case "witness":
		set, d, err := c.witnessDifference(ctx, set, conf, mirrors, "w")
		if err != nil {
			return nil, err
		}
		stages, err := c.stages(set, d)
		return stages[design.Rely], err
	case "add":
		a := &setup.Answers{Secret: "secret"}
		for i, node := range conf.HA.Nodes {
			err = errors.Join(err, a.AddNode(fmt.Sprintf("%s=198.51.100.%d", node, 11+i)))
		}
		err = errors.Join(err, a.SetDisk("/dev/sdb:/srv"), a.SetAddress("192.0.2.10/24"))
		next, _, editErr := withAddition(set, c.Env(), a.Addition(conf))
		if err := cmp.Or(err, editErr); err != nil {
			return nil, err
		}
		next, _, err = c.withGroupSettings(ctx, set, next)
		return next, err
	}
	c.options = nil
	if verb == "fenced node" {
		c.options = map[string][]string{"fence": bmcs}
	}
	joined, err := withNode(set, c.Env(), server{name: "a"}, server{name: "b"}, netip.MustParseAddr("198.51.100.12"))
	if err == nil {
		joined, _, err = c.withGroupSettings(ctx, set, joined)
	}
	if err != nil {
		return nil, err
	}
	return c.withFencing(ctx, joined)
}

// statements returns all that the files say, in an order that does not depend on theirs.
func statements(set files.Set, env files.Env) (list []string, err error) {
	for _, name := range []string{config.HACfName, config.ExtName} {
		for _, words := range set.Find(name) {
			list = append(list, strings.Join(words, " "))
		}
	}
	c, err := design.Read(set, env)
	for k, value := range c.Present {
		if k.File == design.DRBDConf {
			list = append(list, k.Statement(value))
		}
	}
	slices.Sort(list)
	return list, err
}

func TestEveryOrderGivesTheSettingsOfOneInit(t *testing.T) {
	orders := [][]string{
		{"N", "add"}, {"add", "N"}, {"N", "witness"},
		{"N", "witness", "add"}, {"N", "add", "witness"}, {"add", "N", "witness"},
	}
	w := hosttest.New(t, "a", "b")
	addManagementNetwork(w)
	err := w.Run("a", hosttest.Fault{}, func(ctx context.Context, network host.Network) error {
		c := &call{Session: run.New(network, hosttest.Dir, run.Options{Out: io.Discard})}
		if err := c.Join(ctx, "b", "b"); err != nil {
			return err
		}
		for _, node := range []string{"node", "fenced node"} {
			for _, order := range orders {
				order = slices.Clone(order)
				order[slices.Index(order, "N")] = node
				for inInit := range len(order) {
					if err := c.compareWithInit(ctx, order, inInit); err != nil {
						t.Errorf("hb init with %q, and then %q: %v", order[:inInit], order[inInit:], err)
					}
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func (c *call) compareWithInit(ctx context.Context, order []string, inInit int) error {
	grown, err := filesOfInit(order[:inInit])
	for _, verb := range order[inInit:] {
		if err != nil {
			return err
		}
		grown, err = c.editAs(ctx, verb, grown)
	}
	whole, initErr := filesOfInit(order)
	if err := cmp.Or(err, initErr); err != nil {
		return err
	}
	got, err := statements(grown, c.Env())
	want, wantErr := statements(whole, c.Env())
	if !slices.Equal(got, want) {
		return fmt.Errorf("got\n%q, want\n%q", got, want)
	}
	return cmp.Or(err, wantErr)
}

func TestNewFenceDeviceReplacesTheOldOne(t *testing.T) {
	env := files.Env{Dir: hosttest.Dir}
	set := files.Set{"ha.cf": "node a b\nstonith_host b fence_ipmilan ip=old\nstonith_host a fence_ipmilan password=\"x  #y\"\n"}
	a := &setup.Answers{Nodes: []setup.Node{{Name: "a"}, {Name: "b"}}, Devices: []setup.Device{{Node: "a", Type: "fence_ipmilan", Params: []string{"ip=new"}}}}
	next, err := withDevices(set, env, a)
	if want := "node a b\nstonith_host a fence_ipmilan password=\"x  #y\"\nstonith_host b fence_ipmilan ip=new\n"; err != nil || next["ha.cf"] != want {
		t.Fatalf("got %q, %v", next["ha.cf"], err)
	}
	if again, err := withDevices(next, env, a); err != nil || !maps.Equal(again, next) {
		t.Errorf("a repetition gives %q, %v", again["ha.cf"], err)
	}
	a.Peers, a.Devices[0].Params = setup.CurrentPeers, []string{"ip=new", "password=hidden"}
	if next, err = withDevices(next, env, a); err != nil || next["fence-a.secret"] != "password=hidden\n" || strings.Contains(next["ha.cf"], "hidden") {
		t.Fatalf("a password gives %q, %v", next, err)
	}
	a.Devices[0].Params = []string{"ip=new"}
	if next, err = withDevices(next, env, a); err != nil || next["fence-a.secret"] != "" {
		t.Errorf("the unused password remains: %q, %v", next, err)
	}
}

// replaceOnPair replaces texts in the files of a and b, and brings that into effect.
func replaceOnPair(t *testing.T, w *hosttest.World, oldAndNew ...string) {
	t.Helper()
	for _, name := range []string{"a", "b"} {
		n := w.Nodes[name]
		for file, text := range n.Files {
			n.Files[file] = strings.NewReplacer(oldAndNew...).Replace(text)
		}
		if err := n.Load(); err != nil {
			t.Fatal(err)
		}
	}
	w.Settle()
}

// uses returns a check that a and b run with each line, or without it if it begins with "!", and that a still serves.
func uses(lines ...string) func(*testing.T, *hosttest.World) {
	return func(t *testing.T, w *hosttest.World) {
		t.Helper()
		runs("db", "a")(t, w)
		for _, name := range []string{"a", "b"} {
			n := w.Nodes[name]
			all := n.Daemon.Loaded[config.HACfName] + n.Daemon.Loaded[config.ExtName] + n.Files["/etc/drbd.conf"]
			if n.DrbddUses != nil {
				all += *n.DrbddUses
			}
			for _, line := range lines {
				if text, unwanted := strings.CutPrefix(line, "!"); strings.Contains(all, text) == unwanted {
					t.Fatalf("%s: want %q in:\n%s", name, line, all)
				}
			}
			if len(n.Unadjusted()) > 0 {
				t.Fatalf("%s has not adjusted %q", name, n.Unadjusted())
			}
		}
	}
}

func pairAndWitnessHost(t *testing.T) *hosttest.World {
	w := pair(t)
	addManagementNetwork(w)
	return w
}

func witnessed(t *testing.T) *hosttest.World {
	w := pairAndWitnessHost(t)
	hb(t, w, "a", "witness w -y")
	return w
}

func TestWitness(t *testing.T) {
	scenario{world: pairAndWitnessHost, node: "b", line: "witness w -y",
		check: uses("witness w", "bcast eth2", "deadtime 3", "initdead 25", "no_quorum stop 5s", "track_copies yes", "timeout 30;", " wfc-timeout 3;")}.explore(t)
}

func TestWitnessRemoval(t *testing.T) {
	scenario{world: witnessed, node: "a", line: "witness --remove -y",
		check: uses("!witness w", "no_quorum freeze", "track_copies yes", "deadtime 3", " wfc-timeout 3;", "resource-and-stonith", "watchdog")}.explore(t)
}

func TestWitnessSituations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := pairAndWitnessHost(t)
		refused(t, w, "a", "witness w --remove -y", "or give --remove")
		refused(t, w, "a", "witness b -y", "cannot be the witness")
		refused(t, w, "a", "witness nowhere -y", "cannot be resolved")
		delete(w.Nodes["b"].Files, "/dev/watchdog")
		refused(t, w, "a", "witness w -y", "b: /dev/watchdog is missing")

		w = pairAndWitnessHost(t)
		replaceOnPair(t, w, "deadtime 10", "deadtime 12")
		w.Nodes["b"].Filtered = []string{"eth2"}
		if out := hb(t, w, "a", "witness w -y"); !strings.Contains(out, "kept: keepalive 1, warntime 5, deadtime 12 in ha.cf") {
			t.Errorf("the operator's deadtime is not named:\n%s", out)
		}
		uses("deadtime 12", "stop 27s", "!eth2")(t, w)

		w.Nodes["w"].Off = true
		w.Nodes["b"].Mirrors["r0"].StandAlone = true
		refused(t, w, "a", "witness --remove -y", "needs two current copies")
		w.Nodes["b"].Mirrors["r0"].StandAlone = false
		replaceOnPair(t, w, " wfc-timeout 3;", " wfc-timeout 5;")
		hb(t, w, "a", "witness --remove -y")
		uses("!witness w", "no_quorum freeze", "deadtime 12")(t, w)
	})
}

// upgradedPair has the fence devices and the settings of hb_init 0.1.0.
func upgradedPair(t *testing.T) *hosttest.World {
	w := pairAndWitnessHost(t)
	replaceOnPair(t, w, "node b\n", "node b\nstonith_host b fence_ipmilan ip=203.0.113.111\nstonith_host a fence_ipmilan ip=203.0.113.112\n",
		"monitor all\n", "monitor all\nstonith_delay 5s\nstonith_check 1d\n")
	for _, name := range []string{"a", "b"} {
		w.Nodes[name].DrbddUses = new(string)
	}
	return w
}

func TestTune(t *testing.T) {
	scenario{world: upgradedPair, node: "a", line: "tune -y", check: uses("deadtime 3", "bcast eth2", "stonith_check 1m", "reset_clients always", "track_copies yes",
		"failover_lease 23s", "resource-and-stonith", "evict-after 6", "scrub r1 every=30d")}.explore(t)
}

func TestTuneReplacesACheckOnceAllNodesCanRunIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := upgradedPair(t)
		for _, name := range []string{"a", "b"} {
			w.Nodes[name].Units["postgresql.service"] = &hosttest.Unit{}
		}
		hb(t, w, "a", "add postgresql --vip=192.0.2.77/24 -y")
		const check = "/usr/libexec/heartbeat/hb_service check postgresql"
		replaceOnPair(t, w, check, "/usr/bin/setpriv --reuid=postgres --regid=postgres --clear-groups --reset-env /usr/bin/pg_isready")
		hb(t, w, "a", "tune -y")
		uses(check, "!pg_isready")(t, w)
	})
}

func TestTuneSituations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := upgradedPair(t)
		replaceOnPair(t, w, "deadtime 10", "deadtime 30")
		refused(t, w, "a", "tune --keep=nothing", "not one of the settings")
		w.Nodes["b"].Installed = host.Software{Program: host.Heartbeat, Version: "3.0.6"}
		refused(t, w, "a", "tune -y", "b has Heartbeat 3.0.6")
		w.Nodes["b"].Installed = host.Own()

		before := w.State()
		out, _ := hbWith(w, "a", hosttest.Fault{}, "tune -n")
		wantState(t, w.State(), before)
		for _, want := range []string{"Cost: if the standby's disk or drbdd hangs", "after 30 s instead of 3 s", "New:  failover_lease 52s"} {
			if !strings.Contains(out, want) {
				t.Errorf("%q is missing in:\n%s", want, out)
			}
		}
		hb(t, w, "a", "tune -y --keep=scrub --keep=bcast")
		uses("deadtime 30", "failover_lease 52s", "evict-after", "!scrub", "!eth2")(t, w)
		hb(t, w, "b", "tune -y --reset=deadtime")
		uses("deadtime 3\n", "failover_lease 23s", "-t 30", "scrub")(t, w)
		if out := hb(t, w, "a", "tune -y"); !strings.Contains(out, "nothing to change") {
			t.Errorf("the cluster still differs:\n%s", out)
		}
	})
}
