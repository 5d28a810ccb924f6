package daemon

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/internal/loop"
	"example.org/classicha.git/heartbeatd/daemon/internal/statefile"
	"example.org/classicha.git/heartbeatd/daemon/internal/tiebreaker"
	"example.org/classicha.git/heartbeatd/daemon/reload"
	"example.org/classicha.git/heartbeatd/network/media/mediatest"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/internal/hlog"
	"example.org/classicha.git/internal/writer"
	"example.org/classicha.git/tests/kit/sickfs"
)

// loggingScript logs as the library of the OCF agents does, and fails if it cannot.
const loggingScript = `#!/bin/sh
[ $1 != status ] || exit 3
echo "$1" >>"$HA_LOGFILE" && : >%s/logged-$1
`

func (n *testNode) hasTrouble(kind string) bool {
	v, err := n.tryView()
	return err == nil && slices.ContainsFunc(v.Troubles, func(t problem.Trouble) bool { return t.Kind == kind })
}

// reloadProcess changes ha.cf, reloads the daemon's process, and returns the generation of the new incarnation.
func (n *testNode) reloadProcess() uint64 {
	n.t.Helper()
	before := n.view().Generation
	n.rewrite("ha.cf", func(s string) string { return s + "# changed\n" })
	n.want(0, "", "-r")
	n.until("the next incarnation is active", func() bool {
		v, err := n.tryView()
		return err == nil && v.Generation > before && v.Stable && v.Status == "active"
	})
	return n.view().Generation
}

func TestAReloadNeedsNoDisk(t *testing.T) {
	readOnly := func(f *sickfs.FS) {
		for range 100 { // a trial write may have a file open
			if f.ReadOnly() == nil {
				return
			}
			time.Sleep(20 * time.Millisecond)
		}
	}
	for name, c := range map[string]struct {
		sicken, heal func(*sickfs.FS)
		logs, run    bool // the file system also has the log file, or is that of the run directory
	}{
		"var full":      {sicken: (*sickfs.FS).Fill, heal: (*sickfs.FS).Free, logs: true},
		"var read-only": {sicken: readOnly, heal: (*sickfs.FS).ReadWrite},
		"var frozen":    {sicken: (*sickfs.FS).Freeze, heal: (*sickfs.FS).Thaw, logs: true},
		"run full":      {sicken: (*sickfs.FS).Fill, heal: (*sickfs.FS).Free, run: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := newCommandNode(t)
			disk := sickfs.Ext4(t, filepath.Join(n.dir, "fs"))
			if c.run {
				n.paths.Run = filepath.Join(disk.Dir, "run")
			} else {
				n.paths.State = filepath.Join(disk.Dir, "lib")
			}
			if c.logs {
				n.rewriteNow("ha.cf", func(s string) string { return strings.Replace(s, n.dir+"/log", disk.Dir+"/log", 1) })
			}
			n.write("resource.d/Logs", fmt.Sprintf(loggingScript, n.dir), 0o755)
			n.want(0, "")
			n.until("resources", func() bool { return n.runs("a") })
			c.sicken(disk)
			n.until("a warning", func() bool { return n.hasTrouble("state_unwritable") })
			n.reloadProcess()
			n.write("haresources", "node1 Rsc::a Logs\n", 0o644)
			used := n.reloadProcess()
			n.until("a script that logs has started", func() bool { _, err := os.Stat(n.dir + "/logged-start"); return err == nil })
			if n.calls("a start") != 1 || n.calls("a stop") != 0 {
				t.Error("the reloads have touched the resource")
			}

			pid, _ := state.CheckPID(n.paths.PID)
			if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
				t.Fatal(err)
			}
			n.until("the daemon is dead", func() bool { _, s := state.CheckPID(n.paths.PID); return s != state.Running })
			c.heal(disk)
			n.want(0, "")
			if next := n.view().Generation; next <= used {
				t.Errorf("generation %d after a crash, but %d was used: peers would see a replay", next, used)
			}
			n.want(0, "", "-k")
		})
	}
}

