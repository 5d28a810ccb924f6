package verbs

import (
	"fmt"
	"strings"
	"testing"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/hosttest"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/configtest"
)

func filesWithOneGroup() files.Set {
	return files.Set{
		"ha.cf":       "node a b\nbcast eth0\ndeadtime 20\nstonith_host a fence_x ip=bmc\nrespawn hacluster /usr/libexec/heartbeat/dopd\n",
		"haresources": "# the database\na drbddisk::data \\\n  Filesystem::/dev/drbd0::/var/lib/postgresql::ext4 192.0.2.10/24 postgresql\n",
		"haext.cf":    "monitor all # always\nmonitor postgresql\nsame /etc/postgresql\n",
		"drbd.conf":   "resource data { device /dev/drbd0; disk /dev/sdb; meta-disk internal;\non a { address 198.51.100.11:7789; } on b { address 198.51.100.12:7789; } }\n",
	}
}

func parseGroupFiles(t *testing.T, f files.Set) (*config.Config, *drbd.Config) {
	t.Helper()
	set := configtest.Files(f["ha.cf"], configtest.Auth, f["haresources"])
	set.Ext = configtest.Present("haext.cf", f["haext.cf"], 0o600)
	conf, found := config.Load(set, config.Env{Hostname: "a"})
	mirrors, err := f.DRBD(files.Env{Dir: "/etc/ha.d"}, "a")
	if found.Refused() || err != nil {
		t.Fatal(configtest.Sentences(found), err)
	}
	return conf, mirrors
}

func TestRemoveTakesBackTheEditsOfAdd(t *testing.T) {
	files := filesWithOneGroup()
	conf, mirrors := parseGroupFiles(t, files)
	request := groupRequest{Nodes: []string{"b", "a"}, Services: []string{"mariadb"}, Disk: "/dev/sdc", VIP: "192.0.2.20/24"}
	a, err := request.answers(mirrors, &addition{})
	if err != nil {
		t.Fatal(err)
	}
	added, _, err := withAddition(files, plainEnv, a.Addition(conf))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"\nb drbddisk::r2 Filesystem::/dev/drbd2::/var/lib/mysql::ext4 192.0.2.20/24 mariadb\n", "\ngroup mariadb drbddisk::r2", "\nsame /etc/mysql",
		"on b { address 198.51.100.12:7790; }", "fencing resource-and-stonith;", "outdater -t 35", " tls yes;",
	} {
		if all := added["haresources"] + added["haext.cf"] + added["drbd.conf"]; !strings.Contains(all, want) {
			t.Errorf("%q is missing from:\n%s", want, all)
		}
	}

	first := &addition{Job: a.Job(), VIP: a.Address, Secret: a.Secret}
	again, err := groupRequest{Nodes: request.Nodes, Services: request.Services}.answers(mirrors, first)
	if err != nil || again.Secret != a.Secret || again.Address != a.Address || again.Disk != a.Disk {
		t.Errorf("a repeated command gives %+v, %v", again, err)
	}
	if _, err := (groupRequest{Nodes: request.Nodes, Services: request.Services, Disk: "/dev/sdd"}).answers(mirrors, first); err == nil {
		t.Error("the progress on one disk counts for another")
	}

	added["haext.cf"] += "stopped mariadb\nmonitor b/Filesystem\ndrill mariadb every=1d\nbackup mariadb every=1d /bin/true\nannounce 192.0.2.20 /bin/true\n"
	conf, mirrors = parseGroupFiles(t, added)
	if g, err := request.existing(conf, mirrors); g == nil || err != nil {
		t.Errorf("the added group is not recognized: %v", err)
	}
	removed, err := withoutGroup(added, plainEnv, conf, 1, []string{"r2"})
	for name, want := range files {
		if strings.TrimSpace(removed[name]) != strings.TrimSpace(want) {
			t.Errorf("%s: %v\n%s", name, err, removed[name])
		}
	}
}

func TestAddLeavesOtherGroupsAlone(t *testing.T) {
	conf, mirrors := parseGroupFiles(t, filesWithOneGroup())
	for _, r := range []groupRequest{
		{Services: []string{"postgresql.service"}, Disk: "/dev/sdc"},
		{Services: []string{"postgresql@15-other"}},
		{Services: []string{"nginx", "postgresql"}},
		{Services: []string{"nginx"}, VIP: "192.0.2.10/25"},
		{Services: []string{"nginx"}, Disk: "/dev/sdb:/srv"},
		{Services: []string{"nginx"}, Disk: "/dev/sdc:/var/lib/postgresql"},
		{Services: []string{"nginx"}, Disk: "/dev/sdc:/srv,/var/lib/postgresql/www"},
		{Services: []string{"192.0.2.30"}},
	} {
		r.Nodes = []string{"a", "b"}
		_, conflict := r.existing(conf, mirrors)
		if a, err := r.answers(mirrors, &addition{}); conflict == nil && err == nil && overlap(conf, a) == nil {
			t.Errorf("%+v is accepted", r)
		}
	}
}

