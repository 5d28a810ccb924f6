package daemon

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/blockdev/ublk"
	"example.org/classicha.git/drbdd/control"
)

func TestChoose(t *testing.T) {
	for _, c := range []struct {
		setting           string
		ublk, fuse, grows bool
		want              string
	}{
		{"auto", true, true, true, "ublk fuse"},
		{"auto", false, true, true, "fuse"}, // the last one was removed
		{"auto", true, true, false, "fuse"},
		{"auto", true, false, false, "ublk export"},
		{"auto", false, true, false, "fuse"},
		{"auto", false, false, false, "export"},
		{"ublk", false, true, false, "ublk"},
		{"fuse", true, false, false, "fuse"},
		{"export", true, true, false, "export"},
	} {
		if got := choose(c.setting, c.fuse, func() bool { return c.ublk }, func() bool { return c.grows }); !slices.Equal(got, strings.Fields(c.want)) {
			t.Errorf("%s, ublk %v, fuse %v: %q, want %s", c.setting, c.ublk, c.fuse, got, c.want)
		}
	}
}

// TestForcedWithoutUblk: the node stays Secondary, with one sentence that says why and what to write, and nothing is left.
func TestForcedWithoutUblk(t *testing.T) {
	if ublk.Available() == nil {
		t.Skip("this kernel has ublk")
	}
	s := testServer(t)
	s.set.FrontEnd = "ublk"
	disk := image(t, 4<<20)
	resourceWithMinor(t, s, "r0", 0)
	s.succeed(t, control.Request{Cmd: "attach", Args: []string{disk, disk, "internal"}})
	a := s.do(t, control.Request{Cmd: "primary", Options: map[string]string{"force": "yes"}})
	if !strings.HasPrefix(a.Usage, "cannot create the device of drbd0: ") || !strings.Contains(a.Usage, "front-end auto in drbdd.cf") {
		t.Errorf("%+v", a)
	}
	if s.minor(0).primary() {
		t.Error("it is Primary without a device")
	}
	if l, _ := filepath.Glob(s.set.RunDir + "/ublk*"); len(l) != 0 {
		t.Errorf("left: %q", l)
	}
	if _, err := os.Open(filepath.Join(s.set.DevDir, "drbd0")); err == nil {
		t.Error("the device can be opened")
	}
}
