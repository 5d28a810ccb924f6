package probe

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/network/resolve"
	"example.org/classicha.git/heartbeatd/node/resource"
)

func (b *bench) mkdir(names ...string) {
	b.t.Helper()
	for _, name := range names {
		if err := os.MkdirAll(filepath.Join(b.dir, name), 0o755); err != nil {
			b.t.Fatal(err)
		}
	}
}

// The agent runs through the script OCF that is shipped.
func TestOCFExitCodes(t *testing.T) {
	b := newBench(t, t.TempDir())
	for _, name := range []string{"OCF", "hafuncs"} {
		text, err := os.ReadFile("../../../resource.d/" + name)
		if err != nil {
			t.Fatal(err)
		}
		b.script("resource.d/"+name, string(text))
	}
	b.mkdir("ocf/resource.d/test")
	b.script("ocf/resource.d/test/app", `echo running OK; echo "ocf-exit-reason:every $OCF_RESKEY_CRM_meta_interval ms" >&2; exit $OCF_RESKEY_code`)
	ask := func(agent string, code int) Result {
		word := fmt.Sprintf("OCF::test:%s::one::OCF_ROOT=%s/ocf::code=%d", agent, b.dir, code)
		return b.Ask(t.Context(), Question{Resource: resource.ParseWord(word), Timeout: ample, Interval: 7 * time.Second, Turn: NewTurn()})
	}
	for answer, codes := range map[monitor.Answer][]int{
		monitor.Good: {0, 8}, monitor.Bad: {1, 4, 7, 9, 42}, monitor.Mute: {2, 3, 5, 6, 127}, monitor.Degraded: {190, 191},
	} {
		for _, code := range codes {
			reason := fmt.Sprintf("every 7000 ms (OCF exit code %d, ", code)
			if answer == monitor.Good {
				reason = ""
			}
			b.want(fmt.Sprint("exit code ", code), ask("app", code), answer, reason)
		}
	}
	b.want("no agent", ask("gone", 0), monitor.Mute, "there is no OCF agent test:gone")
}

func TestProgramExitCodes(t *testing.T) {
	const slow = "HTTP WARNING: HTTP/1.1 200 OK - 10 bytes in 1.5 second response time"
	for _, c := range []struct {
		path   string
		codes  monitor.Codes
		exit   int
		out    string
		answer monitor.Answer
		reason string
	}{
		{"/usr/lib/nagios/plugins/check_http", monitor.AutoCodes, 1, slow + " |time=1.5s;1;;0 size=10B", monitor.Degraded, slow},
		{"/usr/lib64/nagios/plugins/check_swap", monitor.AutoCodes, 1, "low", monitor.Degraded, "low"},
		{"/usr/bin/sudo", monitor.AutoCodes, 1, slow, monitor.Degraded, slow},
		{"/opt/check_dummy", monitor.AutoCodes, 1, "WARNING: slow", monitor.Degraded, "WARNING: slow"},
		{"/opt/queue.sh", monitor.AutoCodes, 1, "WARNING - long|length=9", monitor.Degraded, "WARNING - long"},
		{"/opt/queue.sh", monitor.NagiosCodes, 1, "", monitor.Degraded, "queue.sh: exit code 1"},
		{"/opt/check_tcp", monitor.AutoCodes, 2, "TCP CRITICAL - refused|time=0s", monitor.Bad, "TCP CRITICAL - refused"},
		{"/opt/queue.sh", monitor.NagiosCodes, 3, "no data|x", monitor.Mute, "queue.sh: no data"},
		{"/usr/lib/nagios/plugins/check_http", monitor.PlainCodes, 1, slow, monitor.Bad, slow},
		{"/usr/local/bin/check_haproxy", monitor.AutoCodes, 1, "", monitor.Bad, "check_haproxy: exit code 1"},
		{"/usr/local/bin/check_haproxy.sh", monitor.AutoCodes, 1, "WARNING: haproxy is down", monitor.Bad, "WARNING: haproxy is down"},
		{"/etc/keepalived/check_haproxy", monitor.AutoCodes, 1, "WARNING: a|b", monitor.Bad, "WARNING: a|b"},
		{"/usr/local/bin/check_haproxy.sh", monitor.AutoCodes, 3, "inactive", monitor.Bad, "inactive"},
		{"/usr/bin/env", monitor.PlainCodes, 127, "", monitor.Mute, "env: exit code 127"},
	} {
		if r := judgeProgram(c.path, c.codes, outcome{exit: c.exit, stdout: c.out}); r.Answer != c.answer || r.Reason != c.reason {
			t.Errorf("%s with codes=%v exits with %d, %q: %v %q, want %v %q", c.path, c.codes, c.exit, c.out, r.Answer, r.Reason, c.answer, c.reason)
		}
	}
}

