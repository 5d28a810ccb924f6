package verbs

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
	"testing/synctest"

	"example.org/classicha.git/heartbeatd/admin/hosttest"
)

// releasedRecords were written by 0.2.0. The second one has bind mounts.
func releasedRecords(t *testing.T) (list []string) {
	for _, name := range []string{"testdata/hb_init.state.1", "testdata/hb_init.state.2"} {
		data, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		list = append(list, string(data))
	}
	return list
}

// TestInitRecordsKeepTheirMembers also shows that a new record has the same members. Only Links is left
// out, because ha.cf has the links; 0.2.0 wrote null there if the operator had chosen them.
func TestInitRecordsKeepTheirMembers(t *testing.T) {
	members := func(text string) string {
		var all map[string]any
		if err := json.Unmarshal([]byte(text), &all); err != nil {
			t.Fatal(err)
		}
		delete(all["Job"].(map[string]any), "Links")
		data, _ := json.MarshalIndent(all, "", "\t")
		return string(data)
	}
	for _, text := range releasedRecords(t) {
		r, err := parseInitRecord([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		r.Job.Provided = []string{"/etc/db"}
		again, _ := json.Marshal(r)
		wantState(t, members(string(again)), members(text))
	}
}

// TestAContinuedInitGoesByTheFiles covers what the record does not have: the links, and the paths that are copied.
func TestAContinuedInitGoesByTheFiles(t *testing.T) {
	recording, err := os.ReadFile("testdata/interrupted.txt")
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		w := recorded(t, string(recording), "init-configured")
		a, b := w.Nodes["serv-a"], w.Nodes["serv-b"]
		link := b.Links["eth1"]
		delete(b.Links, "eth1")
		refused(t, w, "serv-a", "init --apply -y", "serv-a sends heartbeats on eth1")
		b.Links["eth1"] = link

		const program = "/usr/local/bin/db"
		a.Units["db.service"].Program, a.Files[program] = program, "text"
		refused(t, w, "serv-a", "init --apply -y", `list it under "same"`)
		a.Files[hosttest.Dir+"/haext.cf"] += "same " + program + "\n"
		if out := hb(t, w, "serv-a", "init --apply -y"); !strings.Contains(out, "The cluster is running") || b.Files[program] == "" {
			t.Fatal(out)
		}
	})
}

// TestInitRecognizesItsFilesWithoutARecord stands for a kill between the files and the record.
func TestInitRecognizesItsFilesWithoutARecord(t *testing.T) {
	for more, same := range map[string]bool{"": true, " --timings=slow": false} {
		synctest.Test(t, func(t *testing.T) {
			w := servers(t)
			hb(t, w, "a", strings.Replace(initA, "--apply", "", 1)+initB+initDB)
			own := w.Nodes["a"].Files
			delete(own, hosttest.Dir+"/hb_init.state")
			keys, mirror := own[hosttest.Dir+"/authkeys"], own["/etc/drbd.conf"]
			hb(t, w, "a", initA+initB+initDB+more)
			if own = w.Nodes["a"].Files; (own[hosttest.Dir+"/authkeys"] == keys) != same || (own["/etc/drbd.conf"] == mirror) != same {
				t.Errorf("with %q, the secrets must be kept: %v", more, same)
			}
		})
	}
}
