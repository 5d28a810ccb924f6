package timeline

import (
	"strconv"
	"strings"
	"testing"
	"time"
)

func lastEpisode(lines ...string) *Episode {
	all := episodes(lines...)
	return all[len(all)-1]
}

// episodes reads lines "SECOND NODE TEXT".
func episodes(lines ...string) []*Episode {
	var records []Record
	for _, line := range lines {
		f := strings.SplitN(line, " ", 3)
		second, _ := strconv.ParseInt(f[0], 10, 64)
		records = append(records, Record{At: time.Unix(second, 0), Node: f[1], Text: f[2]})
	}
	return Episodes(records)
}

func TestOutageIncludesAFailedStartOnTheStandby(t *testing.T) {
	for started, want := range map[string]time.Duration{"db": 24 * time.Second, "other": time.Second} {
		e := lastEpisode("0 a a wants to go standby [all]", "1 a Running systemctl stop db", "2 b Running systemctl start db", "20 b Running systemctl stop db",
			"23 b b wants to go standby [foreign]", "24 b Running systemctl stop "+started, "25 a Running systemctl start "+started)
		if e.Away != want {
			t.Errorf("%s: the outage is %v, want %v", started, e.Away, want)
		}
	}
}

func TestReloadBesideADeadPeerIsNoFailover(t *testing.T) {
	lines := []string{"0 a node b: is dead", "60 a Heartbeat restart triggered.", "61 a Configuration validated. Starting heartbeat",
		"62 a node b: is dead", "62 a Running systemctl start db"}
	if e := lastEpisode(lines...); e.Cause != "heartbeat was reloaded on a" || e.Lost {
		t.Errorf("the peer was dead before: %+v", e)
	}
	if e := lastEpisode(lines[1:]...); e.Event != "b dies" {
		t.Errorf("the peer was alive before: %+v", e)
	}
}

func TestShutdownExplainsOnlyOneDeath(t *testing.T) {
	for between, want := range map[string]string{
		"3 a nothing happens":                              "b stops",
		"3 a node b: is dead":                              "b dies",
		"60 a Configuration validated. Starting heartbeat": "b dies",
	} {
		if e := lastEpisode("0 a Received shutdown notice from 'b'.", between, "120 a node b: is dead"); e.Event != want {
			t.Errorf("after %q, the last event is %q, want %q", between, e.Event, want)
		}
	}
}

func TestSlowReloadIsNoStart(t *testing.T) {
	e := lastEpisode("0 a Heartbeat restart triggered.", "90 a Configuration validated. Starting heartbeat", "91 b Heartbeat restart on node a")
	if e.Cause != "heartbeat was reloaded on a" {
		t.Error(e.Cause)
	}
}
