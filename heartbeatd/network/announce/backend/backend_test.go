package backend

import (
	"context"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/network/announce"
	"example.org/classicha.git/heartbeatd/network/netaddr/nstest"
	"example.org/classicha.git/internal/proc"
	"example.org/classicha.git/tests/kit/testkit"
)

// TestMain moves the tests into a network namespace of their own.
func TestMain(m *testing.M) { nstest.Alone(m) }

func call(target Target, op announce.Op) announce.Result {
	return (&Caller{Target: target, Timeout: time.Minute}).Call(context.Background(), op)
}

func expect(t *testing.T, target Target, op announce.Op, want announce.Reading) {
	t.Helper()
	if got := call(target, op); got != (announce.Result{Reading: want}) {
		t.Fatalf("operation %d on %v: got %+v, want %+v", op, target, got, want)
	}
}

func expectError(t *testing.T, target Target, op announce.Op, want string) {
	t.Helper()
	if got := call(target, op); !strings.Contains(got.Err, want) {
		t.Errorf("operation %d on %v: got %+v, want the error %q", op, target, got, want)
	}
}

func command(t *testing.T, line string) string {
	t.Helper()
	words := strings.Fields(line)
	out, err := exec.Command(words[0], words[1:]...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", line, err, out)
	}
	return string(out)
}

func script(text string) *Program {
	return &Program{Command: []string{"/bin/sh", "-c", text, "move"}, Address: netip.MustParseAddr("203.0.113.5"), Node: "b", Start: (*exec.Cmd).Start}
}

func TestProgram(t *testing.T) {
	expect(t, script(`[ "$*" = "get 203.0.113.5 b" ] && echo B`), announce.Get, announce.Reading{Here: true, Target: "B"})
	expect(t, script(`echo note >&2; echo a`), announce.Get, announce.Reading{Target: "a"})
	expect(t, script(`:`), announce.Get, announce.Reading{})
	expect(t, script(`[ "$*" = "set 203.0.113.5 b" ]`), announce.Set, announce.Reading{})
	expectError(t, script(`echo b; exit 3`), announce.Get, "sh get: b")
	expectError(t, script(`echo trying >&2; echo "sh: token expired" >&2; exit 1`), announce.Set, "sh set: token expired")
	expectError(t, script(`exit 7`), announce.Set, "sh set: exit code 7")
	expectError(t, script(`echo looking; echo b`), announce.Get, "prints several lines")
	expectError(t, &Program{Command: []string{"/nonexistent"}, Start: (*exec.Cmd).Start}, announce.Get, "/nonexistent cannot be run: no such file")
	hanging := &Caller{Target: script("sleep 600"), Timeout: 50 * time.Millisecond}
	if got := hanging.Call(context.Background(), announce.Set); got.Err != "the change got no answer from sh within 50ms" {
		t.Errorf("a program that hangs: got %+v", got)
	}
}

// A child that survived could still move the address when another node has taken over.
func TestNoChildOfAProgramSurvives(t *testing.T) {
	for _, end := range []string{"wait", "exit 0"} {
		file := filepath.Join(t.TempDir(), "pid")
		ctx, cancel := context.WithCancel(context.Background())
		ended := make(chan announce.Result)
		go func() {
			ended <- (&Caller{Target: script("trap '' TERM; sleep 600 & echo $! >" + file + "; " + end), Timeout: time.Hour}).Call(ctx, announce.Set)
		}()
		pid := 0
		testkit.Eventually(t, "the child", func() bool {
			text, _ := os.ReadFile(file)
			pid, _ = strconv.Atoi(strings.TrimSpace(string(text)))
			return pid != 0
		})
		if end == "wait" {
			cancel()
		}
		<-ended
		cancel()
		testkit.Eventually(t, "the end of the child", func() bool {
			state, _ := proc.Stat(pid)
			return state == "" || state == "Z"
		})
	}
}

type hungTarget chan struct{}

func (h hungTarget) Get(context.Context) (announce.Reading, error) {
	<-h
	return announce.Reading{Here: true}, nil
}

func (hungTarget) Set(context.Context) error { return nil }

func TestCallThatCannotBeEnded(t *testing.T) {
	t.Parallel()
	target := make(hungTarget)
	c := &Caller{Target: target, Timeout: time.Millisecond}
	for _, want := range []string{"the read got no answer", "an earlier call hangs"} {
		if got := c.Call(context.Background(), announce.Get); !strings.Contains(got.Err, want) {
			t.Errorf("got %+v, want %q", got, want)
		}
	}
	close(target)
	testkit.Eventually(t, "a call that works", func() bool { return c.Call(context.Background(), announce.Get).Here })
}

func TestRoute(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("a network namespace needs root")
	}
	command(t, "ip link add eth0 up type veth peer name peer0")
	command(t, "ip link set peer0 up")
	t.Cleanup(func() { command(t, "ip link del eth0") })
	here, gone := announce.Reading{Here: true}, announce.Reading{}
	for _, c := range []struct{ address, family, nic string }{
		{"10.9.9.9", "-4", "eth0"}, {"10.9.9.8", "-4", "lo"}, {"2001:db8::9", "-6", "eth0"}, {"2001:db8::8", "-6", "lo"},
	} {
		route := Route{Address: netip.MustParseAddr(c.address), Table: 1000}
		expectError(t, route, announce.Set, "no interface has the address "+c.address)
		command(t, "ip addr add "+c.address+" dev "+c.nic)
		t.Cleanup(func() { command(t, "ip addr del "+c.address+" dev "+c.nic) })
		command(t, "ip route add "+c.address+" dev peer0 table 1000 proto bird")
		expect(t, route, announce.Get, gone)
		expect(t, route, announce.Set, gone)
		expect(t, route, announce.Get, here)
		list := "ip " + c.family + " route show table 1000 " + c.address
		if got := command(t, list); !strings.Contains(got, c.address+" dev "+c.nic+" proto 72") {
			t.Errorf("the table has %q, want our route on %s", got, c.nic)
		}

		changed := Route{Address: route.Address, Table: 1000, Metric: 5}
		expect(t, changed, announce.Get, gone)
		expect(t, changed, announce.Set, gone)
		if removed, err := RemoveOtherRoutes([]Route{changed}); len(removed) != 1 || err != nil {
			t.Errorf("removed %v, %v; want the route with the old metric", removed, err)
		}
		expect(t, route, announce.Get, gone)
		expect(t, changed, announce.Get, here)
		expect(t, changed, announce.Withdraw, gone)
		expect(t, route, announce.Withdraw, gone)
		if got := command(t, list); strings.Contains(got, "proto 72") || !strings.Contains(got, "proto bird") {
			t.Errorf("the table has %q, want only the route of the other program", got)
		}
	}
}
