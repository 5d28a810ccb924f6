package e2e

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
	"example.org/classicha.git/tests/lab/pair"
)

// The web server is Debian's, started by its init script. Its configuration is the same on both
// nodes but for one file below /etc/ha.d, by which a test breaks it on one of them.
const (
	webConf = `ServerRoot /etc/apache2
ServerName localhost
PidFile ${APACHE_PID_FILE}
Listen 80
User ${APACHE_RUN_USER}
Group ${APACHE_RUN_GROUP}
ErrorLog ${APACHE_LOG_DIR}/error.log
LoadModule mpm_event_module /usr/lib/apache2/modules/mod_mpm_event.so
LoadModule authz_core_module /usr/lib/apache2/modules/mod_authz_core.so
LoadModule dir_module /usr/lib/apache2/modules/mod_dir.so
StartServers 1
ServerLimit 1
ThreadsPerChild 5
MaxRequestWorkers 5
DocumentRoot /etc/apache2/html
DirectoryIndex page
Include /etc/ha.d/web.conf
`
	webEnv = `export APACHE_RUN_USER=www-data APACHE_RUN_GROUP=www-data
export APACHE_PID_FILE=/var/run/apache2/apache2.pid APACHE_RUN_DIR=/var/run/apache2
export APACHE_LOCK_DIR=/var/lock/apache2 APACHE_LOG_DIR=/var/log/apache2 LANG=C
`
	webMended  = "Timeout 10\n"
	webBroken  = "NoSuchDirective on\n"
	webRefuses = "<Location />\nRequire all denied\n</Location>\n"
	webPage    = "http://127.0.0.1/page"
	webGroup   = "node1 LabRsc::a IPaddr2::192.168.77.100/24/eth0 apache2\nnode2 LabRsc::b\n"
)

// webFailures are lines of a node whose service fails, and shall.
var webFailures = []string{"has failed", "apache2", "could not be started"}

// web is a pair with a web server in the group of node1.
type web struct{ *pair.Pair }

