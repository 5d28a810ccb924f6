package resource

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/tests/kit/testkit"
)

// params are NAME=VALUE words.
func params(words ...string) (out []fence.Param) {
	for _, w := range words {
		k, v, _ := strings.Cut(w, "=")
		out = append(out, fence.Param{Name: k, Value: v})
	}
	return out
}

// Passwords are not shown in the list of processes where that can be helped.
func TestStonithArgs(t *testing.T) {
	for _, c := range []struct {
		d    fence.Device
		op   fenceOp
		want string
	}{
		{fence.Device{Type: "baytech", Params: params("ipaddr=10.0.0.3", "login=me", "password=a b")}, fenceReset, "-t|baytech|-E|-T|reset|node2 ipaddr=10.0.0.3|login=me|password=a b"},
		{fence.Device{Type: "external/ipmi", Params: params("hostname=node2", "passwd=secret")}, fenceReset, "-t|external/ipmi|-E|-T|reset|node2 hostname=node2|passwd=secret"},
		{fence.Device{Type: "ssh", Params: params("hostlist=node2"), FromFile: true}, fenceList, "-t|ssh|-E|-l hostlist=node2"},
		{fence.Device{Type: "null", Params: params("hostlist=node1")}, fenceStatus, "-t|null|hostlist=node1|-S"},
		{fence.Device{Type: "suicide"}, fenceStatus, "-t|suicide|-S"},
	} {
		args, env := stonithArgs(c.d, c.op, "node2")
		if got := strings.TrimSpace(strings.Join(args, "|") + " " + strings.Join(env, "|")); got != c.want {
			t.Errorf("%+v: %s, want %s", c.d, got, c.want)
		}
	}
}

// heartbeat-behaviour 9: the lines of a reset that works.
func TestFenceNull(t *testing.T) {
	e := newEnv(t, Options{})
	d := fence.Device{Type: "null", Params: params("hostlist=node1 node2")}
	if r := e.r.Fence(t.Context(), d, "node1"); !r.OK() {
		t.Errorf("Fence = %+v", r)
	}
	e.wantLog("heartbeat info: Resetting node node1 with [NULL STONITH device]", "heartbeat info: node node1 now reset.")
	if r := e.r.FenceStatus(t.Context(), d, ""); !r.OK() {
		t.Errorf("FenceStatus = %+v", r)
	}
	e.wantLog("heartbeat info: Checking status of STONITH device [NULL STONITH device]")
}

func TestFenceFailures(t *testing.T) {
	e := newEnv(t, Options{FenceTimeout: 5 * time.Second, KillGrace: time.Second})
	for _, d := range []fence.Device{
		{Type: "fence_no_such_agent", Params: params("ip=1")},
		{Type: "no_such_type", Params: params("hostlist=x")},
		{Type: "../../bin/true"},
		{Type: "fence_/../../bin/true"},
	} {
		if r := e.r.Fence(t.Context(), d, "node1"); r.OK() {
			t.Errorf("%s: Fence = %+v, want a failure", d.Type, r)
		}
		l := e.log()
		if len(l) == 0 || !strings.HasPrefix(l[len(l)-1], "heartbeat ERROR: ") {
			t.Errorf("%s: log %q does not end with an error", d.Type, l)
		}
	}
	for _, node := range []string{"a\nb", "-T", "x\x00"} {
		if r := e.r.Fence(t.Context(), fence.Device{Type: "null"}, node); r.OK() {
			t.Errorf("node %q was fenced", node)
		}
	}
}

// Waits for a person: ends when told to, and that is no success.
func TestFenceMeatwareWaits(t *testing.T) {
	testkit.NeedRoot(t) // The plugin creates its FIFO in /var/run.
	if _, err := findProgram("stonith"); err != nil {
		t.Skip("cluster-glue's stonith is not installed")
	}
	e := newEnv(t, Options{FenceTimeout: 100 * time.Millisecond, KillGrace: time.Second})
	ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
	defer cancel()
	r := e.r.Fence(ctx, fence.Device{Type: "meatware", Params: params("hostlist=noderesettest")}, "noderesettest")
	if r.OK() || r.TimedOut || r.Duration < 400*time.Millisecond {
		t.Errorf("Fence = %+v, want it to wait until it is cancelled", r)
	}
	os.Remove("/var/run/meatware.noderesettest")
}

