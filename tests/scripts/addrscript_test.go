package scripts

import (
	"net"
	"net/netip"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/network/netaddr"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/resource/addrscript"
	"example.org/classicha.git/tests/kit/testkit"

	"github.com/mdlayher/packet"
)

// linkedPrograms makes the announcers those of heartbeatd, as far as names tell.
func linkedPrograms(t *testing.T) {
	t.Helper()
	tool(t, "heartbeatd", "case $0 in *hb_whohas) exit 1 ;; esac")
	for _, name := range []string{"send_arp", "send_ua", "hb_whohas"} {
		if err := os.Symlink("heartbeatd", "/run/bin/"+name); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = os.Remove("/run/bin/" + name) })
	}
}

// scriptEnv is what runEnv gives to scripts.
func scriptEnv(name string) string {
	return map[string]string{"HA_DIR": "/etc/ha.d", "HA_FUNCS": "/etc/ha.d/shellfuncs", "HA_BIN": "/run/bin", "HA_RSCTMP": "/run/resource-agents"}[name]
}

// lines are what an agent has logged.
type lines struct {
	mu  sync.Mutex
	all []string
}

func (l *lines) add(script, instance, text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = append(l.all, script+"("+instance+"): "+text)
}

func (l *lines) take() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := l.all
	l.all = nil
	return all
}

func newAgent(t *testing.T) (*addrscript.Agent, *lines) {
	l := &lines{}
	a := &addrscript.Agent{Announcer: netaddr.NewAnnouncer(netaddr.Options{Refresh: -1}), Log: l.add}
	t.Cleanup(func() { a.Close(); a.Announcer.Close() })
	return a, l
}

var logged = regexp.MustCompile(`(?m)^\S+ +\S+ +\S+ +(\S+)\[\d+\]: +(.*)$`)

// scriptLines are what a script has logged. It writes behind its own end.
func scriptLines(t *testing.T, last bool) (all []string) {
	t.Helper()
	if last {
		testkit.Eventually(t, "the last log line", func() bool { return strings.Contains(read("/run/ha-log"), "INFO:  Success\n") })
	}
	for _, m := range logged.FindAllStringSubmatch(read("/run/ha-log"), -1) {
		all = append(all, m[1]+": "+m[2])
	}
	_ = os.Remove("/run/ha-log")
	return all
}

// addressesNow is what ip(8) says, without what changes by itself.
func addressesNow(t *testing.T) string {
	return strings.ReplaceAll(command(t, "ip", "-o", "addr", "show"), " tentative", "")
}

