package tools

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// TestHbTimeline reads the logs where ha.cf has them, here and on the other node, whose clock is wrong.
func TestHbTimeline(t *testing.T) {
	etc := aPair(t)
	const real = "../status/timeline/testdata/heartbeat-3.0.6/"
	log := filepath.Join(t.TempDir(), "ha-log")
	for _, h := range []string{"serv-a", "serv-b"} {
		write(t, etc(h, "ha.d", "ha.cf"), strings.Replace(pairHA, "logfacility local0\n", "logfile "+log+"\n", 1))
	}
	today := time.Now().Format("Jan _2")
	names := strings.NewReplacer("node1", "serv-a", "node2", "serv-b", "Dec 23", today, "2026/12/23", time.Now().Format("2006/01/02"))
	write(t, log, names.Replace(text(real+"node1.log")))
	timeline := func(want int, args ...string) (string, string) {
		t.Helper()
		var out, errs bytes.Buffer
		if code := HbTimeline(args, etc("serv-a", "ha.d"), t.TempDir(), strings.NewReader(""), &out, &errs); code != want {
			t.Errorf("hb_timeline %q: exit code %d, want %d\n%s%s", args, code, want, out.String(), errs.String())
		}
		return out.String(), errs.String()
	}
	want := names.Replace("  2  Dec 23 06:27:02  node2 sent no heartbeats: node1 declared it dead\n")[3:]
	if out, errs := timeline(0, "-s", "2d"); errs != "" || !strings.Contains(out, want) || !strings.HasSuffix(out, "These are only the events that serv-a logged; --peer=all adds the other nodes.\n") {
		t.Errorf("the log of this machine: %s%s\nwant %s", out, errs, want)
	}
	other := filepath.Join(filepath.Dir(log), "the log of $(node2)")
	write(t, other, names.Replace(text(real+"node2.log")))
	if out, errs := timeline(0, log, other); errs != "" || !strings.Contains(out, "starts LabRsc a, LabRsc a2, LabRsc b\n     outage about 1.0 s") {
		t.Errorf("two files: %s%s", out, errs)
	}
	// The other machine sees the same path; it has a file system of its own only below /etc.
	if out, errs := timeline(0, "--peer=all"); errs != "" || !strings.Contains(out, want) {
		t.Errorf("over ssh: %s%s", out, errs)
	}
	if out, errs := timeline(0, "--peer=off"); !strings.Contains(errs, "off: ssh cannot connect") || !strings.Contains(out, want) {
		t.Errorf("without the other node: %s%s", out, errs)
	}
	if err := os.WriteFile(other, []byte("Dec  1 00:00:00 serv-a cron: nothing\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, errs := timeline(1, other); out != "" || errs != "hb timeline: no events found in "+other+"\n" {
		t.Errorf("an idle log: %s%s", out, errs)
	}
	if _, errs := timeline(2, "-s", "yesterday"); !strings.HasPrefix(errs, `hb timeline: -s "yesterday" is not a valid time; use 2h, 3d or "`) {
		t.Error(errs)
	}
	if _, errs := timeline(2, "/nowhere/log"); errs != "hb timeline: open /nowhere/log: no such file or directory\n" {
		t.Error(errs)
	}
}
