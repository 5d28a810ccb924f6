package daemon

import (
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/media/mediatest"
	"example.org/classicha.git/heartbeatd/metrics"
	"example.org/classicha.git/internal/metrics/metricstest"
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
	active := func(group string) int {
		r, err := client.Get("http://" + address + "/active/" + group)
		if err != nil {
			t.Fatal(err)
		}
		_ = r.Body.Close()
		return r.StatusCode
	}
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

func TestAnAnswerIsNeverOlderThanItsRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		asked := time.Duration(0)
		views := nextView{ask: func() cluster.View { asked++; return cluster.View{Now: time.Now()} }}
		start := time.Now()
		for range 100 {
			if arrived := time.Now(); views.get().Now.Before(arrived) {
				t.Fatal("the View is older than the request")
			}
			time.Sleep(time.Millisecond)
		}
		if asked > time.Since(start)/viewEvery+1 {
			t.Errorf("the loop was asked %d times in %v", asked, time.Since(start))
		}
	})
}
