package tools

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/heartbeatd/status/metrics"
	"example.org/classicha.git/internal/metrics/metricstest"
	"example.org/classicha.git/tests/kit/testkit"
)

// The exit codes are those that monitoring systems know.
func TestHbMonStatus(t *testing.T) {
	group := func(state string) cluster.View {
		return cluster.View{Stable: true, Nodes: []cluster.NodeView{{Name: "serv-a", Status: "active"}}, Groups: []cluster.GroupView{{Key: "web", Owner: "serv-a", State: state}}}
	}
	warned := group("running")
	warned.Warnings = []string{"one link only"}
	for _, c := range []struct {
		view cluster.View
		code int
		want string
	}{
		{group("running"), 0, "OK: 1 of 1 node active, 1 of 1 group running\n"},
		{group("starting"), 0, "BUSY: 1 of 1 node active, 0 of 1 group running\n"},
		{warned, 1, "WARNING: one link only; 1 of 1 node active, 1 of 1 group running\n"},
		{group("failed"), 2, "CRITICAL: group web failed on serv-a; 1 of 1 node active, 0 of 1 group running\n"},
	} {
		path := filepath.Join(t.TempDir(), "ctl")
		srv, err := ctl.Listen(ctl.Options{Path: path, View: func(context.Context) (cluster.View, error) { return c.view, nil }})
		if err != nil {
			t.Fatal(err)
		}
		var out, errs bytes.Buffer
		if code := HbMon([]string{"--socket", path, "-s"}, nil, &out, &errs); code != c.code || out.String() != c.want || errs.Len() > 0 {
			t.Errorf("exit %d, %q %q, want %d and %q", code, out.String(), errs.String(), c.code, c.want)
		}
		_ = srv.Close()
	}
	var out bytes.Buffer
	code := HbMon([]string{"--socket", filepath.Join(t.TempDir(), "ctl"), "-s"}, nil, &out, io.Discard)
	if code != 2 || out.String() != "CRITICAL: heartbeat is not running on this machine\n" {
		t.Errorf("no daemon: exit %d, %q", code, out.String())
	}
}

// The numbers are those of the page for Prometheus; that nothing runs is one as well.
func TestHbMonMetrics(t *testing.T) {
	d := hbmonFake(t)
	var out, errs bytes.Buffer
	code := HbMon([]string{"--socket", d.path, "--metrics"}, nil, &out, &errs)
	if up := metricstest.Parse(t, out.String(), metrics.Table).Value(t, "heartbeat_up"); code != 0 || up != 1 || errs.Len() > 0 {
		t.Errorf("exit %d, heartbeat_up %v, %s", code, up, errs.String())
	}
	out.Reset()
	code = HbMon([]string{"--socket", filepath.Join(t.TempDir(), "ctl"), "--metrics"}, nil, &out, &errs)
	if up := metricstest.Parse(t, out.String(), metrics.Table).Value(t, "heartbeat_up"); code != 1 || up != 0 || !strings.Contains(errs.String(), "not running") {
		t.Errorf("no daemon: exit %d, heartbeat_up %v, %s", code, up, errs.String())
	}
}

// The page follows the cluster, and says so while heartbeat is away.
func TestHbMonPage(t *testing.T) {
	d := hbmonFake(t)
	file := filepath.Join(t.TempDir(), "index.html")
	if code := HbMon([]string{"--socket", d.path, "--html=" + file}, nil, io.Discard, io.Discard); code != 0 {
		t.Fatalf("exit %d", code)
	}
	text, err := os.ReadFile(file)
	if err != nil || !strings.Contains(string(text), "OK: ") && !strings.Contains(string(text), "<b>OK</b>") {
		t.Fatalf("%v\n%s", err, text)
	}

	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan int)
	go func() {
		ended <- hbmonHTML(ctx, hbmonOptions{socket: d.path, html: file, watch: true, interval: time.Second}, io.Discard)
	}()
	await := func(word string) {
		t.Helper()
		var text []byte
		if !testkit.Poll(testkit.Timeout, func() bool {
			text, _ = os.ReadFile(file)
			return strings.Contains(string(text), word)
		}) {
			t.Fatalf("no %q on the page:\n%s", word, text)
		}
	}
	await(`http-equiv="refresh" content="1"`)
	_ = d.srv.Close()
	await("heartbeat is not running on ")
	d.start(t)
	await("web is up")
	stop()
	if code := <-ended; code != 0 {
		t.Errorf("exit %d after a signal", code)
	}

	var errs bytes.Buffer
	if code := HbMon([]string{"--socket", d.path, "-w", "--html=" + filepath.Join(t.TempDir(), "no", "such")}, nil, io.Discard, &errs); code != 1 || !strings.Contains(errs.String(), "no such file or directory") {
		t.Errorf("no such directory: exit %d, %q", code, errs.String())
	}
}
