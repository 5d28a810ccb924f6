package daemon

import (
	"bytes"
	"os"
	"testing"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/wire"
)

func TestDirectWriteOutdatesTheDisk(t *testing.T) {
	s, path := testServer(t), image(t, 4<<20)
	resourceWithMinor(t, s, "r0", 0)
	v, attach := s.minor(0), control.Request{Cmd: "attach", Args: []string{path, path, "internal"}}
	write := func(at int64, value byte) func() error {
		return func() error {
			f, err := os.OpenFile(path, os.O_WRONLY, 0) //nolint:gosec // It is the test's own file.
			if err != nil {
				return err
			}
			defer func() { _ = f.Close() }()
			_, err = f.WriteAt(bytes.Repeat([]byte{value}, sampleSize), at)
			return err
		}
	}
	s.succeed(t, attach)
	for _, c := range []struct {
		name   string
		change func() error
		want   wire.DiskState
	}{
		{"nothing", func() error { return nil }, wire.UpToDate},
		{"the super block", write(0, 1), wire.Outdated},
		{"the first partition", write(1<<20, 1), wire.Outdated},
		{"a discarded block is erased", write(1<<20, 0), wire.UpToDate},
		{"the first block is erased", write(0, 0), wire.Outdated},
		{"a release without fingerprints uses the disk", func() error {
			old, _ := os.ReadFile(v.fingerprintFile().Path)
			s.succeed(t, attach)
			s.succeed(t, control.Request{Cmd: "detach"})
			if err := os.WriteFile(v.fingerprintFile().Path, old, 0o600); err != nil { //nolint:gosec // It is the test's own file.
				return err
			}
			return write(0, 2)()
		}, wire.UpToDate},
	} {
		s.succeed(t, control.Request{Cmd: "primary", Options: map[string]string{"force": "yes"}})
		s.succeed(t, control.Request{Cmd: "secondary"})
		s.succeed(t, control.Request{Cmd: "detach"})
		if err := c.change(); err != nil {
			t.Fatal(err)
		}
		for range 2 { // The finding must outlast another detach.
			s.succeed(t, attach)
			if got := v.r.describe().View.Volumes[0].Disk; got != c.want {
				t.Errorf("%s: the disk is %s", c.name, got)
			}
			s.succeed(t, control.Request{Cmd: "detach"})
		}
		s.succeed(t, attach)
	}
}
