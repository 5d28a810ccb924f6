package samefiles

import (
	"errors"
	"os"
	"testing"

	"example.org/classicha.git/heartbeatd/wire/manifest"
)

func TestLinksOutOfTheComparedPaths(t *testing.T) {
	m := newMachine(t, "Filesystem::/dev/drbd0::ROOT/srv")
	m.spec.PerNode = []string{m.root + "/certs/own"}
	m.write("1", "/etc/app/file", "/certs/1", "/certs/edited", "/certs/gone", "/certs/own")
	for link, target := range map[string]string{
		"chain": "../../certs/live", "edited": m.root + "/certs/edited", "gone": "../../certs/gone", "dir": "../../new/",
		"equal": "../../certs/1", "inside": "file", "mirror": "../../srv/file", "own": "../../certs/own", "nowhere": "../../none",
		"runtime": "/proc/uptime", "package": "/bin/sh",
	} {
		m.must(os.Symlink(target, m.root+"/etc/app/"+link))
	}
	m.must(os.Symlink("1", m.root+"/certs/live"))
	before := m.scan("key")
	m.write("2", "/etc/app/file", "/certs/2", "/certs/edited", "/certs/own", "/srv/file", "/new/file")
	m.must(errors.Join(os.Remove(m.root+"/certs/gone"), os.Remove(m.root+"/certs/live"), os.Symlink("2", m.root+"/certs/live")))
	const link = ": a link to a file that "
	m.expect(before, "key", "/etc/app/chain"+link+"differs", "/etc/app/dir"+link+"is missing on before", "/etc/app/edited"+link+"differs",
		"/etc/app/file: contents", "/etc/app/gone"+link+"is missing on now")

	target := func(secret, name string) manifest.Target {
		return m.scan(secret).Find(m.root + "/etc/app/" + name).Target
	}
	if exists := (manifest.Target{Kind: manifest.File}); target("key", "package") != exists || target("key", "runtime").Kind != 0 {
		t.Error("the contents of a package's file, or a runtime file, are compared")
	}
	if target("", "equal").Sum != "" || target("key", "equal") == target("other", "equal") {
		t.Error("the digest of a target is sent without a key")
	}

	for i := range before.Entries { // This is what an earlier release sends.
		before.Entries[i].Target = manifest.Target{}
	}
	m.expect(before, "key", "/etc/app/file: contents")
}