func TestAnEmptyDatabaseDoesNotHideTheRealOne(t *testing.T) {
	running := []storage.ServiceFacts{{Running: []string{"mariadb.service"}}}
	stock := storage.Facts{Services: running, Data: storage.Data{Files: 200, Bytes: 18 << 20}}
	for doubted, peers := range map[bool][]storage.Facts{
		false: {stock, {Data: storage.Data{Files: 203}}},
		true:  {{Services: running, Data: storage.Data{Files: 203}}, {Services: running, Data: storage.Data{Bytes: 20 << 20}}},
	} {
		for _, peer := range peers {
			if err := doubtSource(&storage.State{Job: &storage.Job{Nodes: make([]storage.Node, 2)}, Facts: []storage.Facts{stock, peer}}); (err != nil) != doubted {
				t.Errorf("%+v: %v", peer.Data, err)
			}
		}
	}
}

func TestNameAndFileSystemSurviveARepetition(t *testing.T) {
	conf, mirrors := parseGroupFiles(t, filesWithOneGroup())
	request := groupRequest{Nodes: []string{"a", "b"}, Services: []string{"mariadb"}, Disk: "/dev/sdc", Name: "wiki", FSType: "xfs", Sync: true}
	first, err := request.answers(mirrors, &addition{})
	if err != nil {
		t.Fatal(err)
	}
	again, err := groupRequest{Nodes: request.Nodes, Services: request.Services}.answers(mirrors, &addition{Job: first.Job(), Name: first.Name})
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(again.Addition(conf)); !strings.Contains(got, "/var/lib/mysql::xfs::sync ") || !strings.Contains(got, "group wiki drbddisk::r2") {
		t.Error(got)
	}
}

func TestAddRemovesOnlyWhatItsPlanNames(t *testing.T) {
	const named, late = "/etc/nginx/own.key", "/etc/nginx/late.key"
	inBubble(t, withSpareDisk, func(t *testing.T, w *hosttest.World) {
		for _, n := range w.Nodes {
			n.Units["nginx.service"], n.Files[nginxConf] = &hosttest.Unit{}, "good\n"
		}
		b := w.Nodes["b"]
		b.Files[named] = "key"
		if out, _ := hbWith(w, "a", hosttest.Fault{}, "add nginx --vip=192.0.2.30/24 -n"); !strings.Contains(out, named+" exists only on b, and will be removed") {
			t.Errorf("the plan does not name the file:\n%s", out)
		}
		err := hbTo(atPlan(func() { b.Files[late] = "key" }), w, "a", hosttest.Fault{}, "add nginx --vip=192.0.2.30/24 -y")
		if err != nil || b.Files[named] != "" || b.Files[late] == "" {
			t.Errorf("b has %q of the named file, and %q of the one that it got after the plan: %v", b.Files[named], b.Files[late], err)
		}
	})
}

func TestAResumedAdditionRemovesOnlyWhatItsPlanNamed(t *testing.T) {
	const named, late = "/etc/nginx/own.key", "/etc/nginx/late.key"
	world := func(t *testing.T) *hosttest.World {
		w := withSpareDisk(t)
		for name, n := range w.Nodes {
			n.Units["nginx.service"], n.Files[nginxConf] = &hosttest.Unit{DataDir: "/srv/www", Enabled: name == "a", Running: name == "a"}, "good\n"
		}
		w.Nodes["a"].Dirs["/srv/www"], w.Nodes["b"].Files[named] = &hosttest.Data{}, "key"
		w.Settle()
		return w
	}
	inBubble(t, world, func(t *testing.T, w *hosttest.World) {
		killAt(t, world, w, "a", "add nginx --disk=/dev/sdd --vip=192.0.2.30/24 -y", "a.Retire")
		b := w.Nodes["b"]
		b.Files[late] = "key"
		out := hb(t, w, "a", w.Nodes["a"].Files[hosttest.ResumeFile])
		if b.Files[named] != "" || b.Files[late] == "" {
			t.Errorf("b has %q of the named file, and %q of the one that it got after the plan:\n%s", b.Files[named], b.Files[late], out)
		}
	})
}

// atPlan is an output that runs when a verb shows its plan.
type atPlan func()

func (f atPlan) Write(p []byte) (int, error) {
	if strings.Contains(string(p), "Plan:") {
		f()
	}
	return len(p), nil
}
