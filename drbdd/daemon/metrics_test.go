package daemon

import (
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/status"
	"example.org/classicha.git/internal/metrics/metricstest"
)

// TestMetricsPage: the page shows what is configured, and goes on doing so when that changes.
func TestMetricsPage(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := testServer(t)
	s.set.Metrics = l.Addr().String()
	l.Close()
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() { s.serveMetrics(ctx); close(ended) }()
	defer func() { stop(); <-ended }()
	client := http.Client{Timeout: 20 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	resources := func(want float64) {
		t.Helper()
		for begin := time.Now(); ; time.Sleep(50 * time.Millisecond) {
			text := ""
			r, err := client.Get("http://" + s.set.Metrics + "/metrics")
			if err == nil {
				b, _ := io.ReadAll(r.Body)
				r.Body.Close()
				text = string(b)
				if metricstest.Parse(t, text, status.MetricsTable).Value(t, "drbd_resource_resources") == want {
					return
				}
			}
			if time.Since(begin) > 30*time.Second {
				t.Fatalf("not %v resources: %v\n%s", want, err, text)
			}
		}
	}
	resources(0)
	resourceWithMinor(t, s, "r0", 0)
	resources(1)
	s.succeed(t, control.Request{Cmd: "down", Resource: "r0"})
	resources(0)
}

func TestMetricsSetting(t *testing.T) {
	for text, want := range map[string]string{
		"metrics 127.0.0.1":                     `drbdd.cf:1:1: metrics: "127.0.0.1" has no port; write metrics 127.0.0.1:9942`,
		"\nmetrics http://localhost:99/metrics": `drbdd.cf:2:1: metrics: "http://localhost:99/metrics" is more than an address and a port; write metrics localhost:99`,
		"Metrics localhost:9942":                `drbdd.cf:1:1: unknown setting "Metrics"; write metrics`,
		"metrics LocalHost:9942":                "",
	} {
		set := DefaultSettings()
		_, err := ReadSettings("drbdd.cf", []byte(text), &set)
		if got := ""; err != nil {
			if got = err.Error(); got != want {
				t.Errorf("%q: %s, want %s", text, got, want)
			}
		} else if want != "" || !strings.EqualFold(set.Metrics, "localhost:9942") {
			t.Errorf("%q: taken as %q, want %s", text, set.Metrics, want)
		}
	}
}
