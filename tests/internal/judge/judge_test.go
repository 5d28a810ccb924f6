package judge

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// round reads "ok=ab web=a db=a direct=ab n=3 alert". The nodes are a and b, and a service
// that is not named has failed.
func round(second int, text string) Round {
	field := map[string]string{}
	for word := range strings.FieldsSeq(text) {
		name, value, _ := strings.Cut(word, "=")
		field[name] = value
	}
	counter, _ := strconv.Atoi(field["n"])
	return Round{
		Start:   time.Unix(int64(second), 0),
		OK:      map[string]bool{"a": strings.Contains(field["ok"], "a"), "b": strings.Contains(field["ok"], "b")},
		Served:  map[string]string{"web": field["web"], "db": field["db"]},
		Direct:  strings.Split(field["direct"], ""),
		Counter: counter,
		Alerts:  strings.Count(text, "alert"),
	}
}

func TestJudge(t *testing.T) {
	const healthy = "ok=ab web=a db=a direct=a"
	at := func(second int, rule Rule) string { return fmt.Sprint(second, ": ", rule) }
	// Rounds are one second apart, and the detection time is two seconds.
	for _, c := range []struct {
		name   string
		rounds []string
		want   []string
	}{
		{"healthy", []string{healthy, healthy, healthy, healthy}, nil},
		{"outage within the detection time", []string{"ok=ab", "ok=ab", "ok=ab", healthy}, nil},
		{"reported outage", []string{"ok=ab", "ok=ab", "ok=a", "alert", "", "web=b db=b"}, nil},
		{"silent outage", []string{"ok=ab", "ok=ab", "ok=ab", "ok=ab web=a"}, []string{at(3, FalseOK), at(3, NoAlert)}},
		{"only the standby says OK", []string{"alert", "", "", "ok=b web=a"}, []string{at(3, FalseOK)}},
		{"OK again too early", []string{"alert", "", "", "", "ok=ab db=a"}, []string{at(4, FalseOK)}},
		{"warning without an alert", []string{"", "", "", "web=a"}, []string{at(3, NoAlert)}},
		{"service runs but the virtual IP fails", []string{"alert", "", "", "ok=ab db=a direct=a"}, []string{at(3, FalseOK)}},
		{"two short outages of different services", []string{"ok=ab db=a", "ok=ab db=a", "ok=ab", "ok=ab web=a", "ok=ab web=a"}, nil},
		{"alert before the outage", []string{"web=a db=a alert", "web=a db=a", "", "", "", ""}, nil},
		{"alert of an earlier incident", []string{"alert", healthy, "", "", "", "web=a"}, []string{at(5, NoAlert)}},
		{"switchover within a round", []string{healthy, "ok=ab web=a direct=b", "ok=ab web=b db=b direct=b"}, nil},
		{"second owner behind the virtual IP", []string{"web=a db=a direct=ab", "ok=ab web=a db=a direct=ab"}, []string{at(1, TwoOwners)}},
		{"services on different nodes", []string{"ok=ab web=a db=b", "ok=ab web=a db=b"}, []string{at(1, TwoOwners)}},
		{"reported second owner", []string{"ok=a web=a db=a direct=ab", "ok=a web=a db=a direct=ab"}, nil},
		{"write whose answer was lost", []string{"n=1", "", "n=3"}, nil},
		{"lost write", []string{"n=2", "", "n=2"}, []string{at(2, LostWrite)}},
	} {
		t.Run(c.name, func(t *testing.T) {
			j := New(2 * time.Second)
			var got []string
			for second, text := range c.rounds {
				for _, v := range j.Observe(round(second, text)) {
					got = append(got, at(second, v.Rule))
				}
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("violations (-want +got):\n%s", diff)
			}
		})
	}
}
