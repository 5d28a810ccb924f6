package systemd

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

// What systemctl of systemd 252 prints about services in all conditions.
func recorded(t testing.TB) map[string]Unit {
	t.Helper()
	text, err := os.ReadFile("testdata/show.txt")
	if err != nil {
		t.Fatal(err)
	}
	units := map[string]Unit{}
	for _, part := range strings.Split(string(text), "== ")[1:] {
		name, show, _ := strings.Cut(part, "\n")
		list := ParseShow(show)
		if len(list) != 1 || list[0].ID != name+".service" {
			t.Fatalf("%s: %+v", name, list)
		}
		units[name] = list[0]
	}
	return units
}

func TestStates(t *testing.T) {
	units := recorded(t)
	for name, want := range map[string]struct {
		running, stopped, moving, ended bool
		text                            string
	}{
		"postgresql":           {running: true, text: "active (exited)"},
		"postgresql@15-main":   {running: true, text: "active (running)"},
		"postgresql@15-second": {stopped: true, ended: true, text: "failed (failed), exit-code"}, // killed
		"redis-server":         {running: true, text: "active (running)"},
		"slowstart":            {moving: true, text: "activating (start)"},
		"waits":                {moving: true, text: "inactive (dead)"}, // for another unit, then it starts
		"slowstop":             {moving: true, text: "deactivating (stop)"},
		"dies":                 {stopped: true, ended: true, text: "failed (failed), exit-code"},
		"again":                {moving: true, text: "activating (auto-restart), exit-code"},
		"quick":                {stopped: true, text: "inactive (dead)"},              // a oneshot that has done its work
		"fork":                 {stopped: true, ended: true, text: "inactive (dead)"}, // its command failed, which does not count
		"stuck":                {stopped: true, ended: true, text: "failed (failed), timeout"},
		"nginx":                {stopped: true, text: "inactive (dead)"}, // masked
		"broken":               {stopped: true, ended: true, text: "inactive (dead)"},
		"nothing":              {stopped: true, text: "inactive (dead)"},
	} {
		u, ok := units[name]
		if !ok {
			t.Errorf("%s is not in the record", name)
		}
		delete(units, name)
		if u.Running() != want.running || u.Stopped() != want.stopped || u.Moving() != want.moving || u.Ended() != want.ended || u.String() != want.text {
			t.Errorf("%s: running %v stopped %v moving %v ended %v, %q; want %+v", name, u.Running(), u.Stopped(), u.Moving(), u.Ended(), u, want)
		}
	}
	if len(units) > 0 {
		t.Errorf("not judged: %v", units)
	}
}

// What failed is not stopped while processes are left that systemd should have ended.
func TestFailedWithProcesses(t *testing.T) {
	for text, want := range map[string]bool{
		"KillMode=control-group\nTasksCurrent=3":                    false,
		"KillMode=mixed\nTasksCurrent=1":                            false,
		"KillMode=control-group\nTasksCurrent=0":                    true,
		"KillMode=control-group\nTasksCurrent=18446744073709551615": true,
		"KillMode=process\nTasksCurrent=3":                          true, // they are meant to stay
		"Job=17":                                                    false,
	} {
		if u := ParseShow("ActiveState=failed\n" + text)[0]; u.Stopped() != want {
			t.Errorf("failed, %q: stopped %v", text, u.Stopped())
		}
	}
}

// The service over all clusters of PostgreSQL has no process: they do its work.
func TestParts(t *testing.T) {
	units := recorded(t)
	got := slices.Sorted(slices.Values(units["postgresql"].Parts()))
	if !slices.Equal(got, []string{"postgresql@15-main.service", "postgresql@15-second.service"}) {
		t.Errorf("parts of postgresql: %q", got)
	}
	for _, name := range []string{"postgresql@15-main", "redis-server", "quick", "nothing"} {
		if p := units[name].Parts(); len(p) > 0 {
			t.Errorf("parts of %s: %q", name, p)
		}
	}
}