func newWeb(t *testing.T, ext string) web {
	t.Helper()
	oursOnly(t, "it asks no service for its state")
	for _, f := range []string{"/usr/sbin/apache2", "/etc/init.d/apache2"} {
		if _, err := os.Stat(f); err != nil {
			t.Skip("apache2 is not installed")
		}
	}
	dir := t.TempDir()
	for name, text := range map[string]string{"apache2.conf": webConf, "envvars": webEnv, "html/page": "well\n"} {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Chmod(dir, 0o755); err != nil { // the server's processes are not root's
		t.Fatal(err)
	}
	w := web{pair.New(t, pair.Config{Roles: roles(t), Failback: "off", Resources: webGroup, Allow: webFailures,
		Files: map[string]string{"haext.cf": ext, "web.conf": webMended}, Binds: map[string]string{dir: "/etc/apache2"}})}
	for _, n := range w.Nodes {
		w.Must(os.MkdirAll(n.LogPath("apache2"), 0o755))
	}
	return w
}

// processes of the web server on a node, the oldest first.
func (w web) processes(n *lab.Node) (pids []int) {
	for _, p := range n.Processes() {
		if p.Exe == "apache2" {
			pids = append(pids, p.Pid)
		}
	}
	return pids
}

func (w web) signal(n *lab.Node, pids []int, sig syscall.Signal) {
	w.T.Helper()
	if len(pids) == 0 {
		w.T.Fatalf("no web server runs on %s", n.Name())
	}
	for _, pid := range pids {
		w.Must(syscall.Kill(pid, sig))
	}
}

// serves waits until the page comes from the service address.
func (w web) serves(limit time.Duration) {
	w.T.Helper()
	var err error
	if testkit.Wait(limit, "", func() bool {
		_, err = w.Get(context.Background(), "192.168.77.100:80", time.Second)
		return err == nil
	}) != nil {
		w.T.Fatalf("no page from the service address within %v: %v", limit, err)
	}
}

// says waits until hb_mon -1 on a node has all of some texts; line breaks and tabs do not count.
func (w web) says(n *lab.Node, texts ...string) {
	w.T.Helper()
	var out, lacks string
	if testkit.Wait(20*time.Second, "", func() bool {
		out = n.Run("hb_mon", "-1").Out
		folded := strings.Join(strings.Fields(out), " ")
		i := slices.IndexFunc(texts, func(text string) bool { return !strings.Contains(folded, text) })
		if i >= 0 {
			lacks = texts[i]
		}
		return i < 0
	}) != nil {
		w.T.Fatalf("hb_mon on %s does not say %q:\n%s", n.Name(), lacks, out)
	}
}

// does waits until the web server does as said on a node: good, failed, moved.
func (w web) does(n *lab.Node, state string, limit time.Duration) {
	w.T.Helper()
	var out string
	if err := testkit.Wait(limit, "", func() bool {
		var v cluster.View
		out = n.Run("hb_mon", "-j").Out
		return json.Unmarshal([]byte(out), &v) == nil && slices.ContainsFunc(v.Checks, func(c model.CheckView) bool {
			return c.Resource == "apache2" && c.Node == n.Name() && c.State == state
		})
	}); err != nil {
		w.T.Fatalf("within %v the web server was not %q on %s:\n%s", limit, state, n.Name(), out)
	}
}

// addressStays tells at the end of a test whether the service address was ever taken from a node meanwhile.
func (w web) addressStays(n *lab.Node) (check func()) {
	w.T.Helper()
	out, err := os.Create(n.LogPath("addresses"))
	w.Must(err)
	cmd := n.Command(context.Background(), "ip", "monitor", "address")
	cmd.Stdout = out
	w.Must(cmd.Start())
	listens := func(probe string) (text string) { // it has told all that came before
		w.T.Helper()
		w.Must(testkit.Wait(10*time.Second, "ip monitor tells of a new address", func() bool {
			must(w.T, n, "ip addr add "+probe+"/32 dev lo; ip addr del "+probe+"/32 dev lo")
			b, err := os.ReadFile(out.Name())
			text = string(b)
			return err == nil && strings.Contains(text, probe)
		}))
		return text
	}
	listens("127.0.0.2")
	return func() {
		w.T.Helper()
		for line := range strings.Lines(listens("127.0.0.3")) {
			if strings.HasPrefix(line, "Deleted") && strings.Contains(line, "192.168.77.100") {
				w.T.Errorf("the address went away: %s", line)
			}
		}
		_ = cmd.Process.Kill() // what it started ends with the node
		_ = cmd.Wait()
		out.Close()
	}
}

// TestServiceIsStartedAgain: a web server that was killed, or hangs, is started again in its place.
func TestServiceIsStartedAgain(t *testing.T) {
	t.Parallel()
	w := newWeb(t, "monitor all interval=1s\nmonitor apache2 interval=1s timeout=3s fall=2 grace=10s restarts=5 "+webPage+"\n")
	w.Start(w.A, w.B)
	w.Expect(pair.Home, bootLimit)
	w.does(w.A, "good", bootLimit)
	stays := w.addressStays(w.A)
	w.Step("the server is killed")
	w.signal(w.A, w.processes(w.A), syscall.SIGKILL)
	w.says(w.A, "apache2: migration-threshold=6 fail-count=1 ", `not running: "127.0.0.1: connection refused"`)
	w.does(w.A, "good", 30*time.Second)
	w.Step("those of its processes that answer hang")
	w.signal(w.A, w.processes(w.A)[1:], syscall.SIGSTOP)
	w.says(w.A, "apache2: migration-threshold=6 fail-count=2 ", `"no answer within 3s"`)
	w.does(w.A, "good", 40*time.Second)
	w.says(w.B, "OK: 2 of 2 nodes active, 2 of 2 groups running", "* Node node1: apache2: migration-threshold=6 fail-count=2 ")
	w.serves(time.Second)
	w.Expect(pair.Home, time.Second)
	stays()
}

// TestBrokenServiceMoves: what cannot be started any more on one node works on the other one, and stays there.
func TestBrokenServiceMoves(t *testing.T) {
	t.Parallel()
	w := newWeb(t, "monitor all interval=1s\nmonitor apache2 interval=1s timeout=10s fall=2 grace=10s restarts=1 "+webPage+"\n")
	w.Start(w.A, w.B)
	w.Expect(pair.Home, bootLimit)
	w.does(w.A, "good", bootLimit)
	w.Step("the configuration is broken on node1, and the server ends")
	w.Must(w.A.Conf("web.conf", webBroken))
	w.signal(w.A, w.processes(w.A), syscall.SIGKILL)
	w.Expect(pair.AllB, 40*time.Second)
	w.does(w.B, "good", 20*time.Second)
	w.serves(time.Second)
	for _, n := range w.Nodes {
		w.says(n, "WARNING: ", "group LabRsc::a has left node1, since apache2 failed there: start of apache2: exit code 1: AH00526: Syntax error on line 1 of /etc/ha.d/web.conf",
			"2 of 2 groups running", "apache2 (lsb:apache2): Started node2", "* Node node1: apache2: migration-threshold=2 fail-count=2 ")
	}
	w.Stays(pair.AllB, 5*time.Second)
	w.Step("it is mended")
	w.Must(w.A.Conf("web.conf", webMended))
	if r := w.B.Run("hb_cleanup", "apache2"); r.Code != 0 || r.Out != "apache2: 2 failures on node1 cleared\n" {
		t.Errorf("hb_cleanup: %d, %s", r.Code, r.Out)
	}
	if r := w.A.Run("hb_cleanup"); r.Code != 1 || r.Out != "no failures are recorded\n" {
		t.Errorf("hb_cleanup, when all is forgotten: %d, %s", r.Code, r.Out)
	}
	for _, n := range w.Nodes {
		w.says(n, "OK: 2 of 2 nodes active, 2 of 2 groups running")
	}
	w.Stays(pair.AllB, 3*time.Second)
}

// TestBrokenEverywhere: what works on no node ends in one place, with its address, and is tried again there.
func TestBrokenEverywhere(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		conf    string
		cleanup bool
	}{"does not start": {conf: webBroken}, "answers badly": {conf: webRefuses, cleanup: true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWeb(t, "monitor all interval=1s\nmonitor apache2 interval=1s timeout=10s fall=2 grace=2s restarts=0 "+webPage+"\n")
			w.Start(w.A, w.B)
			w.Expect(pair.Home, bootLimit)
			w.does(w.A, "good", bootLimit)
			w.Step("the configuration is broken on both nodes, and the server ends")
			for _, n := range w.Nodes {
				w.Must(n.Conf("web.conf", c.conf))
			}
			began := time.Now()
			w.signal(w.A, w.processes(w.A), syscall.SIGKILL)
			var last *lab.Node
			w.Must(testkit.Wait(60*time.Second, "one node keeps the group", func() bool {
				for _, n := range w.Nodes {
					if _, ok := n.FindLog(began, "has failed for good"); ok {
						last = n
					}
				}
				return last != nil
			}))
			for _, n := range w.Nodes {
				w.says(n, "CRITICAL: ", "apache2 of group LabRsc::a has failed on "+last.Name())
				if has := strings.Contains(n.Run("ip", "-4", "addr").Out, "192.168.77.100/"); has != (n == last) || n.Runs("a") != has {
					t.Errorf("%s has the address: %v, and runs LabRsc::a: %v; the group shall stay on %s", n.Name(), has, n.Runs("a"), last.Name())
				}
			}
			w.Step("it is mended; hb_cleanup: %v", c.cleanup)
			for _, n := range w.Nodes {
				w.Must(n.Conf("web.conf", webMended))
			}
			if c.cleanup {
				r := w.Peer(last).Run("hb_cleanup", "apache2")
				for _, n := range w.Nodes {
					if line := "apache2: 1 failure on " + n.Name() + " cleared\n"; r.Code != 0 || !strings.Contains(r.Out, line) {
						t.Errorf("hb_cleanup: %d, %s; want %s", r.Code, r.Out, line)
					}
				}
			}
			w.does(last, "good", 80*time.Second)
			w.serves(time.Second)
		})
	}
}

