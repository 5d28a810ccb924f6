package install

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"example.org/classicha.git/tests/internal/machines"
)

// schedule is one test of the campaign.
type schedule struct {
	name   string
	active string // the node that runs the group at the start
	steps  []step
}

// fixedSchedules are the short campaign. Most of them fail with the packages of commit 0e8be24.
var fixedSchedules = []schedule{
	{"killed-database", "serv-a", []step{{fault: "kill-postgresql"}}},
	{"killed-ocf-service", "serv-a", []step{{fault: "kill-app"}}},
	{"client-cable", "serv-a", []step{{fault: "pull-eth0"}}},
	{"moved-by-hand", "serv-b", []step{{fault: "move-some"}}},
	{"reload-with-a-second-copy", "serv-b", []step{{fault: "start-twice", pause: 2 * time.Second}, {fault: "reload"}}},
	{"reload-with-full-var", "serv-b", []step{{fault: "fill-var"}, {fault: "reload"}}},
	{"read-only-data", "serv-a", []step{{fault: "read-only"}}},
	{"killed-daemon", "serv-b", []step{{fault: "kill-heartbeatd"}}},
	{"power-cut-with-failing-fence", "serv-a", []step{{fault: "break-fence"}, {fault: "power-cut"}}},
}

// TestCampaign injects faults into clusters that systemd boots, while a client compares what it
// gets with what the nodes say. See "The campaign" in docs/internals/machines.md.
func TestCampaign(t *testing.T) {
	if os.Getenv("CAMPAIGN_SCHEDULES") == "" {
		t.Skip("make campaign runs it")
	}
	needSystemd(t)
	queue := &scheduleQueue{waiting: slices.Clone(fixedSchedules)}
	if os.Getenv("CAMPAIGN_SCHEDULES") != "fixed" {
		queue.waiting = nil
		for i := range envNumber(t, "CAMPAIGN_SCHEDULES") {
			seed := envNumber(t, "CAMPAIGN_SEED") + i
			queue.waiting = append(queue.waiting, schedule{strconv.Itoa(seed), []string{"serv-a", "serv-b"}[seed%2], drawSchedule(seed)})
		}
	}
	image := campaignImage(t)
	var workers sync.WaitGroup
	for range envNumber(t, "CAMPAIGN_CLUSTERS") {
		workers.Go(func() { work(t, image, queue) })
	}
	workers.Wait()
}

func envNumber(t *testing.T, name string) int {
	t.Helper()
	n, err := strconv.Atoi(os.Getenv(name))
	if err != nil || n < 1 {
		t.Fatalf("%s is %q, but must be a positive number", name, os.Getenv(name))
	}
	return n
}

type scheduleQueue struct {
	mu      sync.Mutex
	waiting []schedule
}

// next prefers a schedule that starts on the node that is active now, which saves a switchover.
func (q *scheduleQueue) next(active string) (schedule, bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) == 0 {
		return schedule{}, false
	}
	i := max(0, slices.IndexFunc(q.waiting, func(s schedule) bool { return s.active == active }))
	s := q.waiting[i]
	q.waiting = slices.Delete(q.waiting, i, i+1)
	return s, true
}

// work runs schedules on one cluster, and replaces the cluster after a failure.
func work(t *testing.T, image *machines.System, queue *scheduleQueue) {
	t.Helper()
	var r *run
	discard := func() {
		if r != nil {
			if err := r.close(); err != nil {
				t.Error(err)
			}
		}
		r = nil
	}
	defer discard()
	for active := "serv-a"; ; {
		s, ok := queue.next(active)
		if !ok {
			return
		}
		passed := t.Run(s.name, func(t *testing.T) {
			var err error
			if r == nil {
				r = &run{}
				r.cluster, err = newCluster(image)
			}
			if err != nil {
				r.timeline.fail("harness", err.Error())
			} else {
				r.play(s)
			}
			r.report(t, s)
			active = r.active
		})
		if !passed {
			discard()
			active = "serv-a"
		}
	}
}

// report prints the timeline of a failed schedule. With HB_LOGS it saves the timeline of every
// schedule, and the journals of a failed one.
func (r *run) report(t *testing.T, s schedule) {
	t.Helper()
	failures, text := r.timeline.report()
	logs := os.Getenv("HB_LOGS")
	save := func(name, text string) {
		if err := cmp.Or(os.MkdirAll(logs, 0o755), os.WriteFile(filepath.Join(logs, s.name+"."+name), []byte(text+"\n"), 0o644)); err != nil {
			t.Error(err)
		}
	}
	if logs != "" {
		save("timeline", text)
	}
	if len(failures) == 0 {
		t.Log(s.steps)
		return
	}
	repeat := "make campaign SCHEDULES=1 SEED=" + s.name
	if _, err := strconv.Atoi(s.name); err != nil {
		repeat = "make campaign SCHEDULES=fixed ONLY=" + s.name
	}
	if commit := os.Getenv("CAMPAIGN_COMMIT"); commit != "" {
		repeat += " COMMIT=" + commit
	}
	t.Errorf("%q: %s\n%s\nTo repeat it and keep the journals: HB_LOGS=/tmp/logs %s", s.steps, strings.Join(failures, "; "), text, repeat)
	if logs == "" {
		return
	}
	for _, n := range r.nodes {
		save(n.Name(), n.Journal(fmt.Sprint("--since=@", r.timeline.start.Add(-10*time.Second).Unix())))
	}
}
