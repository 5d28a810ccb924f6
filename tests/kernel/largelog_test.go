package kernel

import (
	"bytes"
	"testing"

	"example.org/classicha.git/tests/kernel/talk"
	"example.org/classicha.git/tests/kernel/vm"
)

// drbdd crashes with more hot extents than the default metadata has room for. The kernel takes its disk over, finds
// exactly those extents out of sync, and goes on with the same log.
func TestLargeLogCarriedOverAfterACrash(t *testing.T) {
	if vm.Nine() {
		t.Skip("DRBD 9 needs a conversion, which applies the log before the kernel sees it")
	}
	const extents, extent = 7000, 4 << 20
	w := newWorldOf(t, 32<<30)
	p := w.bare(t, options{disk: []string{"--al-extents=65534"}})
	p.o.img = p.k.img // the kernel opens it only after the crash
	mustMeta(t, p.o, "create-md", "--al-stripes=1", "--al-stripe-size-kB=512")
	p.attach(p.o)
	must(t, p.o, "new-current-uuid", "0", "--clear-bitmap")
	must(t, p.o, "primary", "0", "--force")
	c, err := p.o.dial()
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	block, off := make([]byte, talk.Block), int64(0)
	for e := range int64(extents) {
		off = e*extent + talk.Block
		talk.Fill(block, off, 1)
		if err := c.do(nbdWrite, 0, off, talk.Block, block); err != nil {
			t.Fatal(err)
		}
	}
	p.o.powerCut(t)

	p.attach(p.k)
	if v := look(p.k); v.oosKiB != extents*extent>>10 {
		t.Errorf("the kernel has %d KiB out of sync, want the %d hot extents\n%s", v.oosKiB, extents, v.text)
	}
	must(t, p.k, "primary", "0")
	want, _ := talk.Hash(bytes.NewReader(block), 0, talk.Block, make([]byte, talk.Block))
	if got, err := p.k.hash(off, talk.Block); err != nil || got != want {
		t.Errorf("the kernel does not read the last block that drbdd wrote; error %v", err)
	}
	if err := p.k.write(off+extent, talk.Block, talk.Block, 1, 2); err != nil {
		t.Error(err)
	}
}
