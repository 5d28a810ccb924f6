package daemon

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/tools"
	"example.org/classicha.git/tests/kit/testkit"
)

// asCommand is this test program called by the name of a command, as scripts do.
func asCommand() {
	switch filepath.Base(os.Args[0]) {
	case "ResourceManager":
		os.Exit(tools.ResourceManager(os.Args[1:], os.Stdout, os.Stderr))
	case "mach_down":
		os.Exit(tools.MachDown(os.Args[1:], os.Stdout, os.Stderr))
	case "req_resource":
		os.Exit(tools.ReqResource(os.Args[1:], os.Stdout, os.Stderr))
	}
}

// manage runs ResourceManager as a person would.
func (n *testNode) manage(args ...string) (code int, out string) {
	n.t.Helper()
	cmd := exec.Command("/proc/self/exe", args...)
	cmd.Args[0] = "ResourceManager"
	cmd.Env = append(os.Environ(), tools.ControlEnv+"="+n.paths.control(), "HA_DIR="+n.paths.Conf, "HA_CURHOST="+n.name, "HA_EMERGENCY=log")
	b, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		n.t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), string(b)
}

func TestResourceManagerAsksTheDaemon(t *testing.T) {
	t.Parallel()
	testkit.NeedRoot(t)
	a, b, _ := bootPair(t)
	if code, out := a.manage("takegroup", "Rsc::b"); code != 1 || !strings.Contains(out, "group Rsc::b is owned by node2: to switch it over, run hb takeover") {
		t.Errorf("takegroup of the other's group: exit %d, %q", code, out)
	}
	if a.runs("b") {
		t.Error("node1 started what node2 runs")
	}
	if code, out := a.manage("takegroup", "Rsc::a"); code != 0 || out != "" || a.calls("a start") != 1 {
		t.Errorf("takegroup of what runs here: exit %d, %q, %d starts", code, out, a.calls("a start"))
	}
	if code, out := a.manage("givegroup", "Rsc::a"); code != 0 || out != "" || a.runs("a") || a.runs("a2") {
		t.Errorf("givegroup: exit %d, %q, runs %v", code, out, a.runs("a"))
	}
	if g := a.view().Groups[0]; g.State != "stopped" || !strings.Contains(g.Reason, "by hand") {
		t.Errorf("the view of a group stopped by hand: %+v", g)
	}
	a.touch("fail-start-a2")
	if code, out := a.manage("takegroup", "Rsc::a"); code != 1 || a.runs("a") {
		t.Errorf("takegroup that fails: exit %d, %q, runs %v", code, out, a.runs("a"))
	}
	b.runsOnly("a", "a2", "b") // a failed start is offered to the other node
}

func (n *testNode) touch(name string) {
	n.t.Helper()
	if err := os.WriteFile(filepath.Join(n.dir, name), nil, 0o644); err != nil {
		n.t.Fatal(err)
	}
}

// Scripts of rc.d that were copied from a machine with Heartbeat, or written for one, take over
// by themselves. The daemon has done so, or will.
func TestScriptsThatTakeOver(t *testing.T) {
	t.Parallel()
	a, b, _ := bootPair(t)
	for _, n := range []*testNode{a, b} {
		n.write("rc.d/status", `#!/bin/sh
[ "$HA_st" = dead ] || [ "$HA_st" = active ] || exit 0
$HA_NOARCHBIN/mach_down $HA_src
for key in $($HA_NOARCHBIN/ResourceManager allkeys); do
	$HA_NOARCHBIN/ResourceManager takegroup $key
	$HA_NOARCHBIN/ResourceManager givegroup $key
done
printf '>>>\nt=resource\nrsc_hold=foreign\ninfo=mach_down\n<<<\n' >"$HA_FIFO"
echo done >>`+n.dir+`/scripts
`, 0o755)
	}
	scripts := func(n *testNode) int {
		b, _ := os.ReadFile(filepath.Join(n.dir, "scripts"))
		return strings.Count(string(b), "done")
	}
	a.halt()
	a.reset()
	b.runsOnly("a", "a2", "b")
	b.until("script for the death", func() bool { return scripts(b) > 0 })
	if b.calls("a start") != 1 || b.calls("b start") != 1 || b.calls("b stop") != 0 {
		t.Errorf("starts of a %d, of b %d, stops of b %d: the script acted", b.calls("a start"), b.calls("b start"), b.calls("b stop"))
	}
	a.boot(options{})
	a.runsOnly("a", "a2")
	b.runsOnly("b")
	a.until("scripts for the return", func() bool { return scripts(a) > 0 && scripts(b) > 1 })
	a.settled()
	b.settled()
	if a.runs("b") || b.runs("a") || b.calls("a start") != 1 {
		t.Error("a script took a group again after the failback")
	}
	if strings.Contains(a.log()+b.log(), "Both machines own") {
		t.Error("a node believes that both own something")
	}
}

// A resource script makes room for its group, and asks for another one that it needs. The job
// that it belongs to does not wait for itself.
func TestResourceScriptsThatCallResourceManager(t *testing.T) {
	t.Parallel()
	testkit.NeedRoot(t)
	a, b, _ := bootPair(t)
	b.write("resource.d/Room", `#!/bin/sh
case $1 in
start) $HA_NOARCHBIN/ResourceManager givegroup Rsc::b; $HA_NOARCHBIN/ResourceManager takegroup Rsc::a; touch `+b.dir+`/up-room;;
stop) rm -f `+b.dir+`/up-room; $HA_NOARCHBIN/ResourceManager takegroup Rsc::b;;
status) [ -e `+b.dir+`/up-room ] && echo running || echo stopped;;
esac
`, 0o755)
	b.halt()
	a.runsOnly("a", "a2", "b")
	for _, n := range []*testNode{a, b} {
		n.write("resource.d/Room", strings.ReplaceAll(readFile(t, b.paths.Conf+"/resource.d/Room"), b.dir, n.dir), 0o755)
		n.write("haresources", "node1 Rsc::a Rsc::a2 Room\nnode2 Rsc::b\n", 0o644)
	}
	a.halt()
	a.reset()
	b.reset()
	a.boot(options{})
	b.boot(options{})
	a.runsOnly("a", "a2")
	b.runsOnly("b")
	a.settled()
	b.settled()
	began := time.Now()
	a.halt()
	b.runsOnly("a", "a2")
	b.until("room", func() bool { _, err := os.Stat(b.dir + "/up-room"); return err == nil })
	if d := time.Since(began); d > patience/2 {
		t.Errorf("the takeover took %v: a job waits for its own script", d)
	}
	a.reset()
	a.boot(options{})
	a.runsOnly("a", "a2")
	b.runsOnly("b")
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}
