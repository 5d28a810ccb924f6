package drbd

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/blockdev/disk"
	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/tests/kit/testkit"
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

func TestABackupNeedsAStoreOnEachNode(t *testing.T) {
	running := []control.Resource{{View: replica.View{Name: "r0"}}, {View: replica.View{Name: "r1"}},
		{View: replica.View{Name: "r2"}, Snapshots: &control.SnapshotStore{}}}
	if got := storeTroubles("a", []config.Backup{{Mirror: "r1"}, {Mirror: "r2"}}, running); len(got) != 1 || got[0].Subject != "r1" {
		t.Errorf("got %v, want one problem of r1", got)
	}
}

func TestADeletedFileBehindALoopDeviceIsAProblem(t *testing.T) {
	testkit.NeedRoot(t)
	testkit.NeedPrograms(t, "losetup")
	dir, device := t.TempDir(), ""
	sh := func(script string) string {
		out, err := exec.CommandContext(t.Context(), "sh", "-ec", `cd "$0"; `+script, dir, device).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v: %s", script, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	device = sh("truncate -s 1M r0.img; losetup -f --show r0.img")
	defer sh("losetup -d $1")
	running := []control.Resource{{View: replica.View{Name: "r0", Volumes: []replica.VolumeView{{HasDisk: true}}},
		Volumes: []control.Volume{{Disk: device, Meta: device}}}}
	if got := fileTroubles("a", running); got != nil {
		t.Errorf("the file exists, but got %v", got)
	}
	sh("rm r0.img")
	if got := fileTroubles("a", running); len(got) != 1 || !strings.Contains(got[0].Text, "r0.img behind "+device+" was deleted") {
		t.Errorf("got %v, want one problem that names the file", got)
	}
}
