package daemon

import (
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"

	"example.org/classicha.git/heartbeatd/network/media/mediatest"
	"example.org/classicha.git/heartbeatd/status/metrics"
	"example.org/classicha.git/internal/metrics/metricstest"
	"example.org/classicha.git/tests/kit/testkit"
)

// TestMetricsPage: a node serves its numbers; one whose address is taken says so and does its work.
func TestMetricsPage(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := l.Addr().String()
	l.Close()
	hub := mediatest.NewHub(1)
	a, b := newTestNode(t, hub, "node1"), newTestNode(t, hub, "node2")
	for _, n := range []*testNode{a, b} {
		n.write("haext.cf", "metrics "+address+"\n", 0o644)
	}
	client := http.Client{Timeout: patience, Transport: &http.Transport{DisableKeepAlives: true}}
	page := func(name string, labels ...string) float64 {
		r, err := client.Get("http://" + address + "/metrics")
		if err != nil {
			return -1
		}
		defer func() { _ = r.Body.Close() }()
		text, err := io.ReadAll(r.Body)
		if err != nil {
			t.Fatal(err)
		}
		m := metricstest.Parse(t, string(text), metrics.Table)
		if len(m.Find(name, labels...)) != 1 {
			return -1
		}
		return m.Value(t, name, labels...)
	}
	a.boot(options{})
	a.until("the page is there", func() bool { return page("heartbeat_up") == 1 })
	b.boot(options{})
	b.logged("no metrics are served at " + address + ": address already in use")
	a.settled()
	b.settled()
	a.until("both nodes are online", func() bool {
		return page("ha_cluster_pacemaker_nodes", "node", "node2", "status", "online") == 1 &&
			page("ha_cluster_pacemaker_resources", "group", "Rsc::b", "node", "node2", "status", "active") == 1
	})
	active := func(group string) int { return activeCode(t, address, group) }
	if own, other, unknown := active("Rsc::a"), active("Rsc::b"), active("x/y"); own != 200 || other != 503 || unknown != 503 {
		t.Errorf("/active answers %d for the node's own group, %d for the peer's, and %d for an unknown one", own, other, unknown)
	}
	b.halt()
	a.until("a load balancer finds the group", func() bool { return active("Rsc::b") == 200 })
	a.until("the take-over is counted", func() bool { return page("heartbeat_takeovers_total", "group", "Rsc::b", "cause", "dead") == 1 })
	if s := page("heartbeat_group_outage_seconds", "group", "Rsc::b"); s < 0.3 {
		t.Errorf("the group was away for %v s, and the dead time is 0.4 s", s)
	}
	a.until("the status page shows the failover", func() bool {
		r, err := client.Get("http://" + address + "/")
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = r.Body.Close() }()
		text, _ := io.ReadAll(r.Body)
		return strings.HasPrefix(r.Header.Get("Content-Type"), "text/html") &&
			strings.Contains(string(text), "<span>Rsc::b</span> <b>up on node1") && strings.Contains(string(text), "started or reloaded on node1")
	})
	if n := strings.Count(b.log(), "no metrics are served"); n != 1 {
		t.Errorf("it was said %d times that the address is taken", n)
	}
}

// activeCode returns the status code of /active/GROUP, or 0 if there is no answer.
func activeCode(t *testing.T, address, group string) int {
	req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+address+"/active/"+group, nil)
	r, err := (&http.Client{Timeout: patience, Transport: &http.Transport{DisableKeepAlives: true}}).Do(req)
	if err != nil {
		return 0
	}
	_ = r.Body.Close()
	return r.StatusCode
}

func TestTheBalancerIsAnsweredWhileHeartbeatIsStoppedInMaintenance(t *testing.T) {
	t.Parallel()
	testkit.NeedRoot(t)
	taken, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address, hub := taken.Addr().String(), mediatest.NewHub(1)
	a, b := newTestNode(t, hub, "node1"), newTestNode(t, hub, "node2")
	early := newTestNode(t, mediatest.NewHub(2), "node1")
	for _, n := range []*testNode{a, early} {
		n.write("haext.cf", "metrics "+address+"\nreachable_at_node Rsc::a\n", 0o644)
	}
	early.boot(options{})
	early.until("the failed bind is a problem", func() bool { return early.hasTrouble("status_port_closed") })
	early.halt()
	_ = taken.Close()
	b.write("haext.cf", "reachable_at_node Rsc::a\n", 0o644)
	a.boot(options{})
	b.boot(options{})
	a.settled()
	b.settled()
	answers := func(code int) func() bool { return func() bool { return activeCode(t, address, "Rsc::a") == code } }
	a.until("the daemon answers", answers(http.StatusOK))
	a.maintain(true, "")
	throughout := func(what string, change func()) {
		ctx, end := context.WithCancel(t.Context())
		var checks sync.WaitGroup
		checks.Go(func() {
			for ctx.Err() == nil {
				if code := activeCode(t, address, "Rsc::a"); code != http.StatusOK {
					t.Errorf("a check got %d during %s", code, what)
					return
				}
			}
		})
		defer checks.Wait()
		defer end()
		change()
	}
	throughout("the stop", a.leave)
	if code := activeCode(t, address, "Rsc::b"); code != http.StatusServiceUnavailable {
		t.Errorf("the peer's group gets %d", code)
	}
	a.set("up-a2", false)
	a.until("the stopped service is noticed", answers(http.StatusServiceUnavailable))
	a.set("up-a2", true)
	a.until("the started service is noticed", answers(http.StatusOK))
	throughout("the start", func() {
		a.boot(options{})
		a.settled()
	})
	if a.halt(); !answers(0)() {
		t.Error("the stand-in has outlived the start of a daemon")
	}
}
