package infile

import (
	"errors"
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/tests/kit/testkit"
)

func TestOnlyASmallRegularFileOfAServiceIsRead(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := errors.Join(os.WriteFile("plain", []byte("17\n"), 0o600), os.WriteFile("large", make([]byte, untrustedLimit+1), 0o600),
		os.Symlink("plain", "link"), unix.Mkfifo("fifo", 0o600)); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"plain": "17\n", "large": "", "link": "", "fifo": "", ".": ""} {
		if got, err := ReadUntrusted(name); string(got) != want || (err == nil) != (want != "") {
			t.Errorf("%s: got %.9q and %v", name, got, err)
		}
	}
}

func TestAUsersLinkGivesRootNoMoreThanThatUserHas(t *testing.T) {
	testkit.NeedRoot(t)
	const user = 65534
	t.Chdir(t.TempDir())
	link := func(target, name string, owner int) error {
		return errors.Join(os.Symlink(target, name), os.Lchown(name, owner, 0))
	}
	if err := errors.Join(os.Mkdir("etc", 0o750), os.WriteFile("etc/shadow", []byte("x"), 0o600),
		os.WriteFile("etc/public", []byte("x"), 0o600), unix.Chmod("etc/public", 0o644), os.WriteFile("own", []byte("x"), 0o600), os.Chown("own", user, 0),
		link("etc/shadow", "byRoot", 0), link("etc/shadow", "byUser", user), link("byUser", "chain", 0), link("etc", "dir", user),
		link("own", "toOwn", user), link("/dev/zero", "device", 0), link("loop", "loop", 0)); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]error{"byRoot": nil, "toOwn": nil, "dir/public": nil, "dir/../own": nil,
		"byUser": errForeignLink, "chain": errForeignLink, "dir/shadow": errForeignLink, "device": errNotRegular, "loop": unix.ELOOP, "dir/none": unix.ENOENT} {
		if got, err := ReadRegular(name, Config); !errors.Is(err, want) || (string(got) == "x") != (want == nil) {
			t.Errorf("%s: got %q and %v, want %v", name, got, err, want)
		}
	}
}
