package snapshots

import (
	"bytes"
	"os"
	"testing"

	"example.org/classicha.git/drbdd/wire"
)

func newNodeWithoutStore(t *testing.T) *node {
	n := newNode(t)
	n.down()
	host := n.host
	host.StateDir = t.TempDir()
	n.Manager = NewTemporary(host)
	open := n.openFile
	n.openFile = func() (storeFile, error) {
		f, err := open()
		return faultyFile{f, n}, err
	}
	for vol := range n.raw {
		n.attach(vol)
	}
	n.Observe(viewOf(wire.Connected, wire.UpToDate))
	return n
}

func TestTemporaryStoreExistsOnlyDuringADrill(t *testing.T) {
	n := newNodeWithoutStore(t)
	metadata := bytes.Clone(n.raw[0].Content()[dataSize:])
	for round := range byte(2) {
		n.Observe(viewOf(wire.SyncTarget, wire.Inconsistent))
		n.must(n.submit(0, 0, 1+round)())
		if _, err := n.TakeForDrill(t.Context()); err == nil || n.latest.Load().alive() {
			t.Fatalf("a resync has a snapshot or an open store: %v", err)
		}
		n.Observe(viewOf(wire.Connected, wire.UpToDate))
		before := n.image()
		name, err := n.TakeForDrill(t.Context())
		n.must(err)
		n.must(n.submit(1, chunk, 7+round)())
		if n.read(name) != before || n.image() == before {
			t.Error("the snapshot does not have the old data, or the disk does")
		}
		n.Release(name)
		<-n.latest.Load().closed
	}
	if left, _ := os.ReadDir(n.host.StateDir); len(left) > 0 || !bytes.Equal(metadata, n.raw[0].Content()[dataSize:]) {
		t.Errorf("the drills have changed the metadata, or have left %v", left)
	}
}

func TestHungTemporaryStoreEndsOnlyTheDrill(t *testing.T) {
	n := newNodeWithoutStore(t)
	_, err := n.TakeForDrill(t.Context())
	n.must(err)
	repaired := make(chan struct{})
	n.fault.Store(new(func() error { <-repaired; return nil }))
	n.must(n.submit(0, 0, 1)())
	if _, err := n.Store(); err == nil {
		t.Error("a write has passed the store, which still offers its snapshot")
	}
	close(repaired)
	<-n.latest.Load().closed
	name, err := n.TakeForDrill(t.Context())
	if n.must(err); n.read(name) != n.image() {
		t.Error("the next drill has wrong data")
	}
}