func TestParseShowOfMany(t *testing.T) {
	got := ParseShow("Id=a.service\nActiveState=active\n\nActiveState=inactive\nId=b.service\nNew=word\n")
	if len(got) != 2 || got[0].ID != "a.service" || got[1].ID != "b.service" || got[1].Running() {
		t.Errorf("%+v", got)
	}
	for _, text := range []string{"", "\n", "System has not been booted with systemd as init system (PID 1). Can't operate.\n"} {
		if got := ParseShow(text); len(got) > 0 {
			t.Errorf("ParseShow(%q) = %+v", text, got)
		}
	}
}

func FuzzParseShow(f *testing.F) {
	f.Add("Id=a\nActiveState=active\n\n=\n")
	f.Fuzz(func(t *testing.T, text string) {
		for _, u := range ParseShow(text) {
			if u.Running() && u.Stopped() {
				t.Errorf("%+v runs and has stopped", u)
			}
			u.Ended()
			u.Parts()
		}
	})
}

func TestOwnService(t *testing.T) {
	for text, want := range map[string]string{
		"0::/system.slice/heartbeat.service\n":                                         "heartbeat.service",
		"0::/system.slice/heartbeat.service/part\n":                                    "heartbeat.service",
		"9:cpu:/system.slice/x.service\n1:name=systemd:/system.slice/ha.service\n0::/": "ha.service",
		"0::/user.slice/user-0.slice/session-3.scope\n":                                "",
		"0::/user.slice/user-0.slice/user@0.service/app.slice/x.service":               "",
		"0::/\n": "", "": "", "nonsense": "", "0::": "",
	} {
		if got := OwnService(text); got != want {
			t.Errorf("OwnService(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestOrderable(t *testing.T) {
	later := []string{"heartbeat.service", "multi-user.target", "graphical.target"}
	for after, want := range map[string]bool{"network.target": true, "heartbeat.service": false, "basic.target graphical.target": false, "": true} {
		if got := Orderable(Unit{ID: "web.service", After: strings.Fields(after)}, later); got != want {
			t.Errorf("a unit after %q can be ordered before heartbeat: %v", after, got)
		}
	}
	if Orderable(Unit{ID: "heartbeat.service"}, later) {
		t.Error("ordered before itself")
	}
}

func TestTimeSpan(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"1min 30s": 90 * time.Second, "15min": 15 * time.Minute, "1h": time.Hour, "1d 2h 5ms 3us": 26*time.Hour + 5003*time.Microsecond,
		"infinity": 0, "": 0, "5": 0, "3 moons": 0, "2moons": 0,
	} {
		if got := timeSpan(text); got != want {
			t.Errorf("timeSpan(%q) = %v, want %v", text, got, want)
		}
	}
}

func TestSaysDead(t *testing.T) {
	for text, want := range map[string]bool{
		"0 old is running.": false, "1 old is not running ... failed!": true, "3 dhcpd is not running.": true, "2 dead, lock file exists": true,
		"4 unclear": false, "3 Usage: /etc/init.d/old {start|stop}": false,
	} {
		if got := SaysDead(int(text[0]-'0'), text[2:]); got != want {
			t.Errorf("%q: dead %v", text, got)
		}
	}
}

func TestReloadingTime(t *testing.T) {
	for state, want := range map[string]time.Duration{"reloading": 7 * time.Second, "active": 0, "activating": 0} {
		u := ParseShow("StateChangeTimestampMonotonic=3000000\nActiveState=" + state)[0]
		if got := u.Reloading(10 * time.Second); got != want {
			t.Errorf("%s: reloading for %v, want %v", state, got, want)
		}
	}
}

func TestEmpty(t *testing.T) {
	for text, want := range map[string]bool{
		"ActiveState=inactive":                                        true,
		"ActiveState=failed\nKillMode=process":                        true,
		"ActiveState=active\nSubState=exited":                         true,
		"ActiveState=active\nSubState=exited\nTasksCurrent=2":         false,
		"ActiveState=active\nSubState=running":                        false,
		"ActiveState=activating\nSubState=auto-restart":               false,
		"ActiveState=failed\nKillMode=process\nTasksCurrent=1":        false,
		"ActiveState=failed\nKillMode=process\nControlGroup=/a.scope": false,
	} {
		if got := ParseShow(text + "\n")[0].Empty(); got != want {
			t.Errorf("%q: got %v, want %v", text, got, want)
		}
	}
}
