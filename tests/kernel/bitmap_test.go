package kernel

import (
	"bytes"
	"io"
	"os"
	"testing"
)

// The bitmap of a large disk takes hundreds of packets, and the kernel takes nothing else between them. The Primary writes all
// the time, and has to tell the peer of each block that it changes.
func TestLargeBitmapUnderLoad(t *testing.T) {
	const written = 4 << 20
	p := newWorldOf(t, 32<<30).bare(t, options{net: []string{"--use-rle=no"}})
	for _, s := range p.sides() {
		mustMeta(t, s, "create-md", "--force")
		p.attach(s)
	}
	p.connectBoth("Inconsistent/Inconsistent")
	must(t, p.o, "new-current-uuid", "0", "--clear-bitmap")
	p.synced()
	must(t, p.o, "primary", "0")
	p.disconnect(p.k)

	p.span, p.want = written, make([]byte, written)
	l := p.startLoad(p.o)
	l.reached(t, 20)
	p.connect(p.k)
	logged(t, p.k, stateLimit, "Began resync as SyncTarget|receive_bitmap")
	l.end(t)
	if n := countLogged(p.k, "receive_bitmap"); n > 0 {
		t.Fatalf("the kernel has refused %d bitmaps", n)
	}
	p.partial(1)
	must(t, p.o, "secondary", "0")
	p.down()
	for _, s := range p.sides() {
		if !bytes.Equal(beginningOf(t, s.image(), written), p.want) {
			t.Errorf("%s: the disk has not what was written", s.name())
		}
	}
}

func beginningOf(t *testing.T, path string, size int) []byte {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	b := make([]byte, size)
	if _, err := io.ReadFull(f, b); err != nil {
		t.Fatal(err)
	}
	return b
}
