package drbdmeta

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/mdio"
)

// TestResized: what becomes of metadata when its device has another size than the last time.
func TestResized(t *testing.T) {
	const gi = "00000000000000A0:0000000000000000:0000000000000000:0000000000000000:1:1:0:0:0:0:0"
	for _, x := range []struct {
		name, index string
		sizes       []int64 // MiB, first to last
		lost        bool    // the record
		says        string
	}{
		{name: "grown", index: "internal", sizes: []int64{8, 16}, says: "Moving the internal meta data"},
		{name: "grown twice", index: "internal", sizes: []int64{8, 9, 300}},
		{name: "grown, and the record is lost", index: "internal", sizes: []int64{8, 32}, lost: true, says: "Using the metadata for 8388608 bytes because of --force."},
		{name: "a metadata device that has grown", index: "flex-external", sizes: []int64{8, 16}},
	} {
		e, path := env(t), newDisk(t, x.sizes[0]<<20)
		run := func(args ...string) (string, string) {
			t.Helper()
			out, errs, code := call(e, append([]string{"--force", "5", "v08", path, x.index}, args...)...)
			if code != 0 {
				t.Errorf("%s: %v: exit code %d\n%s", x.name, args, code, errs)
			}
			return out, errs
		}
		run("create-md")
		run("set-gi", gi)
		said := ""
		for _, size := range x.sizes[1:] {
			if x.lost {
				if err := os.Remove(filepath.Join(e.StateDir, "drbd-minor-5.lkbd")); err != nil {
					t.Fatal(err)
				}
			}
			if err := os.Truncate(path, size<<20); err != nil {
				t.Fatal(err)
			}
			_, said = run("apply-al")
		}
		if got, _ := run("get-gi"); got != gi+"\n" || !strings.Contains(said, x.says) {
			t.Errorf("%s: %s; apply-al said %q", x.name, got, said)
		}
	}
}

// TestForgottenMove: a resize was recorded nowhere, and left the old super block, which says so. The
// device has grown once more: the newest metadata is where nothing leads to.
func TestForgottenMove(t *testing.T) {
	e, path := env(t), newDisk(t, 8<<20)
	run := func(args ...string) string {
		t.Helper()
		out, errs, code := call(e, append([]string{"--force", "5", "v08", path, "internal"}, args...)...)
		if code != 0 {
			t.Fatalf("%v: exit code %d\n%s", args, code, errs)
		}
		return out
	}
	record := filepath.Join(e.StateDir, "drbd-minor-5.lkbd")
	run("create-md")
	run("write-dev-uuid", "7")
	run("set-gi", "A0::::1:1:0:0:1")
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	old, _, err := mdio.Open(f, metadata.Internal, 8<<20)
	if err != nil {
		t.Fatal(err)
	}
	old.Super.Flags |= metadata.ALDisabled
	if err := old.WriteSuper(old.Super); err != nil {
		t.Fatal(err)
	}
	was, err := os.ReadFile(record)
	if err != nil {
		t.Fatal(err)
	}
	if err := f.Truncate(16 << 20); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(record); err != nil {
		t.Fatal(err)
	}
	run("create-md")
	run("write-dev-uuid", "7")
	run("set-gi", "B0:0:A0::1:1")
	if err := os.WriteFile(record, was, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := f.Truncate(32 << 20); err != nil {
		t.Fatal(err)
	}
	run("apply-al")
	if got := run("get-gi"); !strings.HasPrefix(got, "00000000000000B0:") {
		t.Errorf("found %s", got)
	}
}
