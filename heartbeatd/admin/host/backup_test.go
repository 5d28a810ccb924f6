package host

import (
	"errors"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"example.org/classicha.git/tests/kit/testkit"
)

func TestChangeOwnersChangesEachFileOnce(t *testing.T) {
	testkit.NeedRoot(t)
	root, here := t.TempDir(), Open(t.TempDir(), false).Local()
	if users, _, err := here.OwnersIn(t.Context(), root); err != nil || users != nil {
		t.Errorf("an empty directory has the owners %v, %v", users, err)
	}
	for name, id := range map[string]int{"/a": 101, "/b": 102, "/other": 103} {
		file := root + name
		if err := errors.Join(os.WriteFile(file, nil, 0o600), os.Chown(file, id, 0), os.Chmod(file, 0o755|os.ModeSetuid), os.Link(file, file+"2")); err != nil {
			t.Fatal(err)
		}
	}
	if users, groups, err := here.OwnersIn(t.Context(), root); err != nil || !slices.Equal(users, []int{0, 101, 102, 103}) || !slices.Equal(groups, []int{0}) {
		t.Errorf("got %v, %v and %v", users, groups, err)
	}
	if err := here.ChangeOwners(t.Context(), root, Owners{Users: map[int]int{101: 102, 102: 101}}); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]uint32{"/a": 102, "/b": 101, "/other": 103} {
		if info, _ := os.Stat(root + name); info.Sys().(*syscall.Stat_t).Uid != want || info.Mode()&os.ModeSetuid == 0 {
			t.Errorf("%s has %v and the owner %d, want %d", name, info.Mode(), info.Sys().(*syscall.Stat_t).Uid, want)
		}
	}
}

func FuzzParseAccounts(f *testing.F) {
	f.Add("root:x:0:0::/root:/bin/sh\n+:::\nbig:x:99999999999:1:\nminus:x:-1:1:\n")
	f.Fuzz(func(t *testing.T, text string) {
		for name, id := range ParseAccounts(text) {
			if id < 0 || !strings.Contains(text, name+":") {
				t.Errorf("%q has the ID %d", name, id)
			}
		}
	})
}