func TestFaultsOfTheCheckAreNotFailures(t *testing.T) {
	b := newBench(t, t.TempDir())
	b.scratch = []string{b.dir}
	for script, want := range map[string]monitor.Answer{
		"no-such-pidof svc || { echo stopped; exit 3; }":                               monitor.Mute,
		"bash -c 'no-such-pidof svc' || exit 3":                                        monitor.Mute,
		"(ulimit -n 3; true </dev/null) || exit 3":                                     monitor.Mute,
		"mktemp /nothing/XXXXXX || exit 3":                                             monitor.Mute,
		`echo "$0: 1: Cannot fork" >&2; exit 2`:                                        monitor.Mute,
		"echo 'curl: (6) Could not resolve host: web' >&2; exit 1":                     monitor.Mute,
		"echo 'Failed to connect to bus: Connection refused' >&2; exit 1":              monitor.Mute,
		"echo 'cannot determine status, may be running'; exit 4":                       monitor.Mute,
		"echo 'FATAL: could not fork new process: Cannot allocate memory' >&2; exit 1": monitor.Bad,
		"echo 'PANIC: could not write: No space left on device' >&2; exit 1":           monitor.Bad,
	} {
		b.script("resource.d/Svc", script)
		if r := b.ask(monitor.Check{}, ample); r.Answer != want {
			t.Errorf("%s: %v %q, want %v", script, r.Answer, r.Reason, want)
		}
	}

	b.isFull = func(string) bool { return true }
	for _, shell := range []string{"sh", "bash"} {
		b.script("resource.d/Svc", shell+" -c 'echo data >/dev/full' || exit 1")
		b.want("a full directory with "+shell, b.ask(monitor.Check{}, ample), monitor.Mute, b.dir+" is full")
	}

	turn := NewTurn()
	b.script("resource.d/Svc", "no-such-logger; echo running")
	b.want("a harmless complaint", b.askIn(turn, monitor.Check{}, ample), monitor.Good, "")
	b.script("resource.d/Svc", "no-such-logger; echo stopped")
	b.want("the same one beside a failure", b.askIn(turn, monitor.Check{}, ample), monitor.Bad, "stopped")
	if r := b.blame(&history{}, outcome{exit: 137, outOfMemory: true}, bad("killed")); r.Answer != monitor.Mute {
		t.Errorf("killed for lack of memory: %v", r.Answer)
	}
	for _, errno := range []syscall.Errno{syscall.EAGAIN, syscall.ENOMEM, syscall.EMFILE, syscall.EIO, syscall.ETXTBSY} {
		b.start = func(*exec.Cmd) error { return errno }
		b.want("no start", b.ask(monitor.Check{}, ample), monitor.Mute, errno.Error())
	}
}

func TestHangingSystemctlIsNotAFailure(t *testing.T) {
	b := newBench(t, t.TempDir())
	b.mkdir("systemd", "units", "bin")
	t.Setenv("PATH", b.dir+"/bin:"+os.Getenv("PATH"))
	r, err := resource.New(resource.Options{HaDir: b.dir, InitDir: b.dir + "/init.d", UnitDirs: []string{b.dir + "/units"}, SystemdDir: b.dir + "/systemd", Node: "node1"})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = r.Close() }()
	b.runner = r
	b.script("bin/systemctl", "sleep 1000")
	b.script("units/Svc.service", "")
	for name, c := range map[string]monitor.Check{
		"a unit":   {},
		"a script": {Kind: monitor.Program, Target: b.script("alive", b.dir+"/bin/systemctl is-active web || exit 1")},
	} {
		turn := NewTurn()
		r := b.Ask(t.Context(), Question{Resource: resource.ParseWord("Svc"), Check: c, Timeout: short, Turn: turn})
		if r.Answer != monitor.Stalled { // a very busy test machine
			b.want(name, r, monitor.Mute, systemctlHangs)
		}
		b.free(turn)
	}
}