func TestAKilledDaemonFindsAGroupThatStartedWithAFullRun(t *testing.T) {
	t.Parallel()
	hub := mediatest.NewHub(1)
	a, b := newTestNode(t, hub, "node1"), newTestNode(t, hub, "node2")
	disk := sickfs.Tmpfs(t, a.paths.Run)
	a.boot(options{})
	b.boot(options{})
	a.runsOnly("a", "a2")
	b.runsOnly("b")
	a.settled()
	disk.Fill()
	b.halt()
	a.runsOnly("a", "a2", "b")
	a.halt()
	if list, err := os.ReadFile(a.paths.running()); !strings.Contains(string(list), "Rsc::b") {
		t.Errorf("the next daemon would find the groups %s (%v), want Rsc::b among them", strings.TrimSpace(string(list)), err)
	}
}

func TestAStartOnAFullDisk(t *testing.T) {
	t.Parallel()
	n := newCommandNode(t)
	disk := sickfs.Tmpfs(t, n.paths.State)
	n.write("haext.cf", "", 0o644)
	for name, text := range map[string]string{"hb_generation": "     1795239583\n", "hb_uuid": "0123456789abcdef"} {
		if err := os.WriteFile(filepath.Join(disk.Dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Mkdir(disk.Dir+"/cores", 0o755); err != nil {
		t.Fatal(err)
	}
	if _, err := state.MakeFIFO(n.paths.fifo()); err != nil {
		t.Fatal(err)
	}
	disk.Fill()
	n.want(0, "")
	n.until("resources", func() bool { return n.runs("a") })
	if got := state.StoredGeneration(n.paths.generation()); got != 1795239584 {
		t.Errorf("hb_generation has %d, want it counted up", got)
	}
	n.want(0, "", "-k")
}

func TestTheReloadCommandReportsARefusal(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root to use the control socket")
	}
	t.Parallel()
	n := newCommandNode(t)
	n.want(0, "")
	n.rewrite("ha.cf", func(s string) string { return s + "ucast nosuch0 127.0.0.1\n" })
	n.want(config.ExitReloadError, "has refused the reload and keeps its current configuration: ", "-r")
	n.rewrite("ha.cf", func(s string) string { return s + "nosuchdirective 1\n" })
	n.want(config.ExitReloadError, "continues with its current configuration.", "-r")
	n.want(0, "heartbeat OK", "-s")
	n.want(0, "", "-k")
}

func TestARestartInPlaceKeepsTheConfigurationInUse(t *testing.T) {
	n := newTestNode(t, mediatest.NewHub(1), "node1")
	packed, file, err := n.prepareAndClose().handover(state.Held{Class: "none"}, true).pack()
	if err != nil || !strings.HasPrefix(packed[len(packed)-1], handoverEnv+"=") {
		t.Fatalf("pack: %v", err)
	}
	defer func() { _ = file.Close() }()
	n.write("ha.cf", "keepalive 50ms\ndeadt", 0o644)
	n.write("haresources", "", 0o644)
	n.write("nodeinfo", "renamed\n", 0o644)
	for _, name := range []string{"authkeys", "resource.d/Rsc"} {
		if err := os.Remove(filepath.Join(n.paths.Conf, name)); err != nil {
			t.Fatal(err)
		}
	}
	h, err := readHandover(file, n.paths)
	if h == nil {
		t.Fatalf("no handover: %v", err)
	}
	l, found := loadFor(n.paths.Conf, options{restart: true, handover: h})
	if lines, ok := config.StartLog(found); !ok {
		t.Fatalf("the next incarnation would not start: %v", lines)
	}
	if l.HA.Node != "node1" || len(scriptGroups(l.Config)) != 2 {
		t.Errorf("it is %s with %d groups, want node1 with 2", l.HA.Node, len(scriptGroups(l.Config)))
	}
	if l.stamps[config.AuthkeysName].Equal(reload.ReadStamps(n.paths.Conf)[config.AuthkeysName]) {
		t.Error("a later reload would not notice that the files have changed")
	}

	if _, _, err := state.NextGeneration(filepath.Join(n.dir, "hb_generation"), time.Now()); err != nil {
		t.Fatal(err)
	}
	if h, _ := readHandover(file, Paths{State: n.dir}); h != nil {
		t.Error("a handover was used although another incarnation has run since")
	}
}

// prepareAndClose returns a daemon that has read its configuration and is never started.
func (n *testNode) prepareAndClose() *Daemon {
	d := n.prepare(options{})
	d.log.Close()
	return d
}

func TestAFailedStartThatCannotBeUndoneKeepsItsGroup(t *testing.T) {
	t.Parallel()
	hub := mediatest.NewHub(1)
	var nodes []*testNode
	for _, name := range []string{"node1", "node2", "node3"} {
		n := newTestNode(t, hub, name, "node node3", "env STOPRETRYMAX=1")
		n.write("haresources", "node1 Rsc::a Rsc::a2\n", 0o644)
		nodes = append(nodes, n)
	}
	nodes[0].write("../fail-start-a2", "", 0o644)
	nodes[0].write("../fail-stop-a", "", 0o644)
	for _, n := range nodes {
		n.boot(options{})
	}
	nodes[0].logged("could not be started on node1")
	nodes[1].until("the group is shown as not stoppable on node1", func() bool {
		g := nodes[1].view().Groups[0]
		return g.Owner == "node1" && g.State == model.GroupStuck.String()
	})
	if nodes[1].runs("a") || nodes[2].runs("a") {
		t.Error("the resource runs on a second node")
	}
}

func TestAStalledSyslogIsNoticed(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	addr := &net.UnixAddr{Name: path, Net: "unixgram"}
	syslogd, err := net.ListenUnixgram("unixgram", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = syslogd.Close() }()
	if hlog.SyslogIsStalled(path) {
		t.Error("an empty queue counts as stalled")
	}
	for i := 0; !hlog.SyslogIsStalled(path); i++ {
		c, err := net.DialUnix("unixgram", nil, addr)
		if err != nil || i > 10000 {
			t.Fatalf("after %d lines: %v", i, err)
		}
		_ = c.SetWriteDeadline(time.Now().Add(patience))
		if _, err := c.Write([]byte("line")); err != nil {
			t.Fatalf("a write blocked although the queue did not count as stalled: %v", err)
		}
		_ = c.Close()
	}
}

func FuzzHandover(f *testing.F) {
	f.Add(`{"PID":1,"Config":{"Files":{"ha.cf":{"Data":"bm9kZSBhCg=="}},"Answers":{"Stat \"x\"":[{"Kind":1}],"LookupUser \"x\"":[1]}}}`)
	f.Fuzz(func(t *testing.T, text string) {
		h, err := parseHandover(strings.NewReader(text))
		if err != nil {
			return
		}
		env := config.Env{Stat: func(string) config.FileInfo { return config.FileInfo{} }, LookupUser: func(string) (int, bool) { return 0, false }}
		source := h.Config.replay(&config.Files{}, &env, map[string]time.Time{})
		env.Stat("x")
		env.LookupUser("x")
		if len(source.Files) != 4 {
			t.Errorf("the source has %d files, want 4", len(source.Files))
		}
	})
}

// A reload that waits for a write keeps the node silent for so long that no_quorum stops its groups.
func TestTheEndDoesNotWaitForAFrozenDisk(t *testing.T) {
	t.Parallel()
	disk := sickfs.Ext4(t, t.TempDir())
	var log strings.Builder
	d := &Daemon{paths: Paths{State: disk.Dir}, loop: loop.New()}
	d.log = hlog.New(hlog.Options{Entity: "heartbeat"}, hlog.Config{Stderr: &log, Facility: hlog.NoFacility})
	d.files = statefile.New(d.loop, d.log, hlog.NewLimiter(d.log, repeatErrorsEvery))
	d.tiebreaker = tiebreaker.New(tiebreaker.Deps{VoteFile: d.paths.mind(), Files: d.files})
	d.registerOwnCleanup()
	disk.Freeze()
	defer writer.Settle(writer.Timeout)
	defer disk.Thaw()
	d.tiebreaker.SaveVote(cluster.KeepMind{})
	d.files.SaveCopies(d.paths.copies(), nil)
	d.files.SaveCounter(d.paths.counter(), 1)
	d.finish()
	d.log.Close()
	if log.Len() > 0 {
		t.Errorf("the cleanup has waited until these writes timed out:\n%s", &log)
	}
}
