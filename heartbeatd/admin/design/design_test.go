package design_test

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/design"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/setup"
	"example.org/classicha.git/heartbeatd/config"
)

var env = files.Env{Dir: config.HADir, Heartbeat: config.Env{Hostname: "a"}}

const keys = "auth 1\n1 sha1 0123456789abcdef0123456789abcdef\n"

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// initialized returns the files of hb init. The options are 0.6.0, virtual, fence, witness, bucket, mirror, pausable, slow, fast, two services, and lines for --set.
func initialized(t *testing.T, options ...string) files.Set {
	t.Helper()
	a := &setup.Answers{Links: []string{"eth0", "eth1"}, Keys: []byte(keys), Secret: "secret"}
	must(t, a.AddNode("a=192.0.2.11"), a.AddNode("b=192.0.2.12"), a.SetAddress("192.0.2.10/24"))
	for _, o := range options {
		switch o {
		case "fence":
			must(t, a.AddDevice("a=fence_ipmilan:ip=203.0.113.11"), a.AddDevice("b=fence_ipmilan:ip=203.0.113.12"))
		case "witness":
			must(t, a.SetWitness("w"))
		case "mirror":
			must(t, a.SetDisk("/dev/sdb:/srv"))
		case "bucket":
			must(t, a.SetWitness("s3://example-ha/db endpoint=https://s3.example.org secrets=/etc/ha.d/bucket.secrets"))
		case "0.6.0":
			a.Peers = setup.OlderPeers
		case "virtual":
			a.Virtual = true
		case "pausable":
			a.Pausable = true
		case "slow", "fast":
			must(t, a.SetTimings(o))
		case "postgresql", "nginx":
			must(t, a.AddService(o))
		default:
			must(t, a.Set(o))
		}
	}
	set := files.Set{}
	for _, f := range a.Files() {
		set[f.Name] = f.Text
	}
	return set
}

func read(t *testing.T, set files.Set) design.Cluster {
	t.Helper()
	c, err := design.Read(set, env)
	must(t, err)
	return c
}

// inStages applies a difference, and checks that no stage lets a node rely on a protection that is not yet in effect on
// its peer, which may be a stage behind, or no longer, if the peer is a stage ahead.
func inStages(t *testing.T, set files.Set, d design.Difference) files.Set {
	t.Helper()
	for stage := range design.Stages {
		next, err := design.Apply(set, env, d.Stage(stage))
		must(t, err)
		was, is := read(t, set), read(t, next)
		for _, pair := range [][2]design.Cluster{{was, is}, {is, was}} {
			own, peer := pair[0].Present, pair[1].Present
			votes := peer[design.Directive("no_quorum")] != "" // With freeze, the operator votes.
			switch {
			case own[design.Option("r0", "wfc-timeout")] == "3" && (!votes && len(pair[1].Devices) == 0 || peer[design.Directive("track_copies")] != "yes"):
				t.Errorf("stage %d: a node may boot alone with old data: %v beside %v", stage, own, peer)
			case own[design.Directive("deadtime")] == "3" && !votes && len(pair[1].Devices) == 0:
				t.Errorf("stage %d: a short pause causes a split brain: %v beside %v", stage, own, peer)
			case own[design.Option("r0", "fence-peer")] != "" && peer[design.Directive("respawn")] == "":
				t.Errorf("stage %d: the handler finds no dopd: %v beside %v", stage, own, peer)
			}
		}
		set = next
	}
	return set
}

func setWitness(t *testing.T, set files.Set, witness string) (files.Set, design.Difference) {
	t.Helper()
	before := read(t, set)
	after := before
	after.Witness, after.NoFreeze = witness, false
	d := design.Diff(before, after)
	return inStages(t, set, d), d
}

func wantSettings(t *testing.T, got, want files.Set, except ...string) {
	t.Helper()
	g, w := read(t, got).Present, read(t, want).Present
	all := maps.Clone(g)
	maps.Copy(all, w)
	for k := range all {
		if g[k] != w[k] && k.File != design.DrbddCF && !slices.Contains(except, k.Name) {
			t.Errorf("%s is %q, want %q", k.Name, g[k], w[k])
		}
	}
}

func names(changes []design.Change) string {
	var list []string
	for _, c := range changes {
		if c.File != design.DrbddCF {
			list = append(list, c.Name)
		}
	}
	return strings.Join(list, " ")
}

