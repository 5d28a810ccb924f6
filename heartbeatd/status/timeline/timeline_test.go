package timeline

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

var update = flag.Bool("update", false, "write the stories into testdata, to be read as a diff")

var now = time.Date(2026, 12, 24, 0, 0, 0, 0, time.UTC)

// logs reads the log files of both nodes; the clock of node2 is ahead by so much.
func logs(t *testing.T, dir string, ahead time.Duration) (all []Record) {
	t.Helper()
	for _, node := range []string{"node1", "node2"} {
		data, err := os.ReadFile(filepath.Join(dir, node+".log"))
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(data)) {
			r, ok := Parse(line, now, time.UTC)
			if !ok {
				t.Errorf("%s: not understood: %s", node, line)
			}
			if r.Node == "" { // scripts do not say it
				r.Node = node
			}
			if node == "node2" {
				r.At = r.At.Add(ahead)
			}
			all = append(all, r)
		}
	}
	return all
}

// TestStories: the logs of two nodes, as Heartbeat 3.0.6 and heartbeatd wrote them, are a story; also if one clock is wrong.
func TestStories(t *testing.T) {
	dirs, err := filepath.Glob("testdata/*/node1.log")
	if err != nil || len(dirs) < 3 {
		t.Fatalf("%q %v", dirs, err)
	}
	for _, d := range dirs {
		dir := filepath.Dir(d)
		for _, ahead := range []time.Duration{0, 37 * time.Minute, -90 * time.Second} {
			records := logs(t, dir, ahead)
			if got := Align(records, "node1")["node2"]; (got - ahead).Abs() > time.Second {
				t.Errorf("%s: the clock of node2 is %s ahead, found %s", dir, ahead, got)
			}
			var out strings.Builder
			if err := Print(&out, Episodes(records)); err != nil {
				t.Fatal(err)
			}
			file := filepath.Join(dir, "story.txt")
			if *update && ahead == 0 {
				if err := os.WriteFile(file, []byte(out.String()), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			want, err := os.ReadFile(file)
			if err != nil || ahead == 0 && string(want) != out.String() {
				t.Errorf("%s: %v got\n%s\nwant\n%s", dir, err, out.String(), want)
			}
			if got, want := strings.Count(out.String(), "\n"), strings.Count(string(want), "\n"); got != want {
				t.Errorf("%s, with a clock %s ahead: %d lines, want %d\n%s", dir, ahead, got, want, out.String())
			}
		}
	}
}

// TestOneLog: what a single node can tell, although it has each line in two files.
func TestOneLog(t *testing.T) {
	var file []Record
	for line := range strings.Lines(`Dec 18 14:00:00 a heartbeat: [1]: info: Received shutdown notice from 'b'.
Dec 18 14:00:10 a heartbeat: [1]: WARN: node b: is dead
Dec 18 14:10:00 a heartbeat: [1]: info: Heartbeat restart on node b
Dec 18 14:10:01 a heartbeat: [1]: info: a wants to go standby [foreign]
Dec 18 14:10:01 a ResourceManager[2]: info: Running /etc/init.d/web  stop
Dec 18 14:10:01 a ResourceManager[2]: info: Running /etc/init.d/web  stop
Dec 18 14:20:00 a kernel: drbd r0: peer( Primary -> Unknown ) conn( Connected -> NetworkFailure )
Dec 18 14:20:08 a heartbeat: [1]: WARN: node b: is dead
Dec 18 14:20:09 a ResourceManager[3]: info: Running /etc/init.d/web  start
`) {
		r, _ := Parse(line, now, time.UTC)
		file = append(file, r)
	}
	const want = `  1  Dec 18 14:00:00  heartbeat was stopped on b
  2  Dec 18 14:10:00  heartbeat is started on b
     14:10:01  a  stops web, web
  3  Dec 18 14:20:08  b sent no heartbeats: a declared it dead
     !  a: drbd r0: peer( Primary -> Unknown ) conn( Connected -> NetworkFailure )
     14:20:09  a  starts web
     outage about 1.0 s from its detection
`
	var got strings.Builder
	if err := Print(&got, Episodes(Merge(slices.Clone(file), file))); err != nil || got.String() != want {
		t.Errorf("%v got\n%swant\n%s", err, &got, want)
	}
}

// TestParse: one line in every form that it is found in.
func TestParse(t *testing.T) {
	at := time.Date(2026, 12, 18, 14, 55, 2, 0, time.UTC)
	for _, line := range []string{
		"Dec 18 14:55:02 serv-a heartbeat: [48]: WARN: node serv-b: is dead",
		"<132>Dec 18 14:55:02 SERV-A heartbeat: [48]: WARN: node serv-b: is dead\r\n",
		"Dec 18 14:55:02 serv-a heartbeat[48]: [48]: WARN: node serv-b: is dead",
		"2026-12-18T15:55:02.000000+01:00 serv-a heartbeat: [48]: WARN: node serv-b: is dead",
		"2026-12-18T14:55:02+0000 serv-a heartbeat[48]: WARN: node serv-b: is dead",
		"heartbeat[48]: 2026/12/18_14:55:02 WARN: node serv-b: is dead",
		"2026/12/18_14:55:02  heartbeat(default)[48]:    WARN: node serv-b: is dead",
		"heartbeat(default)[48]:\t2026/12/18_14:55:02 WARN: node serv-b: is dead",
		`{"time":"2026-12-18T14:55:02Z","level":"WARN","host":"serv-a","entity":"heartbeat","pid":48,"text":"node serv-b: is dead"}`,
	} {
		r, ok := Parse(line, now, time.UTC)
		if !ok || !r.At.Equal(at) || r.Program != "heartbeat" || r.Text != "node serv-b: is dead" || r.Node != "" && r.Node != "serv-a" {
			t.Errorf("%q: %v %+v", line, ok, r)
		}
	}
	if r, ok := Parse("Dec 30 14:55:02 serv-a x: y", now, time.UTC); !ok || r.At.Year() != 2025 {
		t.Errorf("a day that is to come is one of last year: %+v", r)
	}
	if r, ok := Parse("Feb 29 14:55:02 serv-a x: y", now, time.UTC); !ok || r.At.Year() != 2024 || r.At.Day() != 29 {
		t.Errorf("a leap day: %+v", r)
	}
}

// FuzzEpisodes: any text is a story, or none.
func FuzzEpisodes(f *testing.F) {
	for _, dir := range []string{"heartbeat-3.0.6", "monitor"} {
		data, err := os.ReadFile(filepath.Join("testdata", dir, "node1.log"))
		if err != nil {
			f.Fatal(err)
		}
		f.Add(string(data))
	}
	f.Add(`{"time":"2026-12-18T14:55:02Z","host":"node1","text":"node b: is dead","number":17,"why":true,"before":{"groups":[{"key":"web"}]}}`)
	f.Add("{}\nFeb 30 99:99:99 a b: c\nRunning /x/resource.d/ start")
	f.Fuzz(func(t *testing.T, text string) {
		all := ParseFile(strings.Split(text, "\n"), now, time.UTC)
		if n := len(all); len(Merge(slices.Clone(all), all)) != n {
			t.Error("a file that is read twice has more lines")
		}
		Align(all, "node1")
		if err := Print(new(strings.Builder), Episodes(all)); err != nil {
			t.Error(err)
		}
	})
}

func ExampleSeconds() {
	fmt.Println(Seconds(900*time.Millisecond), Seconds(75*time.Second), Seconds(26*time.Hour))
	// Output: 0.9 s 75.0 s 26h0m0s
}
