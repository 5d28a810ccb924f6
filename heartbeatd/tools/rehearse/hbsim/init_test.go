package hbsim

import (
	"bytes"
	"errors"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/setup"
	"example.org/classicha.git/heartbeatd/daemon"
)

// filesOfInit writes the files of hb init for the lab's machines. The setup has F for fence devices and W for a witness.
func filesOfInit(t *testing.T, kind string, services ...string) string {
	t.Helper()
	a := &setup.Answers{Services: services, Pausable: len(services) == 0, Secret: "only-for-this-test"}
	err := errors.Join(a.AddNode("serv-a=192.0.2.11"), a.AddNode("serv-b=192.0.2.12"), a.SetAddress("192.0.2.10/24/eth0"), a.SetGateway("192.0.2.1"),
		a.SetReplication("serv-a=198.51.100.11"), a.SetReplication("serv-b=198.51.100.12"), a.SetDisk("/dev/sdb:/srv"),
		a.Set("bcast eth0"), a.Set("ucast eth1 198.51.100.11"), a.Set("ucast eth1 198.51.100.12")) // This host has no eth1 to look at.
	if strings.Contains(kind, "F") {
		err = errors.Join(err, a.AddDevice("serv-a=fence_ipmilan:ip=203.0.113.11"), a.AddDevice("serv-b=fence_ipmilan:ip=203.0.113.12"))
	}
	if strings.Contains(kind, "W") {
		err = errors.Join(err, a.SetWitness("203.0.113.101"))
	}
	dir := t.TempDir()
	for _, f := range append(a.Files(), setup.File{Name: "nodeinfo", Text: "serv-a\n"}) {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, filepath.Base(f.Name)), []byte(f.Text), 0o600))
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// outcome is what the lab can observe too.
type outcome struct {
	owner  string  // It is empty if no node serves.
	outage float64 // in seconds of simulated time
	harm   string  // This lists who was paused or reset.
}

func predict(dir, events string) (o outcome, story string) {
	var out bytes.Buffer
	code := Main([]string{"-C", dir, events, "wait 100s"}, daemon.Paths{}, &out, &out)
	story = out.String()
	if m := regexp.MustCompile(`run on (\S+); the outage lasted (\S+) s`).FindStringSubmatch(story); m != nil {
		o.owner = m[1]
		o.outage, _ = strconv.ParseFloat(m[2], 64)
	}
	var harm []string
	for _, m := range regexp.MustCompile(`(serv-.)  (?:! )?(pauses|is fenced|resets itself|is reset by its watchdog)`).FindAllStringSubmatch(story, -1) {
		harm = append(harm, m[1]+" "+m[2])
	}
	if code > 1 {
		harm = append(harm, "the simulation fails")
	}
	o.harm = strings.Join(harm, ", ")
	return o, story
}

// TestPredictionsAgreeWithLab compares with cells of make availability. Real scripts and a real client add up to 3 s.
func TestPredictionsAgreeWithLab(t *testing.T) {
	const outage = "all cables cut wait 30s all cables restored"
	for _, c := range []struct {
		setup, events string
		want          outcome
	}{
		{"F", "serv-a dies", outcome{"serv-b", 4.8, ""}},
		{"F", "serv-a unplugged", outcome{}},
		{"F", "serv-b unplugged", outcome{"serv-a", 25.4, ""}},
		{"F", "all cables cut on serv-a", outcome{"serv-b", 13.7, "serv-a is fenced"}},
		{"F", "eth1 cut wait 20s serv-a dies wait 1ms eth1 restored", outcome{"serv-a", 70, ""}}, // This time is not measured: it has the assumed boot of a minute.
		{"W", "serv-a unplugged", outcome{"serv-b", 9.2, ""}},
		{"W", "all cables cut on serv-a wait 15s all cables restored", outcome{"serv-b", 9.5, "serv-a pauses, serv-a resets itself"}},
		{"W", "eth1 cut", outcome{"serv-a", 5.5, ""}},
		{"W", outage, outcome{"serv-a", 31.2, "serv-a pauses"}},
		{"W", "serv-b dies wait 1ms witness dies", outcome{"", 0, "serv-a pauses"}},
		{"FW", "serv-a dies", outcome{"serv-b", 5.5, ""}},
		{"FW", "all links cut", outcome{"serv-a", 3, "serv-b is fenced"}},
		{"FW", "serv-b dies wait 1ms witness dies", outcome{"serv-a", 66, "serv-a pauses"}}, // This has the assumed boot too.
	} {
		t.Run(c.setup+" "+c.events, func(t *testing.T) {
			got, story := predict(filesOfInit(t, c.setup), c.events)
			if got.owner != c.want.owner || got.harm != c.want.harm || math.Abs(got.outage-c.want.outage) > 3 {
				t.Errorf("got %+v, want %+v:\n%s", got, c.want, story)
			}
		})
	}
}

func TestOutageResetsNoNodeIfBothRunGroups(t *testing.T) {
	dir := filesOfInit(t, "W")
	const groups = "serv-a drbddisk::r0 192.0.2.10/24/eth0\nserv-b drbddisk::r1 192.0.2.20/24/eth0\n"
	if err := os.WriteFile(filepath.Join(dir, "haresources"), []byte(groups), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, seconds := range []int{4, 6, 13} {
		got, story := predict(dir, "all cables cut wait "+strconv.Itoa(seconds)+"s all cables restored")
		if strings.Contains(got.harm, "reset") || strings.Contains(got.harm, "fails") {
			t.Errorf("after %d s, %s:\n%s", seconds, got.harm, story)
		}
	}
}

func TestGroupThatCannotBePausedNeedsStopTime(t *testing.T) {
	got, story := predict(filesOfInit(t, "W", "not-a-systemd-service"), "all cables cut on serv-a")
	if got.owner != "serv-b" || got.outage < 23 || got.harm != "serv-a resets itself" {
		t.Errorf("got %+v, want a reset of serv-a and a failover after the whole stop time:\n%s", got, story)
	}
}