func TestNewClusterNeedsNoTuning(t *testing.T) {
	options := []string{"fence", "witness", "mirror", "slow"}
	for bits := range 1 << len(options) {
		chosen := slices.DeleteFunc(slices.Clone(options), func(o string) bool { return bits>>slices.Index(options, o)&1 == 0 })
		c := read(t, initialized(t, chosen...))
		if d := c.Tune(); names(d.Changes) != "" || len(c.Own) > 0 {
			t.Errorf("%q: %q differ, and the operator has set %v", chosen, names(d.Changes), c.Own)
		}
		for _, s := range c.Settings() {
			if s.Reason == "" || s.Cost == "" {
				t.Errorf("%q: %s lacks its reason or its cost", chosen, s.Name)
			}
		}
	}
}

func TestWitnessComesAndGoes(t *testing.T) {
	for _, options := range [][]string{{}, {"mirror"}, {"mirror", "fence"}, {"mirror", "slow"}, {"mirror", "fence", "deadtime 12"}, {"mirror", "track_copies no"}} {
		t.Run(fmt.Sprint(options), func(t *testing.T) {
			without, with := initialized(t, options...), initialized(t, append(options, "witness")...)
			added, _ := setWitness(t, without, "w")
			wantSettings(t, added, with)
			if comment := "asks the witness"; strings.Contains(added["drbd.conf"], comment) != strings.Contains(with["drbd.conf"], comment) {
				t.Errorf("a comment is out of date:\n%s", added["drbd.conf"])
			}
			removed, _ := setWitness(t, with, "")
			if comment := "waits for hb takeover"; strings.Contains(added["haext.cf"], comment) || strings.Contains(removed["haext.cf"], comment) != strings.Contains(without["haext.cf"], comment) {
				t.Errorf("a comment is out of date:\n%s\n%s", added["haext.cf"], removed["haext.cf"])
			}
			wantSettings(t, removed, without, "watchdog")
		})
	}
}

func TestOnlyTuneMakesAnOlderPairWaitForTheOperator(t *testing.T) {
	set := initialized(t, "mirror", "0.6.0")
	c := read(t, set)
	if changes := names(c.Tune().Changes); changes != "" {
		t.Errorf("beside 0.6.0, %s change", changes)
	}
	if advice := fmt.Sprint(c.Advice("a")); !strings.Contains(advice, "no_quorum freeze") {
		t.Errorf("the advice is %s", advice)
	}
	c.NoFreeze = false
	wantSettings(t, inStages(t, set, c.Tune()), initialized(t, "mirror"))

	c = read(t, initialized(t, "mirror", "no_quorum ignore"))
	c.NoFreeze = false
	if changes := names(c.Tune().Changes); changes != "" {
		t.Errorf("with no_quorum ignore, %s change", changes)
	}
}

func TestAVirtualMachineGetsNoLease(t *testing.T) {
	guest := env
	guest.Heartbeat.Virtual = func() bool { return true }
	for options, want := range map[string]string{"": "failover_lease", "virtual": "", "failover_lease 40s": ""} {
		c, err := design.Read(initialized(t, "fence", "mirror", cmp.Or(options, "pausable")), guest)
		must(t, err)
		changes := c.Tune().Stage(design.Protect)
		if got := names(changes); got != want || want != "" && changes[0].Value != "" {
			t.Errorf("with %q, hb tune changes %+v", options, changes)
		}
		if _, has := c.Present[design.Directive("failover_lease")]; has == (options == "virtual") {
			t.Errorf("with %q, hb init has written %v", options, c.Present)
		}
	}
}

func TestThreeNodesUseTheirMajority(t *testing.T) {
	got := design.Cluster{Nodes: 3, Links: 1}.Settings()
	if policy, device := got.Get(design.Directive("no_quorum")).Value, got.Get(design.Directive("watchdog")).Value; !strings.HasPrefix(policy, "stop ") || device != design.Watchdog {
		t.Errorf("no_quorum is %q, and watchdog is %q", policy, device)
	}
}

