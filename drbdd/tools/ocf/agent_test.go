package ocf

import (
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/wire"
)

// node is a machine in memory, with a daemon that does as it is told.
type node struct {
	volumes      state
	away, broken bool           // the daemon does not run; it cannot
	refuses      map[string]int // call -> exit code
	located      string
	calls        []string // that change something
}

type exitCode int

func (e exitCode) Error() string { return "it is\nrefused" }
func (e exitCode) ExitCode() int { return int(e) }

var brief = strings.NewReplacer("drbdadm --config-file=/etc/drbd.conf ", "", "drbdsetup ", "", " r0", "",
	"crm_attribute --lifetime=reboot --name=master-mirror --", "")

func (n *node) run(_ []string, argv ...string) (string, error) {
	if argv[0] == "crm_resource" {
		return n.located, nil
	}
	call := brief.Replace(strings.Join(argv, " "))
	if !strings.HasSuffix(call, "sh-dev") {
		n.calls = append(n.calls, call)
	}
	if c := n.refuses[call]; c != 0 {
		return "", exitCode(c)
	}
	switch call {
	case "adjust --skip-net":
		n.volumes = second(wire.UpToDate, wire.DUnknown)
	case "secondary 0":
		n.volumes = second(wire.UpToDate, wire.UpToDate)
	case "down":
		n.volumes = nil
	}
	return "", nil
}

// do runs "ACTION,NAME=VALUE,..." in a clone as it should be; a name with @ is a meta attribute.
func (n *node) do(line string) (code, string) {
	action, rest, _ := strings.Cut(line, ",")
	env := map[string]string{"OCF_RESOURCE_INSTANCE": "mirror"}
	for pair := range strings.SplitSeq("drbd_resource=r0,@clone_max=2,@notify=true,@interval=10000,@timeout=3000,"+rest, ",") {
		name, value, _ := strings.Cut(pair, "=")
		env[paramPrefix+strings.Replace(name, "@", "CRM_meta_", 1)] = value
	}
	var said strings.Builder
	exit := Main([]string{action}, io.Discard, &said, Machine{
		Hostname: "alpha", Run: n.run,
		Getenv:    func(name string) string { return env[name] },
		Remembers: func(string) (bool, error) { return n.volumes != nil, nil },
		Volumes: func(string) ([]volume, error) {
			if n.away {
				return nil, fmt.Errorf("%w: %w", control.ErrUnreachable, os.ErrNotExist)
			}
			return n.volumes, nil
		},
		StartDaemon: func() error {
			n.calls = append(n.calls, "drbdd")
			if n.away = n.broken; n.broken {
				return errors.New("a mistake in drbdd.cf")
			}
			return nil
		},
	})
	return code(exit), said.String()
}

func second(disk, peer wire.DiskState) state {
	if peer == wire.DUnknown {
		return state{{Role: wire.Secondary, Conn: wire.WFConnection, Disk: disk, Pdsk: peer}}
	}
	return state{{Role: wire.Secondary, Peer: wire.Primary, Conn: wire.Connected, Disk: disk, Pdsk: peer}}
}

func first(disk, peer wire.DiskState) state {
	s := second(disk, peer)
	s[0].Role, s[0].Peer = wire.Primary, wire.Secondary
	return s
}

func waiting(s state) state {
	s[0].Waits = true
	return s
}

func TestScores(t *testing.T) {
	const ok, unknown = wire.UpToDate, wire.DUnknown
	for want, states := range map[string][]state{
		"update=4": {first(ok, ok), first(ok, unknown), second(ok, ok), second(ok, wire.Inconsistent), second(ok, wire.Outdated)},
		"update=3": {second(ok, unknown)},
		"update=2": {second(wire.Inconsistent, ok), first(wire.Diskless, ok), append(second(ok, ok), second(wire.Failed, ok)...)},
		"update=1": {second(wire.Consistent, unknown)},
		"delete":   {nil, second(wire.Outdated, unknown), first(wire.Diskless, unknown), append(second(ok, unknown), second(wire.Inconsistent, unknown)...)},
		"":         {second(wire.Attaching, unknown), waiting(second(wire.Consistent, unknown))},
	} {
		for i, s := range states {
			n := node{volumes: s}
			n.do("monitor,adjust_master_score=1 2 3 4")
			if got := strings.Join(n.calls, ", "); got != want {
				t.Errorf("state %d of %q: got %q", i, want, got)
			}
		}
	}
}

