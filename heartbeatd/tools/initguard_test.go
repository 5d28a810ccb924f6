package tools

import (
	"bytes"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/tests/kit/testkit"
)

func playHeartbeat(t *testing.T, bin string) {
	t.Helper()
	succeed(t, exec.CommandContext(t.Context(), "cp", "/bin/sleep", bin+"/heartbeat").Run())
	cmd := exec.CommandContext(t.Context(), bin+"/heartbeat", "600")
	succeed(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() })
	write(t, os.Getenv("HA_PIDFILE"), strconv.Itoa(cmd.Process.Pid))
	testkit.Eventually(t, "the process has its name", func() bool { return host.Open(bin, false).Local().HeartbeatRuns() })
}

func playMirror(t *testing.T, bin string) {
	t.Helper()
	write(t, bin+"/drbdsetup", "#!/bin/sh\necho exists resource name:r0 role:Secondary\n")
}

func TestInitSparesARunningCluster(t *testing.T) {
	for reason, play := range map[string]func(*testing.T, string){"heartbeat is running": playHeartbeat, "r0 is up": playMirror} {
		t.Run(reason, func(t *testing.T) {
			etc, link := aPair(t), t.TempDir()+"/link"
			t.Setenv("HA_PIDFILE", t.TempDir()+"/pid")
			play(t, os.Getenv("MACHINES")+"/bin")
			write(t, etc("serv-a", "drbd.conf"), "# in use\n")
			write(t, etc("serv-b", "drbd.conf"), "# another\n")
			succeed(t, os.Symlink(etc("serv-a", "ha.d"), link))
			elsewhere := t.TempDir()
			before := treeOf(t, etc("serv-a"))
			const second = "--node=serv-a=192.0.2.11 --node=serv-b=192.0.2.12 --service=db "
			const mirrored = second + "--drbd=/dev/nosuch:/srv/db "
			for args, want := range map[string]int{
				second: 1, mirrored: 1, mirrored + "-d " + link: 1, mirrored + "-d " + etc("serv-a"): 1, "--join=serv-b": 1, mirrored + "-d " + elsewhere: 0,
			} {
				var out bytes.Buffer
				code := HbInit(strings.Fields("-y "+args), etc("serv-a", "ha.d"), strings.NewReader(""), &out, &out)
				if code != want || !strings.Contains(out.String(), reason) || strings.Contains(out.String(), "mkfs") {
					t.Errorf("%s: exit code %d, want %d\n%s", args, code, want, &out)
				}
				if diff := cmp.Diff(before, treeOf(t, etc("serv-a"))); diff != "" {
					t.Fatalf("%s has changed files:\n%s", args, diff)
				}
			}
		})
	}
}