// With the same arguments on the same machine, the script and what does its work without a process
// print, log and change the same.
func TestAddressesWithoutScript(t *testing.T) {
	linkedPrograms(t)
	for quiet := false; !quiet; { // scripts of earlier tests log in the background
		_ = os.Remove("/run/ha-log")
		time.Sleep(300 * time.Millisecond)
		quiet = read("/run/ha-log") == ""
	}
	agent, log := newAgent(t)
	command(t, "ip", "route", "add", "default", "via", "10.88.0.254", "dev", "eth0")
	defer command(t, "ip", "route", "del", "default")
	command(t, "ip", "link", "add", "gate0", "type", "veth", "peer", "name", "gate1")
	defer command(t, "ip", "link", "del", "gate0")
	command(t, "sh", "-c", "ip addr add 10.99.0.1/24 dev gate0; ip link set gate0 up; ip link set gate1 up; ip route add 10.253.0.0/16 via 10.99.0.9 dev gate0; "+
		"ip addr add 10.66.0.9/24 dev eth0; ip addr add 10.88.0.77/24 dev eth0 label eth0:0; ip link add down0 type veth peer name down1; ip route add blackhole 10.77.0.0/16; "+
		"while ip -o -6 addr show | grep -q tentative; do sleep 0.1; done")
	defer command(t, "sh", "-c", "ip addr del 10.66.0.9/24 dev eth0; ip addr del 10.88.0.77/24 dev eth0; ip link del down0; ip route del blackhole 10.77.0.0/16")
	for _, c := range []struct {
		script, word string
		itself       bool // it needs no script
	}{
		{"IPaddr2", "10.88.0.50/24/eth0", true},
		{"IPaddr2", "10.88.0.50/24/eth0:0", true},
		{"IPaddr2", "10.88.0.50/24/eth0:web", true},
		{"IPaddr2", "10.88.0.50", true},
		{"IPaddr2", "10.88.0.50//eth0", true},
		{"IPaddr2", "10.88.0.50/25", true},
		{"IPaddr2", "10.88.0.50/24/eth0/10.88.0.127", true},
		{"IPaddr2", "10.88.0.50/24/10.88.0.127", true},
		{"IPaddr2", "10.88.0.50/255.255.0.0/eth0", true},
		{"IPaddr2", "10.98.0.50/32/eth0", true},
		{"IPaddr2", "10.98.0.50/31/eth0", true},
		{"IPaddr2", "10.98.0.50//eth0", true}, // no network has it: the address alone
		{"IPaddr2", "10.66.0.50", true},
		{"IPaddr2", "10.98.0.50/32/lo", true},
		{"IPaddr2", "10.44.0.1/24/down0", true}, // the interface is brought up
		{"IPaddr2", "fd88::50/64/eth0", true},
		{"IPaddr2", "fd88::0:50", true},
		{"IPaddr", "10.88.0.50", true},
		{"IPaddr", "10.88.0.50/255.255.255.0/eth0", true},
		{"IPaddr", "10.88.0.50/24/eth0:7", true},
		{"IPaddr", "10.253.252.251/30", true}, // by the route through a gateway
		{"IPaddr", "10.1.2.3/30", true},       // by the default route
		{"IPv6addr", "fd88::50/64/eth0", true},
		{"IPv6addr", "fd88::50", true},

		{"IPaddr2", "10.77.1.1", false},
		{"IPaddr2", "10.88.0.50/24/eth9", false},
		{"IPaddr2", "10.88.0.500/24/eth0", false},
		{"IPaddr2", "10.88.0.50/33/eth0", false},
		{"IPaddr2", "10.88.0.50/255.0.255.0/eth0", false},
		{"IPaddr2", "10.88.0.50/24/eth0:webservinterface1", false},
		{"IPaddr2", "fd88:::1/64/eth0", false},
		{"IPaddr", "10.1.2.3", false},
		{"IPaddr", "nonsense", false},
	} {
		t.Run(c.script+" "+c.word, func(t *testing.T) {
			before := addressesNow(t)
			for _, op := range []string{"status", "stop", "start", "start", "status", "stop", "stop", "status"} {
				r := run(t, c.script, c.word, op)
				after, said := addressesNow(t), scriptLines(t, r.exit == 0 && op != "status")
				restore(t, c.script, c.word, op, before, after)
				log.take()
				got, ok := agent.Run("/etc/ha.d/resource.d/"+c.script, []string{c.word, op}, scriptEnv)
				now := addressesNow(t)
				if !ok {
					if c.itself || now != before {
						t.Errorf("%s: left to the script, want %v; changed\n%s\nto\n%s", op, !c.itself, before, now)
					}
					run(t, c.script, c.word, op)
					scriptLines(t, r.exit == 0 && op != "status")
					before = addressesNow(t)
					continue
				}
				if got.Exit != r.exit || got.Output != r.out || r.err != "" {
					t.Errorf("%s: exit %d, prints %q; the script: exit %d, %q %q", op, got.Exit, got.Output, r.exit, r.out, r.err)
				}
				if l := log.take(); !slices.Equal(l, said) {
					t.Errorf("%s logs\n%s\nthe script\n%s", op, strings.Join(l, "\n"), strings.Join(said, "\n"))
				}
				if now != after {
					t.Errorf("%s leaves\n%s\nthe script\n%s", op, now, after)
				}
				before = now
			}
		})
	}
}

