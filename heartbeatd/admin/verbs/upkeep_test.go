package verbs

import (
	"compress/gzip"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"example.org/classicha.git/heartbeatd/admin/hosttest"
)

func withBackup(t *testing.T) *hosttest.World {
	w := hosttest.Pair(t)
	for _, n := range w.Nodes {
		n.Files[hosttest.Dir+"/haext.cf"] += "backup db every=1h /bin/true\n"
		if err := n.Load(); err != nil {
			t.Fatal(err)
		}
	}
	return w
}

func TestBackup(t *testing.T) {
	scenario{world: withBackup, node: "a", line: "backup db", check: func(t *testing.T, w *hosttest.World) {
		if w.Nodes["a"].Backups != 0 || w.Nodes["b"].Backups == 0 {
			t.Fatal("the backup has not run on the standby")
		}
	}}.explore(t)
	synctest.Test(t, func(t *testing.T) {
		w := withBackup(t)
		if out, _ := hbWith(w, "a", hosttest.Fault{}, "backup db -n"); !strings.Contains(out, "Run the backup of group db on b.") || w.Nodes["b"].Backups != 0 {
			t.Errorf("-n has run the backup, or has shown no plan: %s", out)
		}
	})
}

// A node that fails is named in the report, so the reports of a scenario differ.
func TestReport(t *testing.T) {
	scenario{world: pair, node: "a", line: "report",
		check: func(t *testing.T, w *hosttest.World) {
			names := slices.Sorted(maps.Keys(w.Nodes["a"].Files))
			z, err := gzip.NewReader(strings.NewReader(w.Nodes["a"].Files[names[len(names)-1]]))
			if err != nil {
				t.Fatal(err)
			}
			text, _ := io.ReadAll(z)
			if !strings.Contains(string(text), "/journal.txt") || strings.Contains(string(text), "0123456789abcdef") {
				t.Fatalf("the report lacks the logs or has the key: %s", text)
			}
		},
		state: func(*hosttest.World) string { return "" },
	}.explore(t)
}

func TestStatus(t *testing.T) {
	scenario{world: pair, node: "a", line: "status", check: runs("db", "a")}.explore(t)
	synctest.Test(t, func(t *testing.T) {
		w := pair(t)
		w.Nodes["a"].StopDaemon()
		if out, err := hbWith(w, "a", hosttest.Fault{}, "status"); err == nil || !strings.Contains(out, "Reported by b") {
			t.Errorf("%v: %s", err, out)
		}
	})
}

func TestRepetitionHasNoSecret(t *testing.T) {
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"rolling", "-y", "--reboot", "mysql -pZq1 -e 'x'; TOKEN=Zq2 curl https://u:Zq3@h/"}, `hb rolling --reboot 'mysql -pREDACTED -e '"'"'x'"'"';`},
		{[]string{"node", "add", "b", "--fence", "b=fence_ipmilan:ip=192.0.2.5,password=Zq4", "--without=c"}, "hb node add --fence=b=fence_ipmilan:ip=192.0.2.5,password=REDACTED --without=c b"},
		{[]string{"add", "web", "--disk=/dev/sdc:/srv/a b", "--vip", "192.0.2.20/24"}, "hb add --disk='/dev/sdc:/srv/a b' --vip=192.0.2.20/24 web"},
	} {
		v, args, _ := lookup(c.args)
		if _, o, err := (Program{}).parse(v, args); err != nil || !strings.HasPrefix(o.Command, c.want) || strings.Contains(o.Command, "Zq") {
			t.Errorf("%q, %v; want %q", o.Command, err, c.want)
		}
	}
}
