package timeline

import (
	"strings"
	"testing"
	"time"
)

// story reads lines "SECONDS NODE TEXT" of a record. The group of a resource is its first letter.
func story(t *testing.T, lines ...string) string {
	t.Helper()
	var records []Record
	for _, line := range lines {
		f := strings.SplitN(line, " ", 3)
		since, err := time.ParseDuration(f[0] + "s")
		if err != nil {
			t.Fatal(err)
		}
		records = append(records, Record{At: now.Add(since), Node: f[1], Text: f[2], Fine: true})
	}
	all := WithOperators(records, Episodes(records))
	for _, e := range all {
		for i, s := range e.Steps {
			e.Steps[i].Group = s.Resource[:1]
		}
	}
	var out strings.Builder
	if err := Print(&out, all); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestCommandsMaintenanceAndBackups(t *testing.T) {
	got := story(t, "0 b "+CommandBegins("alice", "hb restart w"), "1 a ResourceManager givegroup web was run by hand", "1 a Running systemctl stop web",
		"2 a systemctl stop web done. RC=0", "2.5 a ResourceManager takegroup web was run by hand", "3 a Running systemctl start web", "4 a systemctl start web done. RC=0",
		"5 b "+CommandEnded, "60 a the backup of group w has succeeded", "70 a the backup of group d has succeeded", "80 a the backup of group d has failed: no space",
		"100 a "+CommandBegins("bob", "hb apply"), "101 a Heartbeat restart triggered.", "109 a "+CommandChanged+"/etc/ha.d/ha.cf", "110 a "+CommandFailed,
		"200 a a is in maintenance (disks): heartbeat does not start", "200 b a is in maintenance (disks): it neither releases nor takes over groups",
		"300 a maintenance mode on a has ended: starting", "300 b maintenance mode on a has ended", "400 a Heartbeat restart triggered.")
	const want = `  1  Dec 24 00:00:00  alice ran "hb restart w" on b
     00:00:01  a  stops web (1.0 s) [w]
     00:00:03  a  starts web (1.0 s) [w]
     outage 3.0 s [w]
  -  Dec 24 00:01:00  2 backups have succeeded until Dec 24 00:01:10 [d, w]
  -  Dec 24 00:01:20  the backup of group d has failed on a
     !  no space
  3  Dec 24 00:01:40  bob ran "hb apply" on a
     changed /etc/ha.d/ha.cf
     the command has failed
  -  Dec 24 00:03:20  a is in maintenance (disks)
  -  Dec 24 00:05:00  maintenance mode on a has ended
  4  Dec 24 00:06:40  heartbeat was reloaded on a
`
	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestEachGroupHasItsOwnOutage(t *testing.T) {
	got := story(t, "3 b node a: is dead", "3 b a was last heard 3s ago", "4 b Running systemctl start db", "4 b Running systemctl start web",
		"5 b systemctl start web done. RC=0", "5 b Running systemctl start www", "6 b systemctl start www done. RC=0", "20 b systemctl start db done. RC=0")
	const want = `b  starts db (16.0 s) [d]
     00:00:04  b  starts web (1.0 s), www (1.0 s) [w]
     outage 20.0 s [d]
     outage 6.0 s [w]
`
	if !strings.HasSuffix(got, want) {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestOneRecordHasWhatEndsOnThePeer(t *testing.T) {
	own := []string{"0 a a wants to go standby [w]", "1 a Running systemctl stop web", "3.1 a " + BackOnPeer("w", "b", 2*time.Second), "61 a " + BackupOnPeer("w", "b")}
	both := []string{own[0], own[1], "2 b Running systemctl start web", "3 b systemctl start web done. RC=0", own[2], "60 b the backup of group w has succeeded", own[3]}
	for _, lines := range [][]string{own, both} {
		if got := story(t, lines...); strings.Count(got, "outage 2.0 s [w]") != 1 || strings.Count(got, "outage") != 1 || !strings.HasSuffix(got, "  the backup of group w has succeeded on b\n") {
			t.Errorf("got\n%s", got)
		}
	}
}