// TestMoveToRealHeartbeat: the other node runs Heartbeat 3.0.6, which asks no service. One that ends is started
// again on ours; the next time its group goes there, by an ordinary standby, and stays.
func TestMoveToRealHeartbeat(t *testing.T) {
	t.Parallel()
	oursOnly(t, "it asks no service for its state")
	r := [2]string{"ours", "real"}
	if why := pair.Missing(r); why != "" {
		t.Skip(why)
	}
	p := pair.New(t, pair.Config{Roles: r, Failback: "off",
		Allow: []string{"has failed: stopped"},
		Files: map[string]string{"haext.cf": "monitor LabRsc::a2 interval=1s fall=2 grace=1s restarts=1\n"}})
	p.Start(p.A, p.B)
	p.Expect(pair.Home, bootLimit)
	since := time.Now()
	end := func() { must(t, p.A, "rm /run/labrsc/a2") }
	p.Step("a2 ends on node1")
	end()
	p.Must(testkit.Wait(20*time.Second, "a2 runs again", func() bool { return p.A.Runs("a2") }))
	p.Expect(pair.Home, 5*time.Second)
	p.Quiet(p.B, since, "standby")
	p.Step("it ends again")
	end()
	p.Expect(pair.AllB, 40*time.Second)
	if _, ok := p.B.FindLog(since, "standby: acquire [local] resources from node1"); !ok {
		t.Error("the real node's log does not tell of an ordinary standby")
	}
	p.Stays(pair.AllB, 5*time.Second)
}

