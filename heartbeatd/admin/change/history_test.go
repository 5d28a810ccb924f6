package change

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/wire/manifest"
	"example.org/classicha.git/tests/kit/testkit"
)

func sampleRecord() *record {
	return &record{Version: 1, ID: "000007-abcd", Title: "hb stop `exit 1`", Phase: pending, Further: true,
		old:   map[string]files.Set{"a": {ext: "\xff\x00'\\", drbddCF: "mlock no\n"}},
		next:  map[string]files.Set{"a": {"drbd.d/$(exit 1) '.res": "%s\n", "drbd.include/opt/r0.cfg": "#"}},
		found: map[string]files.Set{"a": {ext: "", drbddCF: ""}}}
}

func stored(records ...*record) map[string]string {
	all := map[string]string{}
	for _, r := range records {
		for name, text := range r.texts() {
			all[r.ID+"/"+name] = text
		}
	}
	return all
}

func TestAChangeIsReadAsItWasStored(t *testing.T) {
	r := sampleRecord()
	if h := parseHistory(stored(r)); len(h) != 1 || !reflect.DeepEqual(h[0], r) {
		t.Errorf("read %+v, want %+v", h.last(), r)
	}
}

func TestTheFormerInverseDoesNotPreventAnUndo(t *testing.T) {
	r := sampleRecord()
	r.Options.Inverse = formerInverse
	if h := parseHistory(stored(r)); len(h) != 1 || h[0].Options.Inverse != "" {
		t.Errorf("read %+v", h.last())
	}
}

func TestChangesWithOneNumberAreOrderedByTime(t *testing.T) {
	first, second := sampleRecord(), sampleRecord()
	first.ID, second.ID, second.Time = "000001-zzzz", "000001-aaaa", time.Unix(1e9, 0)
	if last := parseHistory(stored(first, second)).last(); last.ID != second.ID {
		t.Errorf("the last change is %s", last.ID)
	}
}

func FuzzHistory(f *testing.F) {
	f.Add("000007-abcd", sampleRecord().jsonIn(applied))
	f.Fuzz(func(t *testing.T, id, text string) {
		for _, r := range parseHistory(map[string]string{id + "/change.json": text, id + "/new/a/ha.cf": ""}) {
			if !validID.MatchString(r.ID) || !slices.Contains(phases, r.Phase) {
				t.Errorf("%q and %q would be used in a script", r.ID, r.Phase)
			}
		}
	})
}

// Old archives were written by GNU tar.
func TestArchivesAreThoseOfTar(t *testing.T) {
	testkit.NeedPrograms(t, "tar")
	dir := t.TempDir()
	paths := []string{dir + "/conf.d", dir + "/conf.d/a b", dir + "/link"}
	want := []host.Content{
		{Path: paths[0], Kind: manifest.Dir, Mode: 0o750, Data: []byte{}},
		{Path: paths[1], Kind: manifest.File, Mode: 0o640, Data: []byte("\x00\xff")},
		{Path: paths[2], Kind: manifest.Link, Mode: 0o777, Data: []byte("conf.d/a b")},
	}
	archive := filepath.Join(dir, "services.tar")
	if err := os.WriteFile(archive, []byte(pack(want, paths)), 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := exec.CommandContext(t.Context(), "sh", slices.Concat([]string{"-ec", `tar -xpPf "$0" --acls; tar -cP --acls --no-recursion -- "$@"`, archive}, paths)...).Output()
	got, unpackErr := unpack(string(out))
	for i := range got {
		got[i].User, got[i].Group, got[i].ACL = "", "", ""
	}
	if err != nil || unpackErr != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%v, %v: got %+v", err, unpackErr, got)
	}
}

func FuzzArchive(f *testing.F) {
	f.Add(pack([]host.Content{{Path: "/a", Kind: manifest.File, ACL: "user::rw-,default:other::---"}}, []string{"/a"}))
	f.Fuzz(func(t *testing.T, archive string) {
		contents, _ := unpack(archive)
		for _, c := range contents {
			if !filepath.IsAbs(c.Path) {
				t.Errorf("%q would be restored", c.Path)
			}
		}
	})
}

func TestTheHistoryOfEachReleaseIsRead(t *testing.T) {
	testkit.EachRelease(t, func(t *testing.T, version, dir string) {
		if version == "0.1.0" { // It has no verbs.
			return
		}
		changes, texts := os.DirFS(dir+"/heartbeat/changes"), map[string]string{}
		if err := fs.WalkDir(changes, ".", func(name string, entry fs.DirEntry, err error) error {
			if err == nil && !entry.IsDir() {
				var data []byte
				data, err = fs.ReadFile(changes, name)
				texts[name] = string(data)
			}
			return err
		}); err != nil {
			t.Fatal(err)
		}
		h := parseHistory(texts)
		if len(h) != 1 || h[0].Phase != applied || h[0].Options.Inverse != "" {
			t.Fatalf("read %+v", h)
		}
		if old, next := h[0].old["serv-b"][ext], h[0].next["serv-b"][ext]; next != old+"backup drbddisk::r0 every=24h /bin/true\n" {
			t.Errorf("the change leads from %q to %q", old, next)
		}
	})
}