func TestActions(t *testing.T) {
	serving, beside, alone := node{volumes: first(wire.UpToDate, wire.UpToDate)}, node{volumes: second(wire.UpToDate, wire.UpToDate)}, node{volumes: second(wire.UpToDate, wire.DUnknown)}
	refusing := func(n node, exit int, calls ...string) node {
		n.refuses = map[string]int{}
		for _, c := range calls {
			n.refuses[c] = exit
		}
		return n
	}
	noConf := func(n node) node { return refusing(n, 10, "sh-dev", "--stacked sh-dev") }
	const outdates = ",stop_outdates_secondary=true,@notify_master_uname="
	for _, c := range []struct {
		what        string
		node        node
		line        string
		want        code
		calls, says string
	}{
		{"after a boot", node{away: true}, "monitor,@interval=0", notRunning, "", ""},
		{"after a boot", node{away: true}, "stop", success, "delete", ""},
		{"after a boot", node{away: true}, "start", success, "drbdd, check-resize, adjust --skip-net, adjust, update=1000", ""},
		{"no metadata", refusing(node{}, 1, "adjust --skip-net"), "start", errGeneric, "check-resize, adjust --skip-net, adjust --skip-net", "ocf-exit-reason:it is refused\n"},
		{"Primary already", serving, "start", success, "secondary 0, adjust, update=10000", ""},
		{"late connection", node{}, "start,connect_only_after_promote=yes", success, "check-resize, adjust --skip-net, update=1000", ""},
		{"late connection", alone, "promote,connect_only_after_promote=yes", success, "primary, adjust", ""},
		{"stacked", refusing(alone, 1, "sh-dev"), "promote", success, "--stacked primary", ""},
		{"three hosts", refusing(alone, 1, "adjust"), "notify,@notify_operation=start,@notify_start_uname=ALPHA bravo", success, "adjust, --peer=bravo adjust", ""},
		{"down", node{}, "notify,@notify_operation=start", success, "", ""},
		{"down", node{}, "promote", errGeneric, "", "not up"},
		{"down", node{}, "demote", errGeneric, "", "not up"},
		{"new scores", beside, "reload,adjust_master_score=1 2 3 4", success, "adjust, update=4", ""},
		{"falling scores", beside, "monitor,adjust_master_score=4 3 2 1", success, "update=10000", "write four numbers"},
		{"old data", refusing(alone, 17, "primary"), "promote", errGeneric, "primary", "refused"},
		{"beside a Primary", refusing(beside, 11, "primary"), "promote", errGeneric, "primary, primary, primary", "refused"},
		{"beside a Primary", refusing(beside, 11, "primary"), "promote,fail_promote_early_if_peer_primary=1", errGeneric, "primary, delete", "refused"},
		{"beside a Primary", beside, "monitor,remove_master_score_if_peer_primary=true", success, "delete", ""},
		{"split cluster", beside, "monitor,remove_master_score_if_peer_primary=unexpected", success, "delete", ""},
		{"whole cluster", node{volumes: beside.volumes, located: "resource mirror is running on: bravo Promoted\n"}, "monitor,remove_master_score_if_peer_primary=unexpected", success, "update=10000", ""},
		{"all is good", serving, "monitor,unfence_if_all_uptodate=true", promoted, "update=10000, unfence-peer", ""},
		{"in use", refusing(serving, 11, "secondary 0"), "demote", errGeneric, "secondary 0, secondary 0, secondary 0", "refused"},
		{"in use", refusing(serving, 11, "down"), "stop", errGeneric, "down, down, down, delete", "refused"},
		{"the peer goes on", beside, "stop" + outdates + "bravo", success, "down, outdate, delete, delete", ""},
		{"the peer goes on", alone, "notify,@notify_type=post" + outdates + "bravo", success, "update=1000, outdate, delete", ""},
		{"the peer stops too", beside, "stop" + outdates + "bravo,@notify_stop_uname=alpha bravo", success, "down, delete", ""},
		{"we were promoted", beside, "stop" + outdates + "n1,@on_node=n1", success, "down, delete", ""},
		{"killed daemon", node{volumes: waiting(second(wire.Consistent, wire.DUnknown)), away: true}, "monitor", promoted, "drbdd", ""},
		{"killed daemon, promoted peer", node{volumes: waiting(second(wire.Outdated, wire.UpToDate))}, "monitor", failedPromoted, "delete", "the peer became Primary"},
		{"no successor", node{volumes: serving.volumes, away: true, broken: true}, "stop", errGeneric, "drbdd, drbdd, drbdd, delete", "cannot start drbdd: a mistake"},
		{"bad drbd.conf", noConf(serving), "monitor,@interval=0", promoted, "update=10000", ""},
		{"bad drbd.conf", noConf(serving), "demote", success, "secondary 0", ""},
		{"bad drbd.conf", noConf(beside), "stop", success, "down, delete", ""},
		{"bad drbd.conf", noConf(node{}), "start", errInstalled, "", "refused"},
		{"a third node", noConf(node{}), "monitor,@interval=0", notRunning, "", ""},
		{"no name", serving, "start,drbd_resource=", errConfigured, "", "sh-resources"},
		{"every name", serving, "stop,drbd_resource=all" + outdates + "bravo", success, "delete", ""},
		{"no clone", node{}, "start,@clone_max=", errConfigured, "", "not in a clone"},
		{"three Primaries", node{}, "start,@master_max=3", errConfigured, "", "set promoted-max=2"},
		{"three nodes", node{}, "validate-all,@clone_max=3", errConfigured, "", "set clone-max=2"},
		{"no notifications", alone, "promote,@notify=false", errConfigured, "", "notify=true"},
		{"no notifications", alone, "promote,@notify=false,ignore_missing_notifications=true", success, "primary", ""},
		{"DRBD 9", node{}, "start,require_drbd_module_version_ge=9.0.16", errInstalled, "", "reports itself as DRBD 8.4.11"},
		{"DRBD 8", node{}, "validate-all,require_drbd_module_version_ge=8.4.11,require_drbd_module_version_lt=9.0.0", success, "", ""},
		{"half a version", node{}, "start,require_drbd_module_version_lt=9", errConfigured, "", "three numbers"},
		{"no such action", node{}, "migrate_to", errUnknown, "", "usage"},
	} {
		synctest.Test(t, func(t *testing.T) {
			got, said := c.node.do(c.line)
			if calls := strings.Join(c.node.calls, ", "); got != c.want || calls != c.calls || !strings.Contains(said, c.says) || c.says == "" && said != "" {
				t.Errorf("%s, %s:\n got %d %q %q\nwant %d %q %q", c.what, c.line, got, calls, said, c.want, c.calls, c.says)
			}
		})
	}
}

