package startlog

import (
	"os/exec"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

const apacheNotice = "AH00558: apache2: Could not reliably determine the server's fully qualified domain name\n" +
	"Action 'start' failed.\nThe Apache error log may have more information.\n"

var logs = map[string]string{
	"*** FATAL CONFIG FILE ERROR ***\nAt line 3\n>>> 'logfile x'\nCan't open it": "At line 3: Can't open it",
	apacheNotice: "",
	apacheNotice + "[Fri Jan 01 10:00:00.1 2027] [ssl:emerg] [pid 7:tid 7] AH02565: keys do not match\nAH00016: Configuration Failed": "AH02565: keys do not match",
	"AH00526: Syntax error on line 1 of a.conf:\nInvalid command 'X'\n":                                                               "AH00526: Syntax error on line 1 of a.conf: Invalid command 'X'",
	"Error: pg_ctl exited with status 1:\n2027-01-01 10:00:00.1 UTC [7] FATAL:  wrong ownership\n":                                    "FATAL:  wrong ownership",
	"0 [Warning] Could not open mysql.plugin\n0 [ERROR] unknown variable 'x'\n0 [ERROR] Aborting":                                     "0 [ERROR] unknown variable 'x'",
}

func TestCause(t *testing.T) {
	for log, want := range logs {
		if got := Cause(log); got != want {
			t.Errorf("%q: got %q, want %q", log, got, want)
		}
	}
}

func FuzzCause(f *testing.F) {
	for log := range logs {
		f.Add(log)
	}
	f.Fuzz(func(t *testing.T, log string) {
		if got := Cause(log); strings.ContainsAny(got, "\n\x1b") {
			t.Errorf("%q is not one plain line", got)
		}
	})
}

func TestOnlyNewLinesOfTheServiceCount(t *testing.T) {
	dir := t.TempDir()
	sh := func(script string) {
		if out, err := exec.CommandContext(t.Context(), "sh", "-ec", `cd "$0"; `+script, dir).CombinedOutput(); err != nil {
			t.Fatal(err, string(out))
		}
	}
	sh("mkdir apache2; echo old >apache2/error.log; echo a long old line >apache2/rotated_log")
	files := Before(dir, "apache2@wiki.service")
	sh(`echo one >>apache2/error.log; echo two >apache2/new.log; echo three >apache2/rotated_log
		echo client >apache2/access.log; echo secret >other.log; ln -s ../other.log apache2/link.log; mkfifo apache2/fifo.log`)
	if got := strings.Join(strings.Fields(files.Added()), " "); got != "one two three" {
		t.Errorf("got %q", got)
	}
}

func TestHungReadIsAbandoned(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if got := promptly(func() string { time.Sleep(time.Hour); return "late" }); got != "" {
			t.Errorf("got %q", got)
		}
		time.Sleep(time.Hour)
	})
}

func TestLongCauseIsCut(t *testing.T) {
	got := Cause("FATAL: " + strings.Repeat("x", 30_000) + " at the end\n")
	if len(got) > 600 || !strings.HasPrefix(got, "FATAL: x") || !strings.HasSuffix(got, "x at the end") {
		t.Errorf("got %d bytes: %.700s", len(got), got)
	}
}
