package devnode

import (
	"errors"
	"io/fs"
	"os"
	"strings"
	"testing"
)

func TestLinksFollowTheConfiguration(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(dir+"/drbd_mail", []byte("data"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct{ node, names, want string }{
		{"drbd1", "drbd_mail drbd/by-res/r0/0 ../outside", "drbd/by-res/r0/0=./../../../drbd1 drbd_mail=./drbd1 drbd_mail.aside1="},
		{"drbd1", "drbd_web drbd/by-res/r0", "drbd/by-res/r0=./../../drbd1 drbd_mail.aside1= drbd_web=./drbd1"},
		{"drbd2", "drbd_web", "drbd/by-res/r0=./../../drbd1 drbd_mail.aside1= drbd_web=./drbd2"},
		{"drbd1", "", "drbd_mail.aside1= drbd_web=./drbd2"},
	} {
		if err := SetLinks(dir+"/"+step.node, strings.Fields(step.names), t.Logf); err != nil {
			t.Fatal(err)
		}
		var got []string
		err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
			if target, _ := os.Readlink(dir + "/" + name); err == nil && !entry.IsDir() {
				got = append(got, name+"="+target)
			}
			return err
		})
		if err != nil || strings.Join(got, " ") != step.want {
			t.Errorf("%+v: got %q, %v", step, got, err)
		}
	}
}

func TestLinksOfTheOperatorStay(t *testing.T) {
	dir := t.TempDir()
	err := errors.Join(os.MkdirAll(dir+"/drbd/by-res", 0o755), os.Symlink("drbd0", dir+"/drbd_own"), os.Symlink("../../drbd0", dir+"/drbd/by-res/own"), SetLinks(dir+"/drbd0", nil, t.Logf))
	for _, name := range []string{"/drbd_own", "/drbd/by-res/own"} {
		if _, gone := os.Lstat(dir + name); err != nil || gone != nil {
			t.Error(err, gone)
		}
	}
}
