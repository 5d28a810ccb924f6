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
		{append(failover[:3:3], "3 b db start done. RC=0", "20 b db "+begins, "25 b db "+ends), 5 * time.Second},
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

func TestReturnOfThePeerDoesNotEndAnOutage(t *testing.T) {
	lines := []string{"0 b node a: is dead", "1 b Running /etc/init.d/db  start", "5 b Heartbeat restart on node a", "61 b /etc/init.d/db  start done. RC=0",
		"62 b db is recovering, and accepts no clients: x", "100 b db accepts clients again"}
	for n, want := range map[int]time.Duration{4: 61 * time.Second, 6: 100 * time.Second} {
		if all := episodes(lines[:n]...); len(all) != 2 || all[0].Away != want {
			t.Errorf("%d lines give %d episodes, the first with an outage of %v, want %v", n, len(all), all[0].Away, want)
		}
	}
}

func TestAFailedStartDoesNotEndAnOutage(t *testing.T) {
	lines := []string{"0 b node a: is dead", "1 b Running /etc/init.d/web  start", "2 b /etc/init.d/web  start done. RC=1",
		"120 b web has failed: it is stopped", "121 b Running /etc/init.d/web  start", "122 b /etc/init.d/web  start done. RC=0"}
	if got := lastEpisode(lines[:3]...).Outages(); len(got) > 0 {
		t.Errorf("the service is still down, but its outage is %v", got)
	}
	if got := lastEpisode(lines...).Outages(); len(got) != 1 || got[0].Away != 122*time.Second {
		t.Errorf("got %v, want an outage of 122 s", got)
	}
}
