package kernel

import (
	"fmt"
	"testing"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/tests/drbd/rig"
)

// Beside a kernel, a scrub is a verify, and drbdd repairs its own bad sectors from the kernel's disk in either role.
func TestScrub(t *testing.T) {
	w := newWorld(t)
	disk, err := rig.NewCrashDisk("scrub", diskSize, 1)
	if err != nil {
		t.Fatal(err)
	}
	loop, err := disk.Plug()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := disk.Unplug(false); err != nil {
			t.Error(err)
		}
	})
	p := w.bare(t, options{net: []string{"--verify-alg=sha1"}})
	p.o.img = fmt.Sprint("/dev/loop", loop)
	fillImage(t, p.k.image(), 1001)
	for _, s := range p.sides() {
		mustMeta(t, s, "create-md", "--force")
		p.attach(s)
	}
	scrub := func(result string) {
		t.Helper()
		if a, err := control.Call(t.Context(), p.o.dir+"/ctl", control.Request{Cmd: "scrub", Resource: "r0", Minor: -1}); err != nil || a.Error != 0 || a.Usage != "" {
			t.Fatalf("scrub: %+v, %v", a, err)
		}
		logged(t, p.o, syncLimit, "scrub finished: "+result)
		for _, s := range p.sides() {
			state(t, s, stateLimit, "Connected", "", "UpToDate/UpToDate")
		}
	}
	p.fullSync(p.k)
	p.writes(p.k)

	t.Log("a scrub meets a bad sector of the Secondary")
	disk.BadSector(800*512, 512)
	scrub("blocks repaired: 1, differing: 0, unreadable on both nodes: 0")

	t.Log("an application meets a bad sector of the Primary")
	p.move(p.o)
	disk.BadSector(1600*512, 512)
	p.reads(p.o)
	logged(t, p.o, stateLimit, "repaired the block at sector 1600")
	p.synced()

	t.Log("a scrub leaves differences to the operator")
	p.spoil(p.k, 7, 1234)
	scrub("blocks repaired: 0, differing: 2,")
	p.disconnect(p.k)
	p.connect(p.k)
	p.partial(2)
	must(t, p.o, "secondary", "0")
	p.finish()
}
