package monitor_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

// play lets a service answer for a while, as a node would ask, and tells how it does at the end, and when it failed. A
// letter of answers is one answer: g good, b bad, l late, s stalled, m mute.
func play(r monitor.Rule, answers string) string {
	start := time.Unix(1700000000, 0)
	now := start
	w := monitor.Watch{Rule: r}
	w.Begin(now, 0)
	var said []string
	for _, c := range answers {
		next := w.Next()
		if next.IsZero() {
			said = append(said, "never asked again")
			break
		}
		now = next
		if !w.Due(now) {
			said = append(said, "no question at "+now.Sub(start).String())
			break
		}
		a := monitor.Answer(strings.IndexRune("gblsm", c))
		if w.Answer(now, a, "x") {
			want := w.Fail(now, "x")
			said = append(said, fmt.Sprintf("%s %s", now.Sub(start), [...]string{"stay", "again", "away"}[want]))
			switch want {
			case monitor.Again:
				w.Started(now)
				w.Begin(now, 0)
			default:
				w.Settle(now)
			}
		}
	}
	return strings.Join(append(said, w.State.String()), ", ")
}

func TestWatch(t *testing.T) {
	rule := monitor.DefaultRule()
	quick := rule
	quick.Grace, quick.Interval, quick.Fall = 0, 10*time.Second, 2
	here, told, first := quick, quick, quick
	here.Action, told.Action, first.Restarts = monitor.Restart, monitor.Alert, 0
	for _, c := range []struct {
		name    string
		rule    monitor.Rule
		answers string
		want    string
	}{
		{"well", rule, "ggg", "good"},
		{"two bad answers are a doubt", rule, "gbb", "doubt"},
		{"a good one ends it", rule, "gbbgbb", "doubt"},
		{"three are a failure", rule, "gbbb", "32s again, starting"},
		{"late ones too", rule, "glbl", "32s again, starting"},
		{"not while the machine stands still", rule, "g" + strings.Repeat("s", 500), "good"},
		{"but not for ever", rule, "g" + strings.Repeat("s", 604), "10m32s again, starting"},
		{"it has time to start", rule, strings.Repeat("b", 60), "starting"},
		{"but not for ever either", rule, strings.Repeat("b", 61), "1m0s again, starting"},
		{"a script without an answer", rule, "mmm", "mute"},
		{"that has one later", rule, "mbbg", "good"},
		{"that has one while it starts", rule, "m" + strings.Repeat("b", 30), "starting"},
		{"and has had its time", rule, "m" + strings.Repeat("b", 31), "1m0s again, starting"},
		{"one that has failed is not forgotten when it cannot tell", first, "gbbm", "11s away, failed"},
		{"the budget, then away", quick, "gbbgbbgbb", "11s again, 22s again, 33s away, failed"},
		{"without one", first, "gbb", "11s away, failed"},
		{"it never moves", here, "gbbgbbgbb", "11s again, 22s again, 33s stay, failed"},
		{"it is only told", told, "gbb", "11s stay, failed"},
		{"and is well again", told, "gbbg", "11s stay, good"},
	} {
		if got := play(c.rule, c.answers); got != c.want {
			t.Errorf("%s: %s: %s, want %s", c.name, c.answers, got, c.want)
		}
	}
}

// TestPauses: what failed for good is tried again after 1, 2, 4, 8, then each 15 minutes; the past counts again after it
// was well for long.
func TestPauses(t *testing.T) {
	now := time.Unix(1700000000, 0)
	w := monitor.Watch{Rule: monitor.DefaultRule()}
	var got []string
	settle := func() {
		w.Fail(now, "x")
		w.Settle(now)
		got = append(got, w.RetryAt().Sub(now).String())
		if now = w.RetryAt(); !w.Retry(now) || w.Retry(now.Add(-1)) {
			t.Errorf("it is not started again at %s", got[len(got)-1])
		}
	}
	for range 6 {
		settle()
	}
	w.Begin(now, 0)
	w.Due(now)
	w.Answer(now, monitor.Good, "")
	now = now.Add(time.Hour)
	if n, _ := w.Failures(now); n != 0 || !w.Recovered(now) || w.Left(now) != 2 {
		t.Errorf("after an hour %d failures count, and %d restarts are left", n, w.Left(now))
	}
	settle()
	if n := w.Forget(now); n != 1 || !w.Retry(now) {
		t.Errorf("%d failures are forgotten", n)
	}
	settle()
	if s := strings.Join(got, " "); s != "1m0s 2m0s 4m0s 8m0s 15m0s 15m0s 1m0s 1m0s" {
		t.Error(s)
	}
}
