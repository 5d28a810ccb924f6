package host

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/internal/admin/storage"
)

func TestNotesNameDataThatIsNotSynced(t *testing.T) {
	const rollback, wal = "SQLite format 3\x00\x10\x00\x01\x01", "SQLite format 3\x00\x10\x00\x02\x02"
	for _, c := range []struct{ service, header, want string }{
		{"shop", rollback, `/db/orders" is a SQLite database with a rollback journal`},
		{"nginx", rollback, "synchronous=EXTRA"},
		{"shop", wal, "only what shop has synced"},
		{"postgresql", wal, ""},
		{"postgresql", "SQLite format 4\x00\x10\x00\x01\x01", ""},
	} {
		dir := t.TempDir()
		if err := os.Mkdir(filepath.Join(dir, "db"), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, "db/orders"), append([]byte(c.header), make([]byte, 4096-len(c.header))...), 0o600); err != nil {
			t.Fatal(err)
		}
		job := &storage.Job{Nodes: []storage.Node{{Name: "a"}}, Disk: "/dev/sdb", Mount: dir, Services: []storage.Service{{Word: c.service, OnMirror: true}}}
		s := &storage.State{Job: job, Facts: make([]storage.Facts, 1)}
		var err error
		if s.Facts[0].Data.Demand, err = survey(t.Context(), job.Dirs()); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(s.Notes(), "\n"); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s with the header %q: got the notes %q, want %q", c.service, c.header, got, c.want)
		}
	}
}
