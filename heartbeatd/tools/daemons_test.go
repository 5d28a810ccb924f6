package tools

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/blockdev/flusher"
	"example.org/classicha.git/heartbeatd/admin/remote"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/internal/running"
	"example.org/classicha.git/tests/kit/testkit"
)

// oldDaemonEnv makes the test program act as another version of heartbeatd, with this control socket, until its input ends.
const oldDaemonEnv = "TEST_OLD_DAEMON"

func init() {
	socket := os.Getenv(oldDaemonEnv)
	if socket == "" {
		return
	}
	if len(os.Args) > 1 {
		fmt.Println("heartbeatd 0.1.0, behaves as Heartbeat 3.0.6")
	} else if _, err := ctl.Listen(ctl.Options{Path: socket, View: new(hbmonDaemon).view}); err == nil {
		_, _ = io.Copy(io.Discard, os.Stdin)
	}
	os.Exit(0)
}

func TestStatusNamesPendingRestart(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir := t.TempDir()
	program, socket := filepath.Join(dir, "heartbeatd"), filepath.Join(dir, "ctl")
	t.Setenv(oldDaemonEnv, socket)
	check(exec.Command("cp", fmt.Sprintf("/proc/%d/exe", os.Getpid()), program).Run())
	daemon := exec.Command(program)
	input, err := daemon.StdinPipe()
	check(errors.Join(err, daemon.Start()))
	defer func() { check(errors.Join(input.Close(), daemon.Wait())) }()
	testkit.Eventually(t, "the daemon listens", func() bool { return len(localDaemons(socket)) == 1 })

	hbMon := func(option string) string {
		t.Helper()
		var out bytes.Buffer
		if code := HbMon([]string{"--socket", socket, option}, nil, &out, &out); code != 0 {
			t.Errorf("hb_mon %s: exit code %d: %s", option, code, &out)
		}
		return strings.Join(strings.Fields(out.String()), " ")
	}
	summary := hbMon("-s")
	for _, c := range []struct{ script, installed string }{
		{"echo heartbeatd 0.1.0, behaves as Heartbeat 3.0.6", ""},
		{"exit 1", ""},
		{"echo heartbeatd 0.2.0, behaves as Heartbeat 3.0.6", "0.2.0"},
		{"echo heartbeatd 0.0.9, behaves as Heartbeat 3.0.6", "0.0.9"},
		{"echo 'heartbeatd 0.1.0, behaves as Heartbeat 3.0.6 (commit abc)'", "0.1.0 (commit abc)"},
	} {
		check(errors.Join(os.Remove(program), os.WriteFile(program, []byte("#!/bin/sh\n"+c.script+"\n"), 0o755)))
		pending, want := c.installed != "", "serv-a runs heartbeatd 0.1.0, but "+c.installed
		for _, option := range []string{"-1", "-1v"} {
			if got := hbMon(option); !strings.HasPrefix(got, summary) || strings.Contains(got, "Restart pending: "+want) != pending {
				t.Errorf("%s: hb_mon %s prints %s", c.script, option, got)
			}
		}
		if word := regexp.MustCompile(`(?i)offline|stopped|standby|fail-count|unmanaged|failed`).FindString(hbMon("-1")); word != "" {
			t.Errorf("%s: hb_mon -1 prints %q, which monitoring scripts take for a problem", c.script, word)
		}
		if got := hbMon("-s"); got != summary {
			t.Errorf("%s: the summary has changed to %s", c.script, got)
		}
		var status struct {
			Node     string
			Restarts []map[string]string `json:"pending_restarts"`
		}
		check(json.Unmarshal([]byte(hbMon("-j")), &status))
		if status.Node != "serv-a" || (status.Restarts != nil) != pending || pending && status.Restarts[0]["installed"] != c.installed {
			t.Errorf("%s: hb_mon -j prints %+v", c.script, status)
		}
		found := daemonFindings("serv-a", socket, localDaemons(socket))
		if found.ExitCode() != 0 || (found != nil) != pending || pending && !strings.HasPrefix(found[0].Text, want) {
			t.Errorf("%s: hb_check finds %+v", c.script, found)
		}
	}
}

func TestOnlyANodeWithGroupsIsToldToSwitchOver(t *testing.T) {
	for holds, want := range map[string]bool{"none": false, "all": true, "": true} {
		got := withRemedies([]pendingRestart{{Daemon: "heartbeatd"}}, cluster.View{Holds: holds, Stable: true})[0].Remedy
		if strings.Contains(got, "hb standby") != want {
			t.Errorf("a node that holds %q is told: %s", holds, got)
		}
	}
}

func TestUnprotectedDrbddIsAdviceOnBothNodes(t *testing.T) {
	if threads, _ := flusher.Exposed(os.Getpid()); len(threads) == 0 {
		t.Skip("the test has inherited PR_SET_IO_FLUSHER")
	}
	found := daemonFindings("serv-b", "", []running.Daemon{{Name: "drbdd", PID: os.Getpid()}})
	found = append(found, pairFinding(config.Info, "ha.cf", "other advice is not repeated on the peer", "")...)
	report, _ := json.Marshal(newCheckResult("serv-b", found))
	got := ownFindings(&remote.Facts{Check: string(report)}, "serv-b", nil)
	if len(got) != 1 || got.ExitCode() != 0 || !strings.Contains(got[0].Text, "PR_SET_IO_FLUSHER") || got[0].Remedy == "" {
		t.Errorf("the peer shows %+v for this report:\n%s", got, report)
	}
}
