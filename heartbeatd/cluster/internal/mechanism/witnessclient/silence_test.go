package witnessclient

import (
	"testing"
	"time"
)

type clock struct {
	Facts
	now time.Time
}

func (c clock) Now() time.Time      { return c.now }
func (clock) Uptime() time.Duration { return time.Hour }

// A standby that does not notice the end of a network outage takes the vote before the healthy active node can.
func TestOutageIsNoticedAlthoughFewRequestsWereSent(t *testing.T) {
	now := time.Unix(1000, 0)
	for _, c := range []struct {
		lost    int
		silence time.Duration
		outage  bool
	}{{2, 6 * time.Second, true}, {2, 2 * time.Second, false}, {1, 4 * time.Second, false}, {3, 2 * time.Second, true}} {
		client := Client{cfg: Config{Keepalive: time.Second / 2, Deadtime: 3 * time.Second}, facts: clock{now: now}}
		client.witness, client.unanswered, client.lastAnswer = "w", c.lost+1, now.Add(-c.silence)
		if client.record(Answer{}); client.backAt.Equal(now) != c.outage {
			t.Errorf("%+v: the end of an outage is recorded as %v", c, client.backAt)
		}
	}
}