// The agent gets its parameters on standard input; a real one of Debian.
func TestFenceAgent(t *testing.T) {
	if _, err := findProgram("fence_dummy"); err != nil {
		t.Skip("fence-agents is not installed")
	}
	e := newEnv(t, Options{FenceTimeout: 20 * time.Second})
	file := t.TempDir() + "/state"
	d := fence.Device{Type: "fence_dummy", Params: params("status_file=" + file)}
	if r := e.r.Fence(t.Context(), d, "node2"); !r.OK() {
		t.Errorf("Fence = %+v", r)
	}
	if b, err := os.ReadFile(file); err != nil || !strings.HasPrefix(string(b), "on") {
		t.Errorf("fence_dummy left %q, %v: want a reboot (off, then on)", b, err)
	}
	l := e.log()
	if !slices.Contains(l, "heartbeat info: node node2 now reset.") {
		t.Errorf("log: %q", l)
	}
}

func TestAgentInput(t *testing.T) {
	for _, c := range []struct {
		params []string
		op     fenceOp
		want   string
	}{
		{[]string{"ip=10.0.0.9", "username=a"}, fenceReset, "ip=10.0.0.9\nusername=a\nport=node2\naction=reboot\nnodename=node2\n"},
		{[]string{"port=7"}, fenceReset, "port=7\naction=reboot\nnodename=node2\n"},
		{[]string{"plug=7", "action=off"}, fenceReset, "plug=7\naction=off\nnodename=node2\n"},
		{[]string{"ip=1", "pcmk_host_list=node2"}, fenceReset, "ip=1\nport=node2\naction=reboot\nnodename=node2\n"},
		{[]string{"ip=1", "pcmk_host_map=node1:3;node2:4,5"}, fenceReset, "ip=1\nport=4,5\naction=reboot\nnodename=node2\n"},
		{[]string{"ip=1", "action=off"}, fenceStatus, "ip=1\naction=monitor\n"},
		{[]string{"ip=1", "action=off"}, fenceList, "ip=1\naction=list\n"},
	} {
		node := "node2"
		if c.op != fenceReset {
			node = ""
		}
		in, err := agentInput(fence.New("fence_x", "*", params(c.params...), nil, nil), c.op, node)
		if err != nil || in != c.want {
			t.Errorf("%q: %q %v, want %q", c.params, in, err, c.want)
		}
	}
	for _, p := range []string{"action=on", "action=list", "login=a\naction=off"} {
		if in, err := agentInput(fence.Device{Type: "fence_x", Params: params(p)}, fenceReset, "n"); err == nil {
			t.Errorf("parameter %q was taken: %q", p, in)
		}
	}
}

func TestAgentInputFollowsTheMetadata(t *testing.T) {
	able := func() fence.Ability { return fence.Ability{Plugs: true, Status: true, OffOnly: true} }
	d := fence.New("fence_x", "*", params("pcmk_host_map=node2:7", "separator=;"), nil, able)
	for op, want := range map[fenceOp]string{fenceReset: "port=7\naction=off\n", fenceStatus: "port=7\naction=status\n"} {
		if in, err := agentInput(d, op, "node2"); err != nil || !strings.HasPrefix(in, want) {
			t.Errorf("got %q, %v, want %q", in, err, want)
		}
	}
}

