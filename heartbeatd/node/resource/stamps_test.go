package resource

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestIntervalTimerStartsWithoutALastRun(t *testing.T) {
	const (
		calendar = "TimersCalendar={ OnCalendar=*-*-* 00:00:00 ; next_elapse=(null) }\n"
		boot     = "TimersMonotonic={ OnBootUSec=2s ; next_elapse=0 }\n"
		interval = "TimersMonotonic={ OnUnitActiveUSec=2s ; next_elapse=0 }\n"
	)
	for schedule, removed := range map[string]bool{calendar: false, calendar + boot: false, interval + boot: true, boot + interval + calendar: true} {
		e := withSystemd(t, Options{})
		systemctl, err := exec.LookPath("systemctl")
		if err != nil {
			t.Fatal(err)
		}
		//nolint:gosec // It is a program.
		if err := os.WriteFile(filepath.Join(filepath.Dir(systemctl), "rm"), []byte("#!/bin/sh\necho rm \"$*\" >>$HA_DIR/removed\n"), 0o755); err != nil {
			t.Fatal(err)
		}
		e.write("removed", "")
		e.file("job.timer")
		e.unit("job.timer", "LoadState=loaded\nActiveState=inactive\nPersistent=yes\n"+schedule)
		timer := ParseWord("job.timer")
		e.r.followStamps(t.Context(), Group{Resources: []Resource{timer}}, timer)
		if got := strings.Contains(read(t, e.dir+"/removed"), "stamp-job.timer"); got != removed {
			t.Errorf("the stamp of a timer with\n%swas removed: %t", schedule, got)
		}
	}
}