func TestOperatorsValuesAreKeptAndFollowed(t *testing.T) {
	for _, c := range []struct{ file, old, own, kept, follows string }{
		{"ha.cf", "deadtime 10", "deadtime 12", "keepalive warntime deadtime", "no_quorum stop 27s"},
		{"ha.cf", "deadtime 10", "deadtime 5", "keepalive warntime deadtime", "no_quorum stop 20s"},
		{"ha.cf", "deadtime 10", "deadtime 10000ms", "", "deadtime 3"},
		{"ha.cf", "initdead 60", "initdead 120", "initdead", "deadtime 3"},
		{"haext.cf", "monitor all", "track_copies no", "track_copies", "wfc-timeout 0;"},
		{"drbd.conf", "timeout 50;", "timeout 45;", "timeout ping-int connect-int", "ping-int 6;"},
		{"drbd.conf", " wfc-timeout 0;", " wfc-timeout 60;", "wfc-timeout", "degr-wfc-timeout 3;"},
	} {
		set := initialized(t, "mirror", "0.6.0")
		set[c.file] = strings.Replace(set[c.file], c.old, c.own, 1)
		next, d := setWitness(t, set, "w")
		all := next["ha.cf"] + next["haext.cf"] + next["drbd.conf"]
		if names(d.Kept) != c.kept || !strings.Contains(all, c.follows) || c.kept != "" && !strings.Contains(all, c.own) {
			t.Errorf("%s: %q are kept, want %q and %q in:\n%s", c.own, names(d.Kept), c.kept, c.follows, all)
		}
	}
}

// older returns what hb_init 0.1.0 wrote.
func older(ha, ext string) files.Set {
	return files.Set{
		"ha.cf":       "keepalive 1\nwarntime 5\ndeadtime 10\ninitdead 60\nbcast eth0\nbcast eth1\nauto_failback off\nnode a\nnode b\nrespawn hacluster /usr/lib/heartbeat/dopd\n" + ha,
		"haext.cf":    "monitor all\nfailover per-group\n" + ext,
		"haresources": "a drbddisk::r0 Filesystem::/dev/drbd0::/srv::ext4 192.0.2.10/24\n",
		"authkeys":    keys,
		"drbd.conf": `resource r0 {
    startup { wfc-timeout 0; degr-wfc-timeout 120; }
    net { protocol C; }
    disk { fencing resource-and-stonith; }
    handlers { fence-peer "/usr/libexec/heartbeat/drbd-peer-outdater -t 30"; }
    device /dev/drbd0; disk /dev/sdb; meta-disk internal;
    on a { address 192.0.2.11:7788; }
    on b { address 192.0.2.12:7788; }
}
`}
}

const devices = "stonith_host b fence_ipmilan ip=203.0.113.11\nstonith_host a fence_ipmilan ip=203.0.113.12\n"

func TestTuneReachesTheSettingsOfANewCluster(t *testing.T) {
	for protection, set := range map[string]files.Set{
		"fence":   older(devices, "stonith_delay 5s\nstonith_check 1d\n"),
		"witness": older("watchdog /dev/watchdog\n", "no_quorum stop 20s\nwitness w\n"),
	} {
		d := read(t, set).Tune()
		if len(d.Kept) > 0 || len(d.Stage(design.Drbdd)) != 2 {
			t.Errorf("%s: %q are kept, and drbdd.cf gets %v", protection, names(d.Kept), d.Stage(design.Drbdd))
		}
		wantSettings(t, inStages(t, set, d), initialized(t, protection, "mirror"))
	}
}

func TestTuneOfAClassicCluster(t *testing.T) {
	set := older("", "")
	set["ha.cf"] = "keepalive 2\ndeadtime 30\ninitdead 120\nbcast eth0 eth1\nauto_failback on\nnode a b\n" + devices
	set["haext.cf"] = ""
	set["haresources"] += "a 192.0.2.20\n"
	set["drbd.conf"] = "common { net { protocol C; } }\nresource r0 {" + set["drbd.conf"][strings.Index(set["drbd.conf"], "\n    device"):]
	d := read(t, set).Tune()
	if got := names(d.Kept); got != "keepalive warntime deadtime initdead failover" {
		t.Errorf("%q are kept", got)
	}
	if tuned := inStages(t, set, d); !strings.Contains(tuned["haext.cf"], "failover_lease 56s") || !strings.Contains(tuned["drbd.conf"], "-t 50") {
		t.Errorf("the settings do not follow the operator's deadtime: %v", tuned)
	}

	d = read(t, set).Reset("deadtime", "initdead", "failover").Keep("monitor").Tune()
	if got := names(d.Stage(design.Prepare)); got != "keepalive respawn" {
		t.Errorf("%q come first", got)
	}
	tuned := inStages(t, set, d)
	wantSettings(t, tuned, initialized(t, "fence", "mirror"), "monitor", "wfc-timeout")
	if strings.Contains(tuned["haext.cf"], "monitor") {
		t.Errorf("the monitor was not left out:\n%s", tuned["haext.cf"])
	}
}

