package main

import (
	"io"
	"os"
	"strings"
	"testing"

	"example.org/classicha.git/internal/release"
)

// A link named crm_mon, which check_crm calls with -1 -r -f, is hb_mon. As the daemon's, these options would mean a reload.
func TestCrmMon(t *testing.T) {
	stdout := os.Stdout
	defer func() { os.Stdout = stdout }()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	os.Stdout = w
	code := run("crm_mon", []string{"-1", "-r", "-f", "--socket=" + t.TempDir() + "/ctl"})
	_ = w.Close()
	out, _ := io.ReadAll(r)
	_ = r.Close()
	if code != 1 || !strings.HasPrefix(string(out), "Connection to cluster failed: ") {
		t.Errorf("crm_mon without a daemon: exit %d, %q", code, out)
	}
}

// Every command names the release that it behaves as, as -V does, and its own version.
func TestVersion(t *testing.T) {
	stdout := os.Stdout
	defer func() { os.Stdout = stdout }()
	for _, name := range append(names(), "heartbeat", "heartbeatd") {
		r, w, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		os.Stdout = w
		code := run(name, []string{"--version"})
		_ = w.Close()
		out, _ := io.ReadAll(r)
		_ = r.Close()
		lines := strings.Split(string(out), "\n")
		if code != 0 || len(lines) != 3 || !strings.HasPrefix(lines[0], "3.0.6 (node: ") || !strings.HasPrefix(lines[1], "heartbeatd "+release.Version+", behaves as Heartbeat 3.0.6") {
			t.Errorf("%s --version: %d %q", name, code, out)
		}
	}
}