// TestBrokenOnThreeNodes: a service that is well nowhere is tried once on each node, and ends in one place.
func TestBrokenOnThreeNodes(t *testing.T) {
	t.Parallel()
	oursOnly(t, "made for two nodes")
	l := threeNodes(t, map[string]string{
		"ha.cf":       "logfacility local0\nkeepalive 200ms\ndeadtime 2\ninitdead 15\nbcast eth0\nauto_failback off\nnode node1 node2 node3\n",
		"haresources": "node1 LabRsc::a LabRsc::a2\n",
		"haext.cf":    "monitor LabRsc::a2 interval=1s fall=2 grace=1s restarts=0 /usr/bin/test ! -e /etc/ha.d/broken\n",
	})
	defer l.Close()
	defer func() {
		if t.Failed() {
			for _, n := range l.Nodes {
				for _, line := range n.Log() {
					t.Logf("%s %s %s", line.Time.Format("05.000"), n.Name(), line.Text)
				}
			}
		}
	}()
	for _, n := range l.Nodes {
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
	}
	home := l.Node("node1")
	if err := testkit.Wait(bootLimit, "", func() bool { return home.Runs("a2") && strings.HasPrefix(home.Run("hb_mon", "-s").Out, "OK") }); err != nil {
		t.Fatalf("%v: %s", err, home.Run("hb_mon", "-1").Out)
	}
	since := time.Now()
	for _, n := range l.Nodes {
		if err := n.Conf("broken", ""); err != nil {
			t.Fatal(err)
		}
	}
	starts := func(n *lab.Node) int {
		calls, _ := os.ReadFile(n.LogPath("labrsc"))
		return strings.Count(string(calls), " a2 start")
	}
	var last *lab.Node
	if err := testkit.Wait(50*time.Second, "the service has failed for good", func() bool {
		for _, n := range l.Nodes {
			if _, ok := n.FindLog(since, "has failed for good"); ok {
				last = n
			}
		}
		return last != nil
	}); err != nil {
		t.Error(err)
	}
	time.Sleep(5 * time.Second) // nothing comes after that
	for _, n := range l.Nodes {
		if c := starts(n); c != 1 {
			t.Errorf("started %d times on %s, want 1", c, n.Name())
		}
		if n.Runs("a") != (n == last) || n.Runs("a2") != (n == last) {
			t.Errorf("%s: a runs: %v, a2 runs: %v; it failed for good on %v", n.Name(), n.Runs("a"), n.Runs("a2"), last.Name())
		}
	}
}

// TestBusyMachine: a service that is well is not touched while others use all processors, for half a minute or
// as long as BUSY says (BUSY=5m).
func TestBusyMachine(t *testing.T) {
	w := newWeb(t, "monitor all interval=1s timeout=2s fall=2\nmonitor apache2 interval=1s timeout=2s fall=2 grace=5s "+webPage+"\n")
	w.Start(w.A, w.B)
	w.Expect(pair.Home, bootLimit)
	w.does(w.A, "good", bootLimit)
	since := time.Now()
	span := 30 * time.Second
	if s, err := time.ParseDuration(os.Getenv("BUSY")); err == nil {
		span = s
	}
	ctx, stop := context.WithTimeout(t.Context(), span)
	defer stop()
	for range 2 * runtime.NumCPU() {
		cmd := exec.CommandContext(ctx, "sh", "-c", "while :; do :; done")
		w.Must(cmd.Start())
		defer func() { _ = cmd.Wait() }()
	}
	<-ctx.Done()
	for _, n := range w.Nodes {
		for _, text := range []string{"failed a check", "has failed", "Restarting resources"} {
			w.Quiet(n, since, text)
		}
	}
	w.Expect(pair.Home, time.Second)
}