// A mirror whose handler does not ask dopd would stay suspended for ever, or boot with old data.
func TestForeignHandlerGetsNothingThatNeedsDopd(t *testing.T) {
	set := older("watchdog /dev/watchdog\n", "no_quorum stop 20s\nwitness w\n")
	set["drbd.conf"] = strings.NewReplacer("drbd-peer-outdater -t 30", "own", "resource-and-stonith", "resource-only").Replace(set["drbd.conf"])
	d := read(t, set).Tune()
	if got := names(d.Changes); strings.Contains(got, "fencing") || strings.Contains(got, " wfc-timeout") || names(d.Kept) != "fence-peer" {
		t.Errorf("%q change, and %q are kept", got, names(d.Kept))
	}
}

func TestDrbddSettings(t *testing.T) {
	set := initialized(t, "mirror")
	conf, err := set.Config(env)
	must(t, err)
	for text, want := range map[string][2]int{
		"": {2, 0}, "#evict-after 6\nscrub r1 every=1d\n": {2, 0}, "evict-after 6 # x\r\nscrub r0 every=30d\n": {0, 0}, "evict-after 6\nevict-after 0\nscrub r0 every=7d": {0, 2},
	} {
		mirrors, err := set.DRBD(env, "a")
		must(t, err)
		if d := design.Of(conf, mirrors, text).Tune(); len(d.Changes) != want[0] || len(d.Kept) != want[1] {
			t.Errorf("%q: the changes are %v, and %v are kept", text, d.Changes, d.Kept)
		}
	}
}

func FuzzOf(f *testing.F) {
	f.Add("deadtime 7,5\nwatchdog /dev/w\n", "no_quorum stop\nwitness w\nfence_delay 3\n", "evict-after 0\nscrub r0\n")
	f.Fuzz(func(t *testing.T, ha, ext, drbdd string) {
		set := older(ha, ext)
		conf, err := set.Config(env)
		if err != nil {
			return
		}
		mirrors, err := set.DRBD(env, "a")
		must(t, err)
		d := design.Of(conf, mirrors, drbdd).Tune()
		for _, topic := range design.Topics(slices.Concat(d.Changes, d.Kept)) {
			if topic.Present() == topic.Wanted() {
				t.Errorf("%q is no difference", topic.Present())
			}
		}
	})
}

func TestAdvice(t *testing.T) {
	advice := func(set files.Set) (text string) {
		for _, f := range read(t, set).Advice("a") {
			text += f.Sentence() + "\n"
		}
		return text
	}
	got := advice(older(devices, "stonith_delay 5s\nstonith_check 1d\n"))
	for _, want := range []string{"deadtime 3", "reset_clients always", "scrub r0 every=30d", "evict-after 6", "track_copies yes", "failover_lease 23s", "stonith_sequence"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing in:\n%s", want, got)
		}
	}
	set := initialized(t, "witness", "mirror", "deadtime 12", "no_quorum_pause no")
	set["drbdd.cf"] = "evict-after 9\nscrub r0 every=7d\n"
	if got := advice(set); strings.Count(got, "\n") != 1 || !strings.Contains(got, "hb tune --reset=no_quorum_pause") {
		t.Errorf("the advice about the operator's values is:\n%s", got)
	}
}

// While DRBD waits at boot, heartbeat can neither serve the only current copy nor power on the node that has it.
func TestNodeWithFenceDevicesDoesNotWaitAtBoot(t *testing.T) {
	if conf := initialized(t, "fence", "mirror")["drbd.conf"]; strings.Count(conf, "wfc-timeout 3;") != len(design.BootWaits) {
		t.Errorf("want short waits:\n%s", conf)
	}
}
