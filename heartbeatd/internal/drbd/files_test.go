package drbd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/disk"
	"example.org/classicha.git/drbdd/replica"
)

func TestABackingFileThatIsGoneIsAProblem(t *testing.T) {
	file := filepath.Join(t.TempDir(), "r0.img")
	create := func() error { return os.WriteFile(file, make([]byte, 4096), 0o600) }
	if err := create(); err != nil {
		t.Fatal(err)
	}
	open, err := disk.Open(file, disk.Options{Buffered: true})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = open.Close() }()
	running := []control.Resource{{View: replica.View{Name: "r0", Volumes: []replica.VolumeView{{}}},
		Volumes: []control.Volume{{Inodes: map[string]uint64{file: open.Inode()}}}}}
	for _, step := range []struct {
		do   func() error
		want string
	}{
		{func() error { return os.Truncate(file, 8192) }, ""},
		{func() error { return os.Rename(file, file+".old") }, "was deleted or renamed"},
		{create, "was replaced by another file"},
		{func() error { return os.Rename(file+".old", file) }, ""},
		{func() error { return os.Remove(file) }, "was deleted or renamed"},
	} {
		if err := step.do(); err != nil {
			t.Fatal(err)
		}
		if got := fileTroubles("a", running); (got == nil) != (step.want == "") || got != nil && !strings.Contains(got[0].Text, step.want) {
			t.Errorf("got %v, want %q", got, step.want)
		}
	}
}
