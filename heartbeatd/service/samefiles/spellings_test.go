package samefiles

import (
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/wire/manifest"
	"example.org/classicha.git/tests/kit/spellings"
)

func TestSpellings(t *testing.T) {
	for _, s := range spellings.Mounts(spellings.Devices...) {
		if spec := SpecOf(s.Load("node1 WORD", ""), config.HADir); !spec.usesDRBD() || spec.Resources[0].MountPoint != "/srv/data" {
			t.Errorf("%s: got %+v", s.Name, spec)
		}
	}
}

func TestPreferredDRBDFile(t *testing.T) {
	m := newMachine(t, "drbddisk::r0")
	m.write("include r0.res;\n", "/etc/drbd.conf")
	for _, name := range []string{"/etc/drbd-84.conf", "/etc/r1.res"} {
		before := m.scan("key")
		m.write("include r1.res;\n", name)
		if len(manifest.Compare(before, m.scan("key"))) == 0 {
			t.Errorf("%s on only one node is not a difference", name)
		}
	}
}
