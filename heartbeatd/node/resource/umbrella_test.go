package resource

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const umbrella = "LoadState=loaded\nType=oneshot\nRemainAfterExit=yes\nSubState=exited\nConsistsOf=part.service\nWants=part.service\n"

func TestStartOfAnUmbrellaUnitDependsOnItsParts(t *testing.T) {
	for name, c := range map[string]struct {
		start, fails string
		limit        time.Duration
	}{
		"runs":          {start: "state part.service active"},
		"runs later":    {start: "state part.service activating; (sleep 0.2; echo ActiveState=active >>$d/part.service) >/dev/null 2>&1 &"},
		"failed":        {start: "state part.service failed", fails: "part.service is not running after the start"},
		"ended":         {start: "state part.service inactive", fails: "part.service is not running after the start"},
		"crashes":       {start: "state part.service activating; echo SubState=auto-restart >>$d/part.service", fails: "auto-restart"},
		"never arrives": {start: "state part.service activating", fails: "time limit exceeded", limit: time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			e := withSystemd(t, Options{StartTimeout: c.limit})
			e.file("roof.service")
			e.unit("roof.service", umbrella+"ActiveState=inactive\n")
			e.write("systemd/roof.service.start", "state $u active; "+c.start)
			if r := e.r.Start(t.Context(), ParseWord("roof")); r.OK() != (c.fails == "") || !strings.Contains(r.String(), c.fails) {
				t.Errorf("Start = %v, want the error %q", r, c.fails)
			}
		})
	}
}

func TestStartThatLeavesTheUnitInactive(t *testing.T) {
	const unmet = "ConditionResult=no\nConditionTimestampMonotonic=4711\n"
	for show, ok := range map[string]bool{
		"Type=simple\n" + unmet: false, "Type=exec\n": false, "Type=oneshot\n" + unmet: false,
		"Type=oneshot\nRemainAfterExit=yes\n": false, "Type=oneshot\nRemainAfterExit=no\n": true,
	} {
		e := withSystemd(t, Options{})
		e.unit("web.service", "LoadState=loaded\nActiveState=inactive\nResult=success\n"+show)
		e.write("systemd/web.service.start", ":")
		if r := e.r.Start(t.Context(), ParseWord("web")); r.OK() != ok {
			t.Errorf("%q: Start = %v, want success %v", show, r, ok)
		}
		if word, text, _ := e.r.AskUnit(t.Context(), "web.service"); (word == Runs) != ok {
			t.Errorf("%q: the monitor gets %d %q, want running %v", show, word, text, ok)
		}
	}
}

func TestMonitorFollowsNestedUmbrellaUnits(t *testing.T) {
	e := withSystemd(t, Options{})
	e.unit("shop.target", "LoadState=loaded\nActiveState=active\nSubState=active\nRequires=roof.service\nWants=absent.service\n")
	e.unit("roof.service", umbrella+"ActiveState=active\n")
	for show, want := range map[string]Word{
		"active": Runs, "failed": Stopped, "inactive": Stopped, "activating": Moving,
	} {
		e.unit("part.service", "LoadState=loaded\nActiveState="+show+"\n")
		if got, text, err := e.r.AskUnit(t.Context(), "shop.target"); got != want || err != nil {
			t.Errorf("a part is %q: %d %q %v, want %d", show, got, text, err, want)
		}
	}
}

func TestInstanceWithoutItsUmbrellaIsPartlyActive(t *testing.T) {
	e := withSystemd(t, Options{})
	e.unit("web.service", "LoadState=loaded\nActiveState=inactive\nWants=web@a.service\nConsistsOf=web@a.service\n")
	for _, state := range []string{"inactive", "active"} {
		e.unit("web@a.service", "LoadState=loaded\nActiveState="+state+"\n")
		if running, out, err := e.r.Status(t.Context(), ParseWord("web")); running || err != nil || strings.Contains(out, PartlyActive) != (state == "active") {
			t.Errorf("the instance is %s: %t %q %v", state, running, out, err)
		}
	}
}

func TestRestartSparesTheInstancesThatHaveNotCrashed(t *testing.T) {
	const main, reports = "postgresql@15-main.service", "postgresql@15-reports.service"
	for state, wantStop := range map[string]bool{"failed\nResult=signal": false, "inactive": true, "active": true} {
		e := withSystemd(t, Options{})
		e.file("postgresql.service")
		e.unit("postgresql.service", strings.ReplaceAll(umbrella, "part.service", main+" "+reports)+"ActiveState=active\n")
		e.unit(main, "LoadState=loaded\nActiveState=active\n")
		e.unit(reports, "LoadState=loaded\nActiveState="+state+"\n")
		stopped := filepath.Join(t.TempDir(), "stopped")
		e.write("systemd/postgresql.service.stop", "state $u inactive; : >"+stopped)
		e.write("systemd/postgresql.service.start", "state $u active; state "+reports+" active")
		result := e.r.RestartGroup(t.Context(), Group{Resources: []Resource{ParseWord("postgresql")}}, 0, GroupOptions{})
		if _, err := os.Stat(stopped); !result.OK || result.Started != 1 || (err == nil) != wantStop {
			t.Errorf("%q: stopped %t, result %+v", state, err == nil, result)
		}
	}
}
