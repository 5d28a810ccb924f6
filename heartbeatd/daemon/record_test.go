package daemon

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/tests/kit/testkit"
)

const death = "node b: is dead"

// life is one run of the daemon. It returns the file, without the times.
func life(path string, warn func(string, ...any), v *cluster.View, texts ...string) string {
	k := openRecord(path, "a", warn)
	if v != nil {
		k.See(v)
	}
	for _, text := range texts {
		k.Said(text)
	}
	k.Close()
	<-k.done
	data, _ := os.ReadFile(path)
	return regexp.MustCompile(`"time":"[^"]+",`).ReplaceAllString(string(data), "")
}

// Linux itself keeps a page dirty for 30 s, and a second failure often follows sooner.
func TestEachEventReachesTheDisk(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "r"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	var pages unix.Cachestat_t
	measure := func() error { return unix.Cachestat(uint(f.Fd()), &unix.CachestatRange{}, &pages, 0) }
	if err := measure(); err != nil {
		t.Skip("cachestat needs Linux 6.5: ", err)
	}
	k := openRecord(f.Name(), "a", t.Errorf)
	defer k.Close()
	for i := range 2 {
		k.Said(death)
		if err := testkit.Wait(20*time.Second, "the line is written back", func() bool {
			data, _ := os.ReadFile(f.Name())
			return strings.Count(string(data), death) > i && measure() == nil && pages.Dirty == 0
		}); err != nil {
			t.Fatal(err)
		}
	}
}

// TestFormat: later versions have to read these lines.
func TestFormat(t *testing.T) {
	v := &cluster.View{Node: "a", Groups: []cluster.GroupView{{Home: "a", Key: "web", Owner: "b"}},
		Quorum: &cluster.QuorumView{Witness: &cluster.WitnessView{Status: "dead"}},
		Nodes: []cluster.NodeView{
			{Name: "a", Type: "normal", Status: "active", Maintenance: &model.Maintenance{}},
			{Name: "b", Type: "normal", Status: "active", Links: []cluster.LinkView{{Name: "eth0", Status: "up"}, {Name: "eth1", Status: "dead"}}},
			{Name: "c", Type: "normal", Status: "dead"}, {Name: "d", Type: "normal", Status: "dead", Left: true}, {Name: "router", Type: "ping", Status: "dead"},
		}}
	got := life(filepath.Join(t.TempDir(), "r"), t.Errorf, v, "idle talk", death, "a reason", "Running /etc/init.d/web  start", "idle talk", "/etc/init.d/web  start done. RC=0")
	const want = `{"host":"a","entity":"heartbeat","text":"node b: is dead","number":1,"before":{"groups":[{"home":"a","key":"web","owner":"b"}],"dead":["c"],"stopped":["d"],"maintenance":["a"],"cut":["eth1"],"no_witness":true}}
{"host":"a","entity":"heartbeat","text":"a reason","why":true}
{"host":"a","entity":"heartbeat","text":"Running /etc/init.d/web  start"}
{"host":"a","entity":"heartbeat","text":"/etc/init.d/web  start done. RC=0"}
`
	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

// TestNumbersGoOn: after a power cut in the middle of a line, and when the file is full.
func TestNumbersGoOn(t *testing.T) {
	const past, next = `{"number":16}` + "\n", `{"host":"a","entity":"heartbeat","text":"node b: is dead","number":17}` + "\n"
	for name, c := range map[string]struct{ file, has, want string }{
		"torn":    {"r", past + `{"number":9`, past + `{"number":9` + "\n" + next},
		"full":    {"r", past + strings.Repeat(" ", maxSize) + "\n", next},
		"rotated": {"r.1", past, next},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, c.file), []byte(c.has), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := life(filepath.Join(dir, "r"), t.Errorf, nil, death); got != c.want {
			t.Errorf("%s: got %.300q, want %q", name, got, c.want)
		}
		if st, err := os.Stat(filepath.Join(dir, c.file)); os.Geteuid() == 0 && (err != nil || st.Mode().Perm() != 0o640) {
			t.Errorf("%s: haclient cannot read a record of 0.6.0: %v", name, err)
		}
	}
}

func TestFloodIsNotKept(t *testing.T) {
	got := life(filepath.Join(t.TempDir(), "r"), t.Errorf, &cluster.View{}, strings.Split(death+strings.Repeat("|late", 100), "|")...)
	if n := strings.Count(got, "late"); n != maxReasons {
		t.Errorf("%d lines are kept after a cause, want %d", n, maxReasons)
	}
}

func TestFailureIsSaidOnce(t *testing.T) {
	said := 0
	life(filepath.Join(t.TempDir(), "missing", "r"), func(string, ...any) { said++ }, nil, death, death)
	if said != 1 {
		t.Errorf("%d warnings, want 1", said)
	}
}

func TestLastOwnerIsKept(t *testing.T) {
	on := func(owner string) *cluster.View {
		return &cluster.View{Groups: []cluster.GroupView{{Key: "web", Owner: owner}}}
	}
	s := sceneOf(on(""), sceneOf(on(""), sceneOf(on("b"), nil)))
	if got := s.Facts()[0]; got != "web had last run on b and was stopped" {
		t.Errorf("after its stop: %s", got)
	}
	if got := sceneOf(on("a"), s).Facts()[0]; got != "web was on a" {
		t.Errorf("after the take-over: %s", got)
	}
}
