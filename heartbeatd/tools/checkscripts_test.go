package tools

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// manners is a script that keeps its state in a file, and has a bad habit.
const manners = `#!/bin/sh
run=%s/run-$(basename "$0")
echo "$(basename "$0") $*" >>%[1]s/log
bad=%[2]s
case $1 in
start) [ "$bad" != again ] || [ ! -e "$run" ] || { echo already there; exit 1; }; [ "$bad" != broken ] || { echo no disk; exit 5; }; : >"$run" ;;
stop) [ "$bad" != stopped ] || [ -e "$run" ] || { echo not there; exit 1; }; rm -f "$run" ;;
status) if [ "$bad" = mute ]; then [ -e "$run" ]; elif [ -e "$run" ]; then echo running; else echo stopped; fi ;;
esac
`

// TestCheckScripts: bad manners are found, and nothing is left running.
func TestCheckScripts(t *testing.T) {
	etc := aPair(t)
	installHere(t)
	state := t.TempDir()
	for _, bad := range []string{"good", "again", "stopped", "mute", "broken"} {
		write(t, etc("serv-a", "ha.d", "resource.d", "Svc"+bad), fmt.Sprintf(manners, state, bad))
	}
	write(t, etc("serv-a", "ha.d", "haresources"), "serv-a Svcgood Svcagain Svcstopped Svcmute\nserv-b Svcbroken Svcgood\n")
	try := func(want int, args ...string) string {
		t.Helper()
		var out, errs bytes.Buffer
		code := HbCheck(append([]string{"--scripts"}, args...), CheckPlaces{Conf: etc("serv-a", "ha.d"), State: state, Run: state}, strings.NewReader(""), &out, &errs)
		if code != want || errs.Len() > 0 {
			t.Errorf("exit code %d, want %d\n%s%s", code, want, errs.String(), out.String())
		}
		var lines []string
		for l := range strings.Lines(out.String()) {
			if m := regexp.MustCompile(`^(\S+) +scripts +(.*\n)`).FindStringSubmatch(l); m != nil {
				lines = append(lines, m[1]+" "+regexp.MustCompile(`[0-9]+\.[0-9] s`).ReplaceAllString(m[2], "0.1 s"))
			}
		}
		return strings.Join(lines, "")
	}
	if got := try(2); got != "FAIL nothing was started: there is no terminal to ask for confirmation\n" || text(filepath.Join(state, "log")) != "" {
		t.Errorf("without a terminal: %s", got)
	}
	const want = `WARN Svcagain: a second start fails: exit status 1 (already there)
FAIL Svcmute: status prints "" after the start: heartbeat would consider the resource stopped
FAIL Svcstopped: stop fails if the service is already stopped: exit status 1 (not there); heartbeat also stops resources that may not be running, and would reboot the node
OK Svcgood: starts in 0.1 s, stops in 0.1 s, and reports its status correctly
FAIL Svcbroken: start fails: exit status 5 (no disk)
`
	got := try(2, "-y")
	a, b := strings.SplitAfter(got, "\n"), strings.SplitAfter(want, "\n")
	slices.Sort(a)
	slices.Sort(b)
	if !slices.Equal(a, b) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if left, _ := filepath.Glob(state + "/run-*"); len(left) > 0 {
		t.Errorf("still running: %q", left)
	}

	// A node that cannot be asked may serve.
	if err := os.Remove(filepath.Join(state, "log")); err != nil {
		t.Fatal(err)
	}
	write(t, etc("serv-a", "ha.d", "ha.cf"), strings.Replace(pairHA, "serv-b", "off serv-b", 1))
	if got := try(2, "-y"); !strings.HasPrefix(got, "FAIL nothing was started, because the services may be running on a node that cannot be checked: off: ssh cannot connect") || text(filepath.Join(state, "log")) != "" {
		t.Errorf("with a node that does not answer: %s", got)
	}
}
