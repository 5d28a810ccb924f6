package accounts

import (
	"context"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
)

type directory map[string]map[uint32]string

func (a directory) lookup(_ context.Context, database string, ids []uint32) (map[uint32]string, error) {
	names := maps.Clone(a[database])
	maps.DeleteFunc(names, func(id uint32, _ string) bool { return !slices.Contains(ids, id) })
	return names, nil
}

func TestCompare(t *testing.T) {
	users, groups := map[uint32]string{1000: "alice", 1001: "bob", 5000: "vmail"}, map[uint32]string{8: "mail"}
	summary, err := Summarize(t.Context(), [2][]uint32{{777, 1000, 1001, 5000}, {8}}, directory{"passwd": users, "group": groups}.lookup)
	if err != nil || !strings.HasPrefix(summary, "1000-1001.5000/8/") || !strings.HasSuffix(summary, "/777") {
		t.Fatalf("got %q, %v; an ID without a name must come last", summary, err)
	}
	for want, standby := range map[string]map[uint32]string{"": users, "erin with the ID 777": {777: "erin"}} {
		if got, err := OnlyHere(t.Context(), summary, directory{"passwd": standby}.lookup); got != want || err != nil {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
	for want, standby := range map[string]directory{
		"":                             {"passwd": users, "group": {8: "mail", 9: "news"}},
		"has no user with the ID 5000": {"passwd": {1000: "alice", 1001: "bob", 5001: "vmail"}, "group": groups},
		"has no group with the ID 8":   {"passwd": users},
		"has another user or group under one of its IDs": {"passwd": {1000: "bob", 1001: "alice", 5000: "vmail"}, "group": groups},
	} {
		if got, err := Compare(t.Context(), summary, standby.lookup); got != want || err != nil {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
}

func TestIDsOfNestedFiles(t *testing.T) {
	dir, uid := t.TempDir(), max(os.Getuid(), 1)
	if err := os.MkdirAll(dir+"/var/vmail/alice", 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Chown(dir+"/var/vmail/alice", uid, -1); err != nil {
		t.Fatal(err)
	}
	if got := IDs([]string{dir, dir + "/missing"})[0]; uid < firstDynamic && (len(got) != 1 || int(got[0]) != uid) {
		t.Errorf("got the users %v, want %d", got, uid)
	}
}

func TestGetent(t *testing.T) {
	if names, err := Getent(t.Context(), "passwd", []uint32{0, 4000000123}); err != nil || len(names) != 1 || names[0] != "root" {
		t.Errorf("got %v, %v", names, err)
	}
}

func FuzzSummary(f *testing.F) {
	f.Add("105.1000-1400/8/5f3a9c01")
	f.Add("1-4294967295")
	f.Fuzz(func(t *testing.T, summary string) {
		named, nameless := cutNameless(summary)
		if ids := parse(named); len(nameless) > 4*maxEntries || len(ids[0])+len(ids[1]) > 8*maxEntries {
			t.Errorf("%q has too many IDs", summary)
		}
	})
}
