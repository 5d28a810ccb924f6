package timeline

import (
	"strings"
	"testing"
	"time"
)

func TestOutageLastsUntilTheEndOfARecovery(t *testing.T) {
	const begins, ends = "is recovering, and accepts no clients: x", "accepts clients again"
	failover := []string{"0 a a wants to go standby [all]", "1 a Running systemctl stop db", "2 b Running systemctl start db", "4 b db of group g " + begins}
	for _, c := range []struct {
		lines []string
		away  time.Duration // It is 0 if the end is unknown.
	}{
		{append(failover, "200 b db of group g "+ends), 199 * time.Second},
		{append(failover, "90 b db of group g "+begins, "200 b db of group g "+ends), 199 * time.Second},
		{failover, 0},
		{[]string{"100 a db " + begins, "107 a db " + ends}, 7 * time.Second},
	} {
		if e := lastEpisode(c.lines...); e.Ended != (c.away > 0) || e.Ended && e.Away != c.away || !strings.Contains(strings.Join(e.Notes, ""), "recovering") {
			t.Errorf("%q: got %+v, want an outage of %v", c.lines, e, c.away)
		}
	}
	if PartOf("db "+begins) != Detail || PartOf("db "+ends) != Detail {
		t.Error("the record would drop the lines")
	}
}
