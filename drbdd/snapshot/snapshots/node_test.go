package snapshots

import (
	"bytes"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"

	"go.uber.org/goleak"

	"example.org/classicha.git/drbdd/blockdev"
	"example.org/classicha.git/drbdd/blockdev/disk/disktest"
	"example.org/classicha.git/drbdd/config/snapconfig"
	"example.org/classicha.git/drbdd/metadata"
	"example.org/classicha.git/drbdd/metadata/mdio"
	"example.org/classicha.git/drbdd/metadata/mdio/mdiotest"
	"example.org/classicha.git/drbdd/replica"
	"example.org/classicha.git/drbdd/wire"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const (
	chunk    = 64 << 10
	dataSize = 4 * chunk
	diskSize = 2 << 20
)

// node is a Secondary with two volumes, whose disks lose their cache in a power cut.
type node struct {
	*Manager
	t        *testing.T
	resource string
	path     string
	raw      [2]*disktest.Disk
	wrapped  [2]*Disk
	fault    atomic.Pointer[func() error] // runs before each write and flush of the store

	onRepair func(vol int, off, n int64)
}

type faultyFile struct {
	storeFile
	n *node
}

func (f faultyFile) WriteAt(p []byte, off int64) (int, error) {
	if err := f.Sync(); err != nil {
		return 0, err
	}
	return f.storeFile.WriteAt(p, off)
}

// Sync does not flush: the tests of snapstore cover the loss of the store's cache.
func (f faultyFile) Sync() error {
	if fault := f.n.fault.Load(); fault != nil {
		return (*fault)()
	}
	return nil
}

func newNode(t *testing.T) *node {
	n := &node{t: t, resource: "r0", path: filepath.Join(t.TempDir(), "store")}
	for i := range n.raw {
		n.raw[i] = disktest.New(diskSize, disktest.Options{})
		layout, err := metadata.NewLayout(metadata.Internal, diskSize, metadata.DefaultRing)
		n.must(err)
		md, err := mdiotest.Create(n.raw[i], layout, diskSize, metadata.CreateOptions{})
		n.must(err)
		_, err = n.raw[i].WriteAt(bytes.Repeat([]byte{0xff}, dataSize), 0)
		n.must(err)
		md.Super.LaSizeSect = dataSize / 512
		n.must(md.WriteSuper(md.Super))
		if i == 0 { // The other volume keeps its seal in the super block.
			n.must(md.UseRecordBlock(1))
		}
		t.Cleanup(func() { _ = n.raw[i].Close() })
	}
	t.Cleanup(n.down)
	n.up()
	return n
}

func (n *node) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *node) up() {
	n.Manager = New(snapconfig.Config{Path: n.path, Size: snapconfig.MinSize, WhenFull: snapconfig.Drop}, Host{Resource: n.resource, Repair: n.repair, Log: func(replica.Level, string) {}})
	n.openFile = func() (storeFile, error) {
		f, err := openFile(n.path, n.host)
		if err != nil {
			return nil, err
		}
		return faultyFile{f, n}, nil
	}
	for vol := range n.raw {
		n.attach(vol)
	}
	n.Observe(viewOf(wire.Connected, wire.UpToDate))
}

// attach also writes the super block, as the core does. A test may have cut the power, so that write may fail.
func (n *node) attach(vol int) {
	raw := n.raw[vol]
	md, err := mdio.Attach(raw, metadata.Internal, diskSize)
	if err != nil {
		return
	}
	at := replica.Attach{Vol: vol, Super: md.Super, Layout: md.Layout, Usable: dataSize / 512}
	n.wrapped[vol] = n.Attach(raw, raw, raw, &at)
	_ = n.writeMeta(vol, md.Layout.Super, at.Super.Append(nil))
	if at.Super.RecordTag != 0 {
		_ = n.writeMeta(vol, md.Layout.RecordBlockOffset(), at.Super.RecordBlock())
	}
}

func (n *node) writeMeta(vol int, off int64, data []byte) error {
	return n.wrapped[vol].WriteMeta([]replica.MetaWrite{{Off: off, Data: data}}, func(ws []replica.MetaWrite) error {
		_, err := n.raw[vol].WriteAt(ws[0].Data, ws[0].Off)
		return err
	})
}

func (n *node) down() {
	for _, d := range n.wrapped {
		d.Detach()
	}
	if s := n.latest.Load(); s != nil {
		<-s.closed
	}
}

// reboot cuts the power, and starts again with a store that works.
func (n *node) reboot(seed uint64) {
	n.down()
	for _, raw := range n.raw {
		raw.PowerCut(seed)
		raw.PowerOn()
	}
	n.fault.Store(nil)
	n.up()
}

func viewOf(conn wire.ConnState, disk wire.DiskState) replica.View {
	w := replica.View{Role: wire.Secondary, Conn: min(conn, wire.WFReportParams)}
	for vol := range 2 {
		w.Volumes = append(w.Volumes, replica.VolumeView{Vol: vol, Conn: conn, Disk: disk, Pdsk: wire.UpToDate, Size: dataSize / 512})
	}
	return w
}

// submit starts a write of 4 KiB, or a zeroing if value is 0.
func (n *node) submit(vol int, off int64, value byte) (wait func() error) {
	result := make(chan error, 1)
	q := &blockdev.Request{Op: blockdev.WriteZeroes, Off: off, Len: 4096, Done: func(_ *blockdev.Request, err error) { result <- err }}
	if value != 0 {
		q.Op, q.Data = blockdev.Write, bytes.Repeat([]byte{value}, 4096)
	}
	q.Start()
	n.wrapped[vol].Submit(q)
	return sync.OnceValue(func() error { return <-result })
}

// image is the content of both volumes.
type image [2]string

func (n *node) image() image {
	return image{string(n.raw[0].Content()[:dataSize]), string(n.raw[1].Content()[:dataSize])}
}

func (n *node) take(name string) {
	n.t.Helper()
	_, err := n.Take(n.t.Context(), name, Manual)
	n.must(err)
}

func (n *node) read(name string) (im image) {
	n.t.Helper()
	store, err := n.Store()
	n.must(err)
	for vol := range im {
		r, err := store.OpenReader(name, vol)
		n.must(err)
		data := make([]byte, r.Size())
		_, err = r.ReadAt(data, 0)
		n.must(err)
		n.must(r.Close())
		im[vol] = string(data)
	}
	return im
}
