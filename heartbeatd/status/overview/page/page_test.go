package page

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/status/metrics"
	"example.org/classicha.git/heartbeatd/status/overview"
	"example.org/classicha.git/heartbeatd/status/overview/samples"
	"example.org/classicha.git/tests/kit/testkit/browser"
)

// layoutFaults lists the labels of the drawing that overlap or are cut off, and a page that scrolls sideways.
const layoutFaults = `{
	const frame = document.querySelector("svg").getBoundingClientRect();
	const labels = [...document.querySelectorAll("svg text")].map(e => [e.textContent, e.getBoundingClientRect()]);
	const overlap = (a, b) => a != b && a.left < b.right && b.left < a.right && a.top + 2 < b.bottom && b.top + 2 < a.bottom;
	labels.filter(([, a]) => a.left < frame.left || a.right > frame.right || a.bottom > frame.bottom || labels.some(([, b]) => overlap(a, b)))
		.map(([text]) => text).join() + (document.documentElement.scrollWidth > innerWidth ? " too wide" : "");
}`

func TestInChromium(t *testing.T) {
	b := browser.Start(t)
	var view atomic.Pointer[cluster.View] // The server fails while this is nil.
	var frozen atomic.Bool                // The server works, but its page is an hour old.
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		v := view.Load()
		if v == nil {
			panic(http.ErrAbortHandler)
		}
		var journal overview.Journal
		journal.See(samples.Healthy())
		s := journal.See(*v)
		if s.Time = time.Now(); frozen.Load() {
			s.Time = s.Time.Add(-time.Hour)
		}
		text, err := HTML(s, journal.Events, Options{Renewed: time.Second})
		if err != nil {
			t.Error(err)
		}
		_, _ = w.Write(text)
	}))
	defer server.Close()

	for name, sample := range samples.All {
		view.Store(new(sample()))
		b.Open(server.URL + "/" + name)
		for _, width := range []int{390, 1200} {
			b.Resize(width, 400)
			if faults := b.Eval(layoutFaults); faults != "" {
				t.Errorf("%s at %d px: %v", name, width, faults)
			}
			b.Screenshot(fmt.Sprint(name, "-", width))
		}
	}

	// The page follows the cluster, and names stay text.
	view.Store(new(samples.Renamed(samples.Resync(), "serv-a", "<i>a</i>", "postgresql", "</title><i>", "r0", `\"><i>`)))
	b.Await(`document.querySelector("svg").textContent.includes("<i>a</i>") && document.querySelector("progress").value == 62.5 &&
		document.title.includes("</title><i>") && !document.querySelector("i")`)

	const stale = `(document.body.innerText.includes("This status is stale") && document.title.startsWith("STALE"))`
	b.Await("!" + stale)
	view.Store(nil)
	b.Eval(`{ const now = Date.now; Date.now = () => now() + 60000 }`) // This also shows that the browser's clock may be wrong.
	b.Await(stale)
	b.Screenshot("stale")
	view.Store(new(samples.Healthy()))
	b.Await(`document.title.startsWith("OK") && document.getElementById("problems").hidden`)
	frozen.Store(true)
	b.Await(stale)
}

func TestPageHasNoOutputOfAProgram(t *testing.T) {
	const secret = "hunter"
	for _, kind := range []string{"", "new_kind", "alert_undeliverable", "backup_failed", "announce_failed", "announce_partial", "announce_stale",
		"announce_unreadable", "service_failed", "service_unknown", "service_degraded", "group_barred", "address_lost", "last_start_failed", "removal_failed",
		"resource_not_started", "standby_cannot_start", "fence_device_failed", "fence_device_unproven", "power_on_failed", "drill_failed", "drill_missed"} {
		parts := problem.Trouble{Node: "serv-a", Kind: kind, Subject: "drbddisk::r1", Text: "it fails"}.Quote(": ", secret)
		ofOlderPeer := problem.Trouble{Node: "serv-a", Kind: kind, Subject: "drbddisk::r1", Text: parts.Text}
		for _, trouble := range []problem.Trouble{parts, ofOlderPeer} {
			v := samples.All["failed-start"]()
			v.Groups[1].Reason, v.Failures = secret, []model.FailureView{{Time: v.Now, Reason: secret}}
			var journal overview.Journal
			journal.See(v)
			v.Troubles = []problem.Trouble{trouble}
			status := journal.See(v)
			text, err := HTML(status, journal.Events, Options{})
			if err != nil || strings.Contains(string(text)+metrics.Text(v, strings.ToLower), secret) {
				t.Errorf("the page or the metrics reveal %+v (error: %v)", trouble, err)
			}
		}
	}
}
