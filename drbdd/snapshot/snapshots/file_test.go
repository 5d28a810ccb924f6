package snapshots

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/config/snapconfig"
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/replica"
)

func (n *node) expectMode(want os.FileMode) {
	n.t.Helper()
	info, err := os.Stat(n.path)
	n.must(err)
	if info.Mode() != want {
		n.t.Errorf("the file has mode %o, want %o", info.Mode(), want)
	}
}

func TestStoreIsPrivate(t *testing.T) {
	n := newNode(t)
	for _, size := range []int64{snapconfig.MinSize, 0} { // a restored store, and a prepared file
		n.down()
		n.must(os.Truncate(n.path, size))
		n.must(os.Truncate(n.path, snapconfig.MinSize))
		n.must(os.Chmod(n.path, 0o644))
		n.up()
		n.take("s")
		n.expectMode(0o600)
	}
	n.must(os.Chmod(n.path, 0o640))
	n.must(n.current.Load().file.Check())
	n.expectMode(0o600)
}

func TestOtherFileIsNotChanged(t *testing.T) {
	n, file := newNode(t), filepath.Join(t.TempDir(), "image")
	n.path += ".link"
	n.must(os.Symlink(file, n.path))
	for _, before := range [][]byte{[]byte("text"), make([]byte, 4096), append(make([]byte, snapconfig.MinSize-1), 1)} {
		n.must(os.WriteFile(file, before, 0o600))
		n.must(os.Chmod(file, 0o644))
		n.reboot(1)
		after, err := os.ReadFile(file)
		n.must(err)
		if status, _ := n.Status(); !strings.Contains(status.Problem, "not a snapshot store") || !bytes.Equal(before, after) {
			t.Errorf("a file of %d bytes was accepted or changed: %+v", len(before), status)
		}
		n.expectMode(0o644)
	}
	if checkPath("/dev/no-such-disk", "") == nil {
		t.Error("a mistyped device name is accepted")
	}
}

func (n *node) hostWithRecord(p place) Host {
	h := n.host
	h.StateDir = n.t.TempDir()
	data, err := json.Marshal(p)
	n.must(err)
	n.must(os.WriteFile(h.placeFile().Path, data, 0o600))
	return h
}

func TestChangedPath(t *testing.T) {
	n := newNode(t)
	host, other := n.hostWithRecord(place{Path: n.path}), n.path+"2"
	at := replica.Attach{Super: metadata.Superblock{Seal: n.wrapped[0].sealer.get()}}
	expect := func(when, want string) {
		if got := New(snapconfig.Config{Path: other}, host).KeepLastStore(&at).Path(); got != want {
			t.Errorf("%s: the store is %s, want %s", when, got, want)
		}
	}
	expect("without snapshots", other)
	n.take("s")
	expect("with a snapshot", n.path)
	data, err := os.ReadFile(n.path)
	n.must(err)
	n.must(os.WriteFile(other, data, 0o600))
	expect("with a current copy", other)
	n.must(n.submit(0, 0, 1)())
	expect("with an older copy", n.path)
	at.Super.Seal = newSeal()
	expect("with another disk", other)
}

func TestUnmountedStoreIsNotReplaced(t *testing.T) {
	n := newNode(t)
	path := resolved(n.path + "2")
	host := n.hostWithRecord(place{Path: path, Mount: filepath.Dir(path)})
	if _, err := openFile(path, host); err == nil || !strings.Contains(err.Error(), "is not mounted") {
		t.Fatalf("got %v", err)
	}
	n.must(os.WriteFile(path, nil, 0o600))
	f, err := openFile(path, host)
	n.must(err)
	n.must(f.Close())
}
