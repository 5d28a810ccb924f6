package resource

import (
	"strings"
	"testing"
	"time"
)

func TestHungServiceIsKilled(t *testing.T) {
	e := withSystemd(t, Options{})
	e.r.o.KillAfter = func(Resource) time.Duration { return time.Millisecond }
	e.unit("web.service", "LoadState=loaded\nType=forking\nActiveState=active\n")
	e.write("systemd/web.service.stop", `for i in $(seq 300); do
		if grep -q "^kill --signal=KILL web.service" $CALLS; then state $u failed; exit 0; fi
		sleep 0.1
	done; exit 1`)
	if got := e.r.RestartGroup(t.Context(), Group{Resources: []Resource{ParseWord("web")}}, 0, GroupOptions{}); !got.OK {
		t.Errorf("the restart has failed: %v %s", got.Result.Err, strings.TrimSpace(got.Result.Output))
	}
}

func TestCancelledPromotionIsUndone(t *testing.T) {
	e := newEnv(t, Options{})
	e.script("LabRsc", labScript)
	e.script("drbddisk", `case $2 in start) sleep 20;; status) echo stopped; exit 3;; esac`)
	defer time.AfterFunc(100*time.Millisecond, e.r.CancelPromotions).Stop()
	if got := e.r.TakeGroup(t.Context(), group("node1", "drbddisk::r0"), GroupOptions{}); !got.GaveUp || got.StopFailed {
		t.Errorf("the group was not stopped again: %+v", got)
	}
	if got := e.r.TakeGroup(t.Context(), group("node1", "LabRsc::a"), GroupOptions{}); !got.OK {
		t.Errorf("the start of a service was cancelled too: %+v", got)
	}
}
