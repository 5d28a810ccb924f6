package tools

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
)

func failoverLog(at, resource string) string {
	return "2026-01-01T" + at + "Z a heartbeat: [1]: WARN: node b: is dead\n" +
		"2026-01-01T" + at + "Z a ResourceManager(default)[9]: info: Running /etc/init.d/" + resource + "  start\n"
}

const drbdNoise = "2026-01-01T11:00:00Z a kernel: drbd r0: a line that matters to no story\n"

func timelineOf(tb testing.TB, log io.Reader, file string) (code int, output string) {
	tb.Helper()
	var out bytes.Buffer
	code = HbTimeline([]string{file}, tb.TempDir(), tb.TempDir(), log, &out, &out)
	return code, out.String()
}

func TestTimelineKeepsOldEventsOfALongLog(t *testing.T) {
	log := failoverLog("10:00:00", "first") + strings.Repeat(drbdNoise, 1_000_001) +
		strings.Repeat("\x00", 3*maxLogLine/2) + failoverLog("12:00:00", "last")
	code, out := timelineOf(t, strings.NewReader(log), "-")
	if code != 0 || strings.Count(out, "b sent no heartbeats") != 2 || !strings.Contains(out, "starts first") || strings.Contains(out, "left out") {
		t.Errorf("exit code %d\n%s", code, out)
	}
}

func TestTimelineReportsWhatItLeavesOut(t *testing.T) {
	large := "heartbeat: Running " + strings.Repeat("x", maxLogLine/2) + "\n"
	for want, middle := range map[string]string{
		"the events before 2026-01-0":        strings.Repeat(large, 2*maxLogBytes/maxLogLine),
		"left out 1 line of more than 1 MiB": strings.Repeat("x", 2*maxLogLine) + "\n",
	} {
		code, out := timelineOf(t, strings.NewReader(failoverLog("10:00:00", "first")+middle+failoverLog("12:00:00", "last")), "-")
		if code != 0 || !strings.Contains(out, want) || !strings.Contains(out, "starts last") {
			t.Errorf("exit code %d, want %q in:\n%s", code, want, out)
		}
	}
}

func TestTimelineRefusesWhatIsNotALog(t *testing.T) {
	image := filepath.Join(t.TempDir(), "image")
	if err := os.WriteFile(image, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(image, 3<<30); err != nil {
		t.Fatal(err)
	}
	for _, file := range []string{image, "/dev/zero", "/dev/urandom"} {
		if code, out := timelineOf(t, nil, file); code != 2 || !strings.Contains(out, "the limit is") {
			t.Errorf("%s: exit code %d\n%s", file, code, out)
		}
	}
}

func FuzzScanLog(f *testing.F) {
	f.Add(failoverLog("10:00:00", "web") + "\x00\x00" + drbdNoise)
	f.Fuzz(func(t *testing.T, log string) {
		s, err := scanLog(strings.NewReader(log))
		for _, line := range s.lines {
			if err != nil || !strings.Contains(log, line) {
				t.Errorf("kept %q: %v", line, err)
			}
		}
	})
}

func BenchmarkTimeline(b *testing.B) {
	for _, megabytes := range []int{10, 100} {
		log := failoverLog("10:00:00", "first") + strings.Repeat(drbdNoise, megabytes<<20/len(drbdNoise))
		b.Run(fmt.Sprint(megabytes, "MB"), func(b *testing.B) {
			b.SetBytes(int64(len(log)))
			for b.Loop() {
				timelineOf(b, strings.NewReader(log), "-")
			}
		})
	}
}

func BenchmarkCheck(b *testing.B) {
	for _, groups := range []int{250, 1000, 4000} {
		dir := b.TempDir()
		files := map[string]string{
			config.NodeinfoName: "a\n", config.AuthkeysName: "auth 1\n1 sha1 only-for-a-benchmark\n", "resource.d/Svc": "#!/bin/sh\n",
			config.HACfName: "logfacility local0\nucast lo 127.0.0.2\nauto_failback off\nnode a b\n",
		}
		for i := range groups {
			files[config.HaresourcesName] += fmt.Sprintf("a Svc::s%d IPaddr2::127.1.%d.%d/8/lo\n", i, i/250, 1+i%250)
			files[config.ExtName] += fmt.Sprintf("monitor Svc::s%d\n", i)
		}
		for name, text := range files {
			path := filepath.Join(dir, name)
			if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o700)); err != nil {
				b.Fatal(err)
			}
		}
		b.Run(fmt.Sprint(groups), func(b *testing.B) {
			for b.Loop() {
				Check(dir, io.Discard, io.Discard)
			}
		})
	}
}
