package rehearse

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/monitor"
)

// failover plays the death of a node that runs n monitored groups. Each script takes the given time.
func failover(tb testing.TB, n int, script time.Duration) *World {
	tb.Helper()
	s := pairSetting()
	s.Took = func(string, string) (time.Duration, bool) { return script, true }
	s.Config.Groups = nil
	for i := range n {
		key := fmt.Sprintf("Svc::%d", i)
		s.Config.Groups = append(s.Config.Groups, model.Group{Home: "serv-a", Key: key, Resources: []string{key, "Web::" + key}})
		rule := monitor.Rule{Interval: 10 * time.Second, Timeout: 20 * time.Second, Fall: 3, Within: time.Hour}
		s.Config.Monitors = append(s.Config.Monitors, model.Monitor{Group: i, Resource: 1, Rule: rule})
	}
	w := New(s)
	events, err := w.Parse([]string{"serv-a", "dies"})
	if err != nil {
		tb.Fatal(err)
	}
	w.Play(events)
	return w
}

func TestLongFailoverComesToRest(t *testing.T) {
	for groups, script := range map[int]time.Duration{100: time.Second, 1: 10 * time.Minute} {
		w := failover(t, groups, script)
		restless := slices.ContainsFunc(w.Lines(), func(l Line) bool { return strings.Contains(l.Text, "does not come to rest") })
		if w.Verdict() != 0 || restless {
			t.Errorf("%d groups with scripts of %v: verdict %d, reported as a loop: %v", groups, script, w.Verdict(), restless)
		}
	}
}

func BenchmarkFailover(b *testing.B) {
	for _, groups := range []int{250, 500, 1000} {
		b.Run(fmt.Sprint(groups), func(b *testing.B) {
			for b.Loop() {
				failover(b, groups, time.Second)
			}
		})
	}
}
