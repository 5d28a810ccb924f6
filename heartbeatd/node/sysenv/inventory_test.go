package sysenv

import (
	"errors"
	"os"
	"path"
	"slices"
	"testing"
)

func TestFilesOfTheInventory(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"/lib/a.mount": "", "/lib/a.mount.d/1.conf": "", "/lib/a.mount.d/2.conf": "", "/etc/a.mount.d/2.conf": "", "/etc/a.mount.d/3.conf~": "",
		"/nodeinfo": "a\n", "/drbd.conf": "",
		"/drbd-84.conf": `resource r0 { volume 2 { device /dev/drbd_data minor 7; disk /dev/x; meta-disk internal; }
			on a { address 192.0.2.1:7788; } on b { address 192.0.2.2:7788; } }`,
	} {
		if err := errors.Join(os.MkdirAll(path.Dir(dir+name), 0o700), os.WriteFile(dir+name, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	want := []string{dir + "/lib/a.mount", dir + "/lib/a.mount.d/1.conf", dir + "/etc/a.mount.d/2.conf"}
	if got := unitFiles([]string{dir + "/etc", dir + "/lib"}, "a.mount"); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	for device, want := range map[string]string{"/dev/drbd7": "r0", "/dev/drbd_data": "r0", "/dev/drbd/by-res/r0/2": "r0", "/dev/drbd/by-disk/x": "r0", "/dev/drbd/by-res/r0/0": ""} {
		if got := Env(dir).MirrorOf(device); got != want {
			t.Errorf("%s belongs to %q, want %q", device, got, want)
		}
	}
}
