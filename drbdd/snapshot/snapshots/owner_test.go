package snapshots

import (
	"bytes"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"example.org/classicha.git/drbdd/config/snapconfig"
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
)

func TestFindStore(t *testing.T) {
	n, other, dir := newNode(t), newNode(t), t.TempDir()
	n.down()
	before, err := os.ReadFile(n.path)
	n.must(err)
	missing, fifo := filepath.Join(dir, "missing"), filepath.Join(dir, "fifo")
	n.must(syscall.Mkfifo(fifo, 0o600))
	var lines []snapconfig.Line
	for _, path := range []string{missing, fifo, dir, other.path, n.path} {
		lines = append(lines, snapconfig.Line{Config: snapconfig.Config{Path: path}})
	}
	for vol, want := range []string{n.path, ""} {
		at := replica.Attach{Vol: vol, Super: metadata.Superblock{Seal: n.wrapped[0].sealer.get()}}
		if line, found := FindStore(lines, &at, dir); line.Path != want || found != (want != "") {
			t.Errorf("volume %d with the seal of volume 0 gets the store %q, want %q", vol, line.Path, want)
		}
	}
	after, err := os.ReadFile(n.path)
	n.must(err)
	if _, err := os.Stat(missing); err == nil || !bytes.Equal(before, after) {
		t.Error("the search has created or changed a file")
	}
}

func TestRenamedResourceKeepsItsSnapshots(t *testing.T) {
	n := newNode(t)
	n.take("s")
	want := n.image()
	n.resource = "renamed"
	n.reboot(1)
	n.must(n.submit(0, 0, 1)())
	if status, _ := n.Status(); status.Problem != "" || n.read("s") != want {
		t.Errorf("the snapshot has changed, or the store has a problem: %+v", status)
	}
}

func FuzzSealRecord(f *testing.F) {
	for _, seed := range []string{"", "null", `{"0":["00"]}`, `{"resource":[]}`, `{"1":null,"resource":["r1"]}`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		r, err := parseSealRecord(data)
		if err != nil {
			return
		}
		_ = r.checkOwner("r0")
		r, err = parseSealRecord(r.update("r0", 0, []metadata.Seal{{1}}))
		if err != nil || !r.accepts(0, metadata.Seal{1}) || r.accepts(0, metadata.Seal{}) || r.checkOwner("r0") != nil || r.checkOwner("r1") == nil {
			t.Errorf("after an update: %v, %v", r, err)
		}
	})
}
