package resource

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/config"
)

// fakeSystemctl keeps units in files: NAME has the lines that show prints, NAME.start and
// NAME.stop are what these operations do; without them they do what is asked.
const fakeSystemctl = `#!/bin/sh
d=$HA_DIR/systemd
state() { [ -e $d/$1 ] || printf 'LoadState=loaded\nType=simple\n' >$d/$1; sed -i '/^ActiveState=/d' $d/$1; echo "ActiveState=$2" >>$d/$1; }
[ $1 = show ] || echo "$*" | sed 's/ -- / /' >>$CALLS
op=$1
[ $op != daemon-reload ] || exit 0
while [ $1 != -- ]; do shift; [ $# -gt 1 ] || break; done
[ $1 != -- ] || shift
for u; do
	case $op in
	show)
		[ ! -e $d/dead-bus ] || { echo "Failed to connect to bus" >&2; exit 1; }
		echo "Id=$u"
		echo $u >>$d/shown
		cat $d/$u 2>/dev/null || printf 'LoadState=not-found\nActiveState=inactive\n'
		echo
		;;
	start | stop)
		if [ -e $d/$u.$op ]; then . $d/$u.$op; elif [ $op = start ]; then state $u active; else state $u inactive; fi || exit
		;;
	esac
done
`

// withSystemd is a machine that a systemd runs: web is Debian's kind of init script, db@ a template.
func withSystemd(t *testing.T, o Options) *env {
	t.Helper()
	e := newEnv(t, o)
	bin := t.TempDir()
	for _, d := range []string{"systemd", "booted", "init.d", "lsb/init-functions.d"} {
		if err := os.MkdirAll(e.dir+"/"+d, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	if err := os.WriteFile(bin+"/systemctl", []byte(fakeSystemctl), 0o755); err != nil {
		t.Fatal(err)
	}
	e.r.o.Env = append(e.r.o.Env, "PATH="+os.Getenv("PATH"))
	e.write("lsb/init-functions", "")
	e.write("lsb/init-functions.d/40-systemd", "systemctl_redirect() { :; }")
	e.write("init.d/web", "#!/bin/sh\n### BEGIN INIT INFO\n. "+e.dir+"/lsb/init-functions\n"+`echo "web $*" >>$CALLS
! grep -q masked $HA_DIR/systemd/web.service || exit 0 # as Debian's functions do
exec systemctl $1 web.service`)
	e.unit("web.service", "LoadState=loaded\nType=forking\nActiveState=inactive\n")
	e.file("db@.service")
	return e
}

func (e *env) unit(name, show string) { e.t.Helper(); e.write("systemd/"+name, show) }

func (e *env) file(name string) {
	e.t.Helper()
	if err := os.WriteFile(filepath.Join(e.units, name), []byte("[Unit]\n"), 0o644); err != nil {
		e.t.Fatal(err)
	}
}

func TestLocateWithSystemd(t *testing.T) {
	e := withSystemd(t, Options{})
	e.file("web@.service")
	e.file("plain@.service")
	e.write("init.d/db", "#!/bin/sh\n### BEGIN INIT INFO\n")
	e.write("init.d/plain", "#!/bin/sh\n")
	e.unit("container.service", "LoadState=loaded\nActiveState=inactive\n") // no file that we know
	if err := os.WriteFile(e.units+"/named.service", []byte("[Install]\nAlias=bind9.service\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	for word, want := range map[string]string{
		"web": e.dir + "/init.d/web", "web::office": "systemctl web@office.service", "web@office": "systemctl web@office.service",
		"db::15-main": "systemctl db@15-main.service", "db@15-main": "systemctl db@15-main.service", "db": e.dir + "/init.d/db",
		"plain::a": e.dir + "/init.d/plain", // its own: it may take what it wants
		"db::a::b": e.dir + "/init.d/db", "container": "systemctl container.service", "bind9": "systemctl named.service", "nothing": "", "nothing::x": "",
	} {
		if got, _ := e.r.Locate(ParseWord(word)); got != want {
			t.Errorf("Locate(%s) = %q, want %q", word, got, want)
		}
	}
	if err := os.Remove(e.dir + "/booted"); err != nil {
		t.Fatal(err)
	}
	if got, _ := e.r.Locate(ParseWord("web::office")); got != e.dir+"/init.d/web" {
		t.Errorf("without systemd, Locate(web::office) = %q, want the init script", got)
	}
}

// The unit's state counts, not what the init script prints of it.
func TestStatusIsTheUnits(t *testing.T) {
	e := withSystemd(t, Options{})
	e.write("init.d/web", strings.Replace(read(t, e.dir+"/init.d/web"), "exec systemctl", "echo running OK; exec systemctl", 1))
	for _, word := range []string{"web", "db@15-main"} {
		name := strings.TrimPrefix(word, "web") + ".service"
		if word == "web" {
			name = "web.service"
		}
		for state, want := range map[string]bool{"active\nSubState=exited": true, "inactive": false, "failed": false, "activating": false, "deactivating": false, "reloading": true} {
			e.unit(name, "LoadState=loaded\nActiveState="+state+"\n")
			if got, out, err := e.r.Status(t.Context(), ParseWord(word)); got != want || err != nil {
				t.Errorf("%s is %s: status %v %q %v, want %v", word, state, got, out, err, want)
			}
		}
	}
	e.touch("systemd/dead-bus")
	if got, _, err := e.r.Status(t.Context(), ParseWord("web")); got || err == nil {
		t.Errorf("systemd does not answer: status %v %v, want an error", got, err)
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// Debian's init script of a masked unit ends with 0 and has done nothing.
func TestMaskedUnitIsRefused(t *testing.T) {
	e := withSystemd(t, quick(Options{}))
	e.unit("web.service", "LoadState=masked\nActiveState=inactive\n")
	if err := os.Symlink("/dev/null", e.units+"/other.service"); err != nil {
		t.Fatal(err)
	}
	for _, word := range []string{"web", "other"} {
		res := e.r.TakeGroup(t.Context(), group("node1", word), GroupOptions{})
		if res.OK || res.StopFailed || res.Result.Err == nil || !strings.Contains(res.Result.Err.Error(), "is masked, so it cannot be started: run systemctl unmask "+word) {
			t.Errorf("TakeGroup of a masked %s = %+v", word, res)
		}
	}
	if c := e.calls(); strings.Contains(c, "start") {
		t.Errorf("calls: %s", c)
	}
}

func TestUnitOutcomes(t *testing.T) {
	const short = 300 * time.Millisecond // where it must be over
	for name, c := range map[string]struct {
		start, stop string // what systemctl does
		startOK     bool
		stopOK      bool
		limit       time.Duration // of what must not end by itself
	}{
		"good":                         {"state $u active", "state $u inactive", true, true, 0},
		"failed at once":               {"state $u failed", "state $u inactive", false, true, 0},
		"nothing is left of a daemon":  {"state $u inactive", "state $u inactive", false, true, 0},
		"stops later":                  {"state $u active", "state $u deactivating; (sleep 0.2; state $u inactive) >/dev/null 2>&1 &", true, true, 0},
		"never stops":                  {"state $u active", "state $u deactivating", true, false, short},
		"runs again":                   {"state $u active", "state $u active", true, false, 0},
		"stopped, says systemd":        {"state $u active", "state $u inactive; exit 5", true, true, 0},
		"killed by its stop":           {"state $u active", "state $u failed; exit 1", true, true, 0},
		"stopped when time was up":     {"state $u active", "state $u inactive; sleep 60", true, true, 5 * short},
		"time is up":                   {"state $u active", "state $u deactivating; sleep 60", true, false, short},
		"systemd does not say":         {"state $u active", ": >$d/dead-bus", true, false, 0},
		"systemctl cannot start it":    {"exit 1", "state $u inactive", false, true, 0},
		"the start is still going on":  {"state $u activating; sleep 60", "state $u inactive", false, true, short},
		"a restart after it had begun": {"state $u active", "state $u activating", true, false, short},
	} {
		t.Run(name, func(t *testing.T) {
			o := Options{KillGrace: short, StopRetryMax: 1, StopRetryWait: time.Millisecond}
			if c.startOK {
				o.StopTimeout = c.limit
			} else {
				o.StartTimeout = c.limit
			}
			e := withSystemd(t, o)
			e.write("systemd/web.service.start", c.start)
			e.write("systemd/web.service.stop", c.stop)
			if r := e.r.Start(t.Context(), ParseWord("web")); r.OK() != c.startOK {
				t.Errorf("Start = %+v, want success %v", r, c.startOK)
			}
			e.unit("web.service", "LoadState=loaded\nType=forking\nActiveState=active\n")
			if g := e.r.GiveGroup(t.Context(), group("node1", "web"), GroupOptions{}); g.OK != c.stopOK || g.StopFailed == c.stopOK || len(e.emergency) > 0 == c.stopOK {
				t.Errorf("GiveGroup = %+v, emergencies %q, want success %v", g, e.emergency, c.stopOK)
			}
		})
	}
}

// A stop of which nobody knows how it ended is a stop that failed.
func TestStopWithoutEnd(t *testing.T) {
	for name, script := range map[string]string{
		"cut off at the time limit": "case $1 in stop) sleep 60;; esac; echo stopped",
		"killed":                    "case $1 in stop) kill -9 $$;; esac; echo stopped",
		"its program was killed":    "case $1 in stop) exit 137;; esac; echo stopped",
		"no status afterwards":      "case $1 in stop) exit 1;; esac; echo unclear; exit 4",
		"status killed":             "case $1 in stop) exit 1;; esac; kill -9 $$",
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t, Options{StopTimeout: 100 * time.Millisecond, KillGrace: time.Second, StopRetryMax: 1, StopRetryWait: time.Millisecond})
			e.script("svc", script)
			res := e.r.GiveGroup(t.Context(), group("node1", "svc"), GroupOptions{})
			if res.OK || !res.StopFailed || len(e.emergency) != 1 {
				t.Errorf("GiveGroup = %+v, emergencies %q: want a stop that failed", res, e.emergency)
			}
		})
	}
}

// Who only holds others together runs if they do, and starts those that do not.
func TestUnitOfParts(t *testing.T) {
	e := withSystemd(t, Options{})
	e.file("roof.service")
	e.unit("roof.service", "LoadState=loaded\nActiveState=active\nSubState=exited\nConsistsOf=a.service b.service c.service\nWants=b.service a.service x.service\n")
	for _, u := range []string{"a.service", "b.service"} {
		e.unit(u, "LoadState=loaded\nActiveState=active\n")
	}
	if running, _, err := e.r.Status(t.Context(), ParseWord("roof")); !running || err != nil {
		t.Errorf("status %v %v, want running", running, err)
	}
	const idle = "LoadState=loaded\nActiveState=inactive\nResult=success\n"
	for show, want := range map[string]bool{
		"ConditionResult=no\nConditionTimestampMonotonic=4711\n":                true,
		"ConditionResult=no\nConditionTimestampMonotonic=0\n":                   false, // its start was never tried
		"ConditionResult=yes\nConditionTimestampMonotonic=4711\n":               false,
		"ConditionResult=yes\nConditionTimestampMonotonic=4711\nType=oneshot\n": true,
	} {
		e.unit("b.service", idle+show)
		if running, out, err := e.r.Status(t.Context(), ParseWord("roof")); running != want || err != nil {
			t.Errorf("a part that is idle, with %q: status %v %q %v, want %v", show, running, out, err, want)
		}
	}
	e.unit("b.service", "LoadState=loaded\nActiveState=failed\n")
	res := e.r.TakeGroup(t.Context(), group("node1", "roof"), GroupOptions{})
	if c := e.calls(); !res.OK || res.Started != 1 || !strings.Contains(c, "start b.service") || strings.Contains(c, "start a.service") {
		t.Errorf("TakeGroup = %+v, calls: %s; want b started", res, c)
	}
	// Its own stop ends before theirs.
	e.write("systemd/roof.service.stop", "state $u inactive; state a.service deactivating; (sleep 0.2; state a.service inactive) >/dev/null 2>&1 &")
	if res := e.r.GiveGroup(t.Context(), group("node1", "roof"), GroupOptions{}); !res.OK || !strings.Contains(read(t, e.dir+"/systemd/a.service"), "=inactive") {
		t.Errorf("GiveGroup = %+v, and a is\n%s", res, read(t, e.dir+"/systemd/a.service"))
	}
}

// Without a process a unit that systemd made of an init script stays active. The script knows
// whether its daemon has died, and then its start must do something.
func TestInitScriptsDaemonDies(t *testing.T) {
	for name, c := range map[string]struct {
		status  string // what the script does
		running bool
	}{
		"died":                {`echo "old is not running"; exit 3`, false},
		"needs no process":    {`echo done; exit 0`, true},
		"has no status":       {`echo "Usage: $0 {start|stop}"; exit 3`, true},
		"would hand over":     {`[ -n "$SYSTEMCTL_SKIP_REDIRECT" ] || exit 3`, true},
		"a daemon of another": {`exit 4`, true},
	} {
		t.Run(name, func(t *testing.T) {
			e := withSystemd(t, quick(Options{}))
			e.write("init.d/old", "#!/bin/sh\n### BEGIN INIT INFO\n. "+e.dir+"/lsb/init-functions\ncase $1 in status) "+c.status+";; *) exec systemctl $1 old.service;; esac")
			const unit = "LoadState=loaded\nType=forking\nActiveState=active\nSubState="
			source := "\nSourcePath=" + e.dir + "/init.d/old\n"
			e.unit("old.service", unit+"exited"+source)
			if running, out, err := e.r.Status(t.Context(), ParseWord("old")); running != c.running || err != nil {
				t.Errorf("status %v %q %v, want running %v", running, out, err, c.running)
			}
			res := e.r.TakeGroup(t.Context(), group("node1", "old"), GroupOptions{})
			want := "reset-failed old.service, stop old.service, start old.service"
			if c.running {
				want = ""
			}
			if calls := e.calls(); !res.OK || calls != want {
				t.Errorf("TakeGroup = %+v, calls: %s, want %s", res, calls, want)
			}
			e.unit("old.service", unit+"running"+source)
			if running, _, _ := e.r.Status(t.Context(), ParseWord("old")); !running {
				t.Error("while it has a process it runs")
			}
		})
	}
}

// A unit that systemd gives an hour to stop has it, unless somebody has set a limit of ours.
func TestUnitsOwnStopLimit(t *testing.T) {
	for set, want := range map[time.Duration]time.Duration{0: time.Hour + killTime, time.Minute: time.Minute, -1: -1} {
		e := withSystemd(t, Options{StopTimeout: set})
		e.unit("web.service", "LoadState=loaded\nActiveState=active\nSubState=exited\nTimeoutStopUSec=1min 30s\nConsistsOf=a.service\nWants=a.service\n")
		e.unit("a.service", "LoadState=loaded\nActiveState=active\nTimeoutStopUSec=1h\n")
		if got := e.r.stopLimit(t.Context(), target{unit: "web.service"}); got != want {
			t.Errorf("limit %v: the unit may take %v, want %v", set, got, want)
		}
	}
}

// The daemon always says a limit: that of haext.cf, whose default is the one to know.
func TestDefaultLimits(t *testing.T) {
	if e := config.DefaultExt(); e.StartTimeout != DefaultStartTimeout || e.StopTimeout != DefaultStopTimeout {
		t.Errorf("haext.cf has %v and %v, here are %v and %v", e.StartTimeout, e.StopTimeout, DefaultStartTimeout, DefaultStopTimeout)
	}
}

// Units are ordered before our own service as long as they run under it.
func TestOrderAtPowerOff(t *testing.T) {
	e := withSystemd(t, Options{})
	e.r.own = "heartbeat.service"
	e.unit("heartbeat.service", "LoadState=loaded\nActiveState=active\nBefore=multi-user.target shutdown.target\n")
	e.unit("multi-user.target", "LoadState=loaded\nActiveState=active\nBefore=graphical.target heartbeat.service\n")
	e.unit("late.service", "LoadState=loaded\nActiveState=inactive\nAfter=graphical.target\n")
	e.file("late.service")
	e.script("own", "exit 0")
	g := group("node1", "own", "web", "db::a", "late")
	e.r.Order(t.Context(), g)
	want := []string{e.dir + "/booted/db@a.service.d/50-heartbeat.conf", e.dir + "/booted/web.service.d/50-heartbeat.conf"}
	have := func() []string { got, _ := filepath.Glob(e.dir + "/booted/*/*"); return got }
	if got := have(); !slices.Equal(got, want) || !strings.Contains(read(t, want[0]), "\n[Unit]\nBefore=heartbeat.service\n") {
		t.Errorf("drop-ins %q, want %q", got, want)
	}
	e.r.Order(t.Context(), g)
	if c := e.calls(); c != "daemon-reload" {
		t.Errorf("calls: %s, want systemd to read its files once", c)
	}
	e.wantLog("ResourceManager WARN: late.service is ordered after heartbeat.service, or after a target that waits for it: at shutdown systemd stops the unit directly, instead of heartbeat stopping it in the group's order",
		"ResourceManager info: at shutdown systemd lets heartbeat stop these units: web.service db@a.service")
	e.write("booted/gone.service.d/50-heartbeat.conf", "") // its resource is in no group any more
	e.write("booted/other.service.d/50-theirs.conf", "")
	e.r.orderGroup(t.Context(), g)
	if c := e.calls(); c != "" {
		t.Errorf("one group ends the order of others: %s", c)
	}
	e.r.Order(t.Context(), g)
	if c := e.calls(); c != "daemon-reload" || !slices.Equal(have(), append(slices.Clone(want[:1]), e.dir+"/booted/other.service.d/50-theirs.conf", want[1])) {
		t.Errorf("a unit of no group: calls %s, drop-ins %q", c, have())
	}
	if err := os.RemoveAll(e.dir + "/booted/other.service.d"); err != nil {
		t.Fatal(err)
	}
	e.unit("web.service", "LoadState=loaded\nActiveState=active\n")
	e.r.Stop(t.Context(), ParseWord("web"))
	if c := e.calls(); c != "web stop, stop web.service" || len(have()) != 2 {
		t.Errorf("a stop while we go on: calls %s, drop-ins %q", c, have())
	}
	e.unit("heartbeat.service", "LoadState=loaded\nActiveState=deactivating\nJob=12\n")
	e.unit("web.service", "LoadState=loaded\nActiveState=active\n")
	e.r.Stop(t.Context(), ParseWord("web"))
	e.r.Stop(t.Context(), ParseWord("db@a")) // does not run
	if c := e.calls(); c != "daemon-reload, web stop, stop web.service" || len(have()) != 0 {
		t.Errorf("a stop while we are stopped: calls %s, drop-ins %q", c, have())
	}
}

// Our own stop may begin when an operation has: systemd then holds that back, until the order is gone.
func TestOwnStopDuringAnOperation(t *testing.T) {
	for op, want := range map[string]string{"start": "active", "stop": "inactive"} {
		t.Run(op, func(t *testing.T) {
			e := withSystemd(t, Options{})
			e.r.own = "heartbeat.service"
			e.unit("heartbeat.service", "LoadState=loaded\nActiveState=active\n")
			e.unit("db@needed.service", "LoadState=loaded\nActiveState=inactive\nJob=14\n")
			e.unit("db@running.service", "LoadState=loaded\nActiveState=active\nJob=15\n")
			e.unit("db@idle.service", "LoadState=loaded\nActiveState=inactive\n")
			e.r.Order(t.Context(), group("node1", "web", "db::needed", "db::running", "db::idle"))
			if op == "stop" {
				e.unit("web.service", "LoadState=loaded\nActiveState=active\n")
			}
			e.unit("web.service."+op, `printf 'LoadState=loaded\nActiveState=deactivating\nJob=12\n' >$d/heartbeat.service
for _ in $(seq 300); do
	if [ $(grep -c daemon-reload $CALLS) = 2 ]; then state $u `+want+`; exit; fi
	sleep 0.1
done
false`)
			if res := e.r.operate(t.Context(), ParseWord("web"), op, e.r.o.HaDir, nil); !res.OK() {
				t.Errorf("it waited in vain: %+v", res)
			}
			if got, keep := e.r.ordered(), []string{"db@idle.service", "db@running.service"}; !slices.Equal(got, keep) {
				t.Errorf("ordered are %q, want %q", got, keep)
			}
		})
	}
}

// Agents hear our limits in milliseconds.
func TestAgentsKnowTheLimit(t *testing.T) {
	e := newEnv(t, Options{StartTimeout: 2 * time.Minute, StopTimeout: 90 * time.Second, StatusTimeout: -1})
	e.script("svc", `echo "$1 $OCF_RESKEY_CRM_meta_timeout" >>$CALLS`)
	e.r.TakeGroup(t.Context(), group("node1", "svc"), GroupOptions{})
	e.r.Stop(t.Context(), ParseWord("svc"))
	if got, want := e.calls(), "status 86400000, start 120000, stop 90000"; got != want {
		t.Errorf("limits: %s, want %s", got, want)
	}
}

func TestMaskedErrorIsNotFound(t *testing.T) {
	e := newEnv(t, Options{})
	if err := os.Symlink("/dev/null", e.units+"/x.service"); err != nil {
		t.Fatal(err)
	}
	if _, err := e.r.Locate(ParseWord("x")); !errors.Is(err, ErrNotFound) || !strings.Contains(err.Error(), "masked") {
		t.Errorf("Locate of a masked unit: %v", err)
	}
}