func TestNameLookupIsNotAFailure(t *testing.T) {
	b := newBench(t, t.TempDir())
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := net.SplitHostPort(l.Addr().String())
	end := make(chan struct{})
	defer close(end)
	b.names = resolve.New(func(_ context.Context, _, host string) ([]netip.Addr, error) {
		switch host {
		case "web":
			return []netip.Addr{netip.MustParseAddr("127.0.0.2"), netip.MustParseAddr("127.0.0.1")}, nil
		case "silent":
			<-end
		}
		return nil, &net.DNSError{Name: host, Err: "no such host"}
	})
	tcp := func(host string) monitor.Check { return monitor.Check{Kind: monitor.TCP, Target: host + ":" + port} }
	b.want("the second address", b.ask(tcp("web"), ample), monitor.Good, "")
	b.want("TCP", b.ask(tcp("gone"), ample), monitor.Mute, "no such host")
	b.want("HTTP", b.ask(monitor.Check{Kind: monitor.HTTP, Target: "http://gone/"}, ample), monitor.Mute, "no such host")
	if r := b.ask(tcp("silent"), time.Second); r.Answer != monitor.Mute && r.Answer != monitor.Stalled {
		t.Errorf("a silent name server: %v %q", r.Answer, r.Reason)
	}
	_ = l.Close()
	b.want("closed", b.ask(tcp("web"), ample), monitor.Bad, "connection refused")
}

func TestReusedPIDIsNotTheService(t *testing.T) {
	b := newBench(t, t.TempDir())
	file, turn := b.dir+"/svc.pid", NewTurn()
	ask := func() Result {
		r := b.askIn(turn, monitor.Check{Kind: monitor.PID, Target: file}, ample)
		r.Process.Close()
		return r
	}
	write := func(age time.Duration) {
		t.Helper()
		if err := os.WriteFile(file, fmt.Append(nil, os.Getpid()), 0o644); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(file, time.Time{}, time.Now().Add(-age)); err != nil {
			t.Fatal(err)
		}
	}
	write(24 * time.Hour)
	b.script("resource.d/Svc", "exit 0")
	b.want("a stale file", ask(), monitor.Bad, "is stale")
	b.script("resource.d/Svc", "echo running")
	b.want("a stale file or a step of the clock", ask(), monitor.Mute, "is younger than")
	write(0)
	b.want("a new file", ask(), monitor.Good, "")
	write(24 * time.Hour)
	b.want("a step of the clock under a known process", ask(), monitor.Good, "")
	b.history(turn).service.started -= clockTick // the service was an earlier process with this PID
	b.want("reused, and the script is misled", ask(), monitor.Bad, "its PID now belongs to")
}

func FuzzCheckOutput(f *testing.F) {
	f.Add("ocf-monitor-result:190\n", "ocf-exit-reason:slow\n", 1)
	f.Add("7 (a) b) S"+strings.Repeat(" 1", 30), "sh: 1: Cannot fork", 3)
	f.Fuzz(func(t *testing.T, stdout, stderr string, exit int) {
		o := outcome{exit: exit, stdout: stdout, stderr: stderr}
		agent, _ := judgeOCF(o, nil)
		for _, r := range []Result{agent, (&Prober{}).blame(&history{}, o, judgeProgram("/check_x", monitor.AutoCodes, o))} {
			if strings.Contains(r.Reason, "\n") {
				t.Errorf("the reason has two lines: %q", r.Reason)
			}
		}
		if _, started := parseStat(stdout); started < 0 {
			t.Errorf("started at %v", started)
		}
	})
}