// A long list is read to its end, and the error is found after any amount of other output.
func TestLongAgentOutput(t *testing.T) {
	fenceDirs = t.TempDir()
	t.Cleanup(func() { fenceDirs = systemPath })
	const agent = `#!/bin/sh
in=$(cat); seq -f '%g,machine' 20000
case $in in *action=list*) echo 7,node2 ;; *) echo 'ERROR: Login refused' >&2; exit 1 ;; esac
`
	if err := os.WriteFile(fenceDirs+"/fence_long", []byte(agent), 0o755); err != nil {
		t.Fatal(err)
	}
	e, d := newEnv(t, Options{FenceTimeout: time.Minute}), fence.Device{Type: "fence_long"}
	if said, err := e.r.FenceHosts(t.Context(), d); err != nil || !slices.Contains(said, fence.Outlet{Host: "node2", Plug: "7"}) {
		t.Errorf("the last plug is missing among %d: %v", len(said), err)
	}
	if got := FenceReason(d, e.r.FenceStatus(t.Context(), d, "")); got != "Login refused" {
		t.Errorf("reason %q", got)
	}
}

// What a device says of itself is read from its output alone: its remarks may have the name of a node.
// The outlet of a node is what the device calls it.
func TestFenceHosts(t *testing.T) {
	dir, err := filepath.Abs("testdata/bin")
	if err != nil {
		t.Fatal(err)
	}
	fenceDirs = dir
	t.Cleanup(func() { fenceDirs = systemPath })
	log := filepath.Join(t.TempDir(), "log")
	e := newEnv(t, Options{FenceTimeout: 20 * time.Second, Env: []string{"FENCE_LOG=" + log}})
	cluster := fence.Cluster{Self: "node1", Nodes: []string{"node1", "node2"}}
	able := func() fence.Ability { return fence.Ability{Plugs: true, Lists: true} }
	for _, c := range []struct {
		d          fence.Device
		said, does string
	}{
		{fence.New("fence_switch", "*", params("ip=10.0.0.9"), nil, able), "1 node1 2 node2 3", "reboot 2"},
		{fence.New("fence_board", "node1", params("ip=10.0.0.2"), nil, able), "", "reboot 10.0.0.2"},
		{fence.New("external/board", "*", params("hostname=node2", "ipaddr=10.0.0.2"), nil, nil), "node2", "reset 10.0.0.2"},
	} {
		_ = os.Remove(log)
		said, err := e.r.FenceHosts(t.Context(), c.d)
		var got []string
		for _, o := range said {
			got = append(got, o.Host)
		}
		if err != nil || strings.Join(got, " ") != c.said {
			t.Errorf("%s says %q %v, want %s", c.d.Type, got, err, c.said)
		}
		d := cluster.Answered(c.d, said)
		if targets, doubt := cluster.Targets(d); !slices.Equal(targets, []string{"node2"}) {
			t.Errorf("%s resets %q (doubt %d), want node2", c.d.Type, targets, doubt)
		}
		if r := e.r.Fence(t.Context(), d, "node2"); !r.OK() {
			t.Errorf("%s: %+v", c.d.Type, r)
		}
		if b, err := os.ReadFile(log); err != nil || strings.TrimSpace(string(b)) != c.does {
			t.Errorf("%s did %q %v, want %s", c.d.Type, b, err, c.does)
		}
	}
}

func TestAgentOutputLosesThePassword(t *testing.T) {
	fenceDirs = t.TempDir()
	t.Cleanup(func() { fenceDirs = systemPath })
	const agent = "#!/bin/sh\necho \"ERROR: ipmitool -P $(sed -n 's/^password=//p') failed\" >&2; exit 1\n"
	if err := os.WriteFile(fenceDirs+"/fence_verbose", []byte(agent), 0o755); err != nil {
		t.Fatal(err)
	}
	e, d := newEnv(t, Options{FenceTimeout: time.Minute}), fence.Device{Type: "fence_verbose", Params: params("password=swordfish")}
	if got := FenceReason(d, e.r.FenceStatus(t.Context(), d, "")); got != "ipmitool -P REDACTED failed" {
		t.Errorf("reason %q", got)
	}
}
