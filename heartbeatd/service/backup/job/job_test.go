package job

import (
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/proc"
	"example.org/classicha.git/tests/kit/testkit"
)

// start runs a shell script under a drbdadm that only executes its last argument.
func start(t *testing.T, timeout time.Duration, script ...string) *Job {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(dir+"/drbdadm", []byte("#!/bin/sh\nshift $(($# - 1))\nexec sh -c \"$1\"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("/bin/false", dir+"/heartbeatd"); err != nil {
		t.Fatal(err)
	}
	host := Host{Env: []string{"PATH=" + dir}, Start: (*exec.Cmd).Start, Clean: strings.NewReplacer("hunter2", "REDACTED").Replace}
	line := config.BackupLine{Timeout: timeout, Program: append([]string{"/bin/sh", "-c"}, script...)}
	return Start(t.Context(), host, config.Backup{BackupLine: line, Mirror: "r0"}, "shop")
}

func TestResult(t *testing.T) {
	for script, want := range map[string]string{
		`test "$HA_BACKUP_GROUP $HOME $HA_BACKUP_COMMAND" = "shop /root "`: "",
		`printf %s "$0"; exit 1`:                                   `exit status 1: it's  "$x" *`,
		`echo Fatal: hunter2 is wrong >&2; echo Try again; exit 3`: "exit status 3: Fatal: REDACTED is wrong",
		`echo "drbdadm: view r0: snapshot view-1 may be damaged; add --allow-damaged to use it anyway"; exit 20`: "exit status 20: the snapshot may be damaged",
		`kill -9 $$`: "signal: killed",
	} {
		j := start(t, time.Minute, script, `it's  "$x" *`)
		<-j.done
		if p := j.Progress(0); p.Failure != want || strings.Contains(strings.Join(p.Lines, ""), "hunter2") {
			t.Errorf("%s: got %+v, want %q", script, p, want)
		}
	}
}

func TestOutputIsBounded(t *testing.T) {
	j := start(t, time.Minute, `seq 1000; printf '%099999d\nend\n' 0`)
	<-j.done
	if p := j.Progress(0); len(p.Lines) != keptLines || p.Count != 1002 || len(p.Lines[keptLines-2]) != longestLine {
		t.Errorf("%d of %d lines are kept", len(p.Lines), p.Count)
	}
	if p := j.Progress(1001); !slices.Equal(p.Lines, []string{"end"}) {
		t.Errorf("got %+v", p)
	}
}

func TestTimeoutIsAFailureWhateverTheExitStatus(t *testing.T) {
	j := start(t, 100*time.Millisecond, `trap 'exit 0' TERM; sleep 60 & wait`)
	<-j.done
	if p := j.Progress(0); !strings.Contains(p.Failure, "time limit") {
		t.Errorf("got %+v", p)
	}
}

func TestKillAtEndsAProgramThatIgnoresSIGTERM(t *testing.T) {
	j := start(t, time.Minute, `trap '' TERM; timeout 60 sh -c 'echo $PPID; sleep 60' & wait`)
	if err := testkit.Wait(time.Minute, "the program runs", func() bool { return j.Progress(0).Count > 0 }); err != nil {
		t.Fatal(err)
	}
	group, _ := strconv.Atoi(j.Progress(0).Lines[0])
	j.Cancel("stop")
	j.KillAt(time.Now().Add(50 * time.Millisecond))
	if !proc.GroupEnds(group, grace/2) {
		t.Error("the program is still running")
	}
}
