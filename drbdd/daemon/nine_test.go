package daemon

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/mdio"
	"example.org/classicha.git/drbdd/metadata/v09"
)

// TestAttachNine: who attaches a disk of DRBD 9 is told what to do, and the disk stays as it is.
func TestAttachNine(t *testing.T) {
	const size = 4 << 20
	path := filepath.Join(t.TempDir(), "disk")
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	l, err := v09.Single.Layout(metadata.Internal, size, metadata.DefaultRing)
	if err == nil {
		err = f.Truncate(size)
	}
	if err == nil {
		err = mdio.NewNine(f, l).WriteSuper(v09.Create(l, v09.Single, 0))
	}
	if err != nil || f.Close() != nil {
		t.Fatal(err)
	}
	before, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	s := testServer(t)
	resourceWithMinor(t, s, "r0", 0)
	a := s.do(t, control.Request{Cmd: "attach", Args: []string{path, path, "internal"}})
	if a.Error != control.ErrMetaInvalid || len(a.Info) != 1 || !strings.Contains(a.Info[0], "DRBD 9 metadata; convert it with drbdadm create-md") {
		t.Errorf("error %d, %q", a.Error, a.Info)
	}
	if after, err := os.ReadFile(path); err != nil || string(after) != string(before) {
		t.Errorf("the disk was changed (%v)", err)
	}
}