// restore takes back what an operation has done.
func restore(t *testing.T, script, word, op, before, after string) {
	t.Helper()
	if before == after {
		return
	}
	undo := map[string]string{"start": "stop", "stop": "start"}[op]
	run(t, script, word, undo).ok(t)
	scriptLines(t, true)
	if now := addressesNow(t); now != before {
		t.Fatalf("the %s is not undone by %s:\n%s\nwant\n%s", op, undo, now, before)
	}
}

// Whatever the script would read or call: when it is not ours any more, the script runs.
func TestChangedScriptCounts(t *testing.T) {
	linkedPrograms(t)
	agent, _ := newAgent(t)
	itself := func() bool {
		_, ok := agent.Run("/etc/ha.d/resource.d/IPaddr2", []string{"10.88.0.50/24/eth0", "status"}, scriptEnv)
		return ok
	}
	if !itself() {
		t.Fatal("the script as installed: want it done without")
	}
	for _, file := range []string{"/etc/ha.d/resource.d/IPaddr2", "/etc/ha.d/resource.d/hafuncs", "/etc/ha.d/shellfuncs"} {
		text := read(file)
		for _, other := range []string{text + "# by me\n", strings.Replace(text, "e", "E", 1)} {
			if err := os.WriteFile(file, []byte(other), 0o755); err != nil {
				t.Fatal(err)
			}
			if itself() {
				t.Errorf("%s was changed, and did not count", file)
			}
		}
		if err := os.WriteFile(file, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
		if !itself() {
			t.Errorf("%s is as before, and is not known", file)
		}
	}
	if err := os.Remove("/run/bin/send_arp"); err != nil {
		t.Fatal(err)
	}
	tool(t, "send_arp", "exit 0")
	if itself() {
		t.Error("somebody's own send_arp did not count")
	}
}

// A group with an address is taken without a process, and with the script as soon as that is the
// administrator's own.
func TestGroupRunsTheChangedScript(t *testing.T) {
	linkedPrograms(t)
	agent, log := newAgent(t)
	var started []string
	r, err := resource.New(resource.Options{
		Node: "node1", Addresses: agent, Env: []string{"HA_BIN=/run/bin", "HA_LOGFILE=/run/ha-log", "HA_DEBUGLOG=/dev/null"},
		Start: func(c *exec.Cmd) error { started = append(started, strings.Join(c.Args, " ")); return c.Start() },
	})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = r.Close() }()
	g := resource.Group{Node: "node1", Resources: []resource.Resource{resource.ParseWord("10.88.0.50"), resource.ParseWord("IPaddr2::10.88.0.51/24/eth0")}}
	move := func(want ...string) {
		t.Helper()
		started = nil
		res := r.TakeGroup(t.Context(), g, resource.GroupOptions{})
		if !res.OK || res.Started != 2 || !has("10.88.0.50")() || !has("10.88.0.51")() {
			t.Errorf("take: %+v\n%s", res, command(t, "ip", "-o", "addr"))
		}
		if res = r.GiveGroup(t.Context(), g, resource.GroupOptions{}); !res.OK || has("10.88.0.50")() || has("10.88.0.51")() {
			t.Errorf("give: %+v\n%s", res, command(t, "ip", "-o", "addr"))
		}
		if !slices.Equal(started, want) {
			t.Errorf("processes %q, want %q", started, want)
		}
	}
	move()
	if said := log.take(); !slices.Contains(said, "IPaddr(IPaddr_10.88.0.50): INFO: Adding inet address 10.88.0.50/24 to device eth0 (eth0:0)") {
		t.Errorf("log: %q", said)
	}
	script := "/etc/ha.d/resource.d/IPaddr2"
	text := read(script)
	if err := os.WriteFile(script, []byte(text+"# mine\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = os.WriteFile(script, []byte(text), 0o755) }()
	call := script + " 10.88.0.51/24/eth0 "
	move(call+"status", call+"start", call+"stop")
}

// The neighbours hear of the address before the start is over, and of a machine that still has it
// the log tells. A stop ends an announcer that the script had left behind.
func TestAnnouncedWithoutScript(t *testing.T) {
	linkedPrograms(t)
	agent, log := newAgent(t)
	mac := neighbour(t, "lan0", "10.90.0.50/24", "10.90.0.9/24")
	heard := listenARP(t, "wire")
	do := func(word, op string) {
		t.Helper()
		if r, ok := agent.Run("/etc/ha.d/resource.d/IPaddr2", []string{word, op}, scriptEnv); !ok || r.Exit != 0 {
			t.Errorf("%s of %s: %+v, done without the script: %v", op, word, r, ok)
		}
	}
	defer command(t, "ip", "-6", "addr", "replace", "fd88::1/64", "dev", "eth0", "nodad") // A link that goes down loses its IPv6 addresses.
	command(t, "ip", "link", "set", "eth0", "down")
	do("10.88.0.50/24/eth0", "start")
	if out := command(t, "ip", "-br", "link", "show", "eth0"); !strings.Contains(out, " UP ") {
		t.Errorf("the interface after the start: %s", out)
	}
	do("10.88.0.50/24/eth0", "stop")
	do("10.88.0.50/24/eth0", "start")
	got := heard(50 * time.Millisecond)
	if !slices.Contains(got, "request 10.88.0.50") || !slices.Contains(got, "reply 10.88.0.50") {
		t.Errorf("right after the start the neighbour has heard %q", got)
	}
	if more := heard(time.Second); len(more) < 8 {
		t.Errorf("a second later: %q, want it repeated", more)
	}
	do("10.88.0.50/24/eth0", "stop")
	heard(20 * time.Millisecond)
	if late := heard(500 * time.Millisecond); len(late) > 0 {
		t.Errorf("after the stop: %q", late)
	}

	log.take()
	do("10.90.0.50/24/lan0", "start")
	want := "IPaddr2(IPaddr2_10.90.0.50): WARN: 10.90.0.50 is also in use on another machine, MAC address " + mac +
		" on lan0: clients may reach either. Remove the address from that machine (ip addr del 10.90.0.50/24 dev INTERFACE), or power that machine off"
	var said []string
	testkit.Eventually(t, "the warning", func() bool { said = append(said, log.take()...); return slices.Contains(said, want) })
	do("10.90.0.50/24/lan0", "stop")

	left := exec.Command("sh", "-c", "sleep 60; : send_arp")
	if err := left.Start(); err != nil {
		t.Fatal(err)
	}
	// Start can return before the kernel shows the new command line, by which the announcer is recognised.
	testkit.Eventually(t, "the announcer's command line", func() bool {
		return strings.Contains(read("/proc/"+strconv.Itoa(left.Process.Pid)+"/cmdline"), "send_arp")
	})
	pidfile := "/run/resource-agents/send_arp-10.88.0.50"
	if err := os.WriteFile(pidfile, []byte(strconv.Itoa(left.Process.Pid)), 0o600); err != nil {
		t.Fatal(err)
	}
	do("10.88.0.50/24/eth0", "stop")
	if err := left.Wait(); err == nil || read(pidfile) != "" {
		t.Errorf("the announcer of a script: %v, want it ended; its pid file: %q", err, read(pidfile))
	}
}

// listenARP returns what gratuitous packets arrive within a time.
func listenARP(t *testing.T, nic string) func(during time.Duration) []string {
	t.Helper()
	ifi, err := net.InterfaceByName(nic)
	if err != nil {
		t.Fatal(err)
	}
	conn, err := packet.Listen(ifi, packet.Raw, etherARP, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return func(during time.Duration) (all []string) {
		if err := conn.SetReadDeadline(time.Now().Add(during)); err != nil {
			t.Fatal(err)
		}
		for buf := make([]byte, 2048); ; {
			n, _, err := conn.ReadFrom(buf)
			if err != nil {
				return all
			}
			if n >= 42 && string(buf[28:32]) == string(buf[38:42]) {
				all = append(all, map[byte]string{1: "request ", 2: "reply "}[buf[21]]+netip.AddrFrom4([4]byte(buf[28:32])).String())
			}
		}
	}
}