// TestParameters: names and defaults are in the manual page, and those of the agent of drbd-utils.
func TestParameters(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/man/drbdd-ocf.8.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range params {
		if want := p.name + "=" + p.deflt; !strings.Contains(string(page), want) {
			t.Errorf("the page lacks %s", want)
		}
	}
	type described struct {
		Name    string `xml:"name,attr"`
		Unique  string `xml:"unique,attr"`
		Content struct {
			Default string `xml:"default,attr"`
		} `xml:"content"`
	}
	read := func(text []byte) []described {
		var agent struct {
			Params []described `xml:"parameters>parameter"`
		}
		if err := xml.Unmarshal(text, &agent); err != nil {
			t.Fatal(err)
		}
		return agent.Params
	}
	ours := read([]byte(metaData()))
	text, err := exec.Command("/usr/lib/ocf/resource.d/linbit/drbd", "meta-data").Output()
	if err != nil {
		t.Skipf("no agent of drbd-utils: %v", err)
	}
	if theirs := read(text); !slices.Equal(ours, theirs) {
		t.Errorf("ours:   %v\ntheirs: %v", ours, theirs)
	}
}

// FuzzParameters: whatever is configured, a Primary is never called stopped, and validation changes nothing.
func FuzzParameters(f *testing.F) {
	f.Add("adjust_master_score=1 2 3 4,require_drbd_module_version_ge=8.4.x,@clone_max=-1,@timeout=99999999999")
	f.Fuzz(func(t *testing.T, text string) {
		n := node{volumes: first(wire.UpToDate, wire.UpToDate)}
		if _, said := n.do("validate-all," + text); n.calls != nil || strings.Count(said, "\n") > 1 {
			t.Errorf("validate-all calls %q, and says %q", n.calls, said)
		}
		if got, _ := n.do("monitor," + text + ",drbd_resource=r0"); got != promoted {
			t.Errorf("monitor: %d", got)
		}
	})
}
