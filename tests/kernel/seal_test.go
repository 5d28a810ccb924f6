package kernel

import (
	"encoding/json"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/control"
)

// TestKernelInvalidatesSnapshots: it is enough that the kernel attaches the disk, without any tool of drbd-utils writing to it.
func TestKernelInvalidatesSnapshots(t *testing.T) {
	w := newWorld(t)
	p := w.bare(t, options{})
	p.oursAt, p.o.img = w.next, w.files[w.next]
	p.o.kill()
	p.o.args = []string{"--snapshot-store=r0 " + p.o.dir + "/store 32M"}
	p.o.start(t)
	for i, s := range p.sides() {
		fillImage(t, s.image(), uint64(1001+i))
		mustMeta(t, s, "create-md", "--force")
		p.attach(s)
	}
	call := func(command string, result any) {
		t.Helper()
		a, err := control.Call(t.Context(), p.o.dir+"/ctl", control.Request{Cmd: command, Resource: "r0", Minor: -1})
		if err != nil || json.Unmarshal(a.Data, result) != nil {
			t.Fatalf("%s: %v %s", command, err, a.Usage)
		}
	}
	reattached := func() control.SnapshotStore {
		var list control.SnapshotList
		p.attach(p.o)
		call("snapshots", &list)
		must(t, p.o, "down", "r0")
		mustMeta(t, p.o, "apply-al")
		return list.Store
	}
	p.fullSync(p.k)
	call("snapshot", new(string))
	p.writes(p.k)
	p.finish()
	if s := reattached(); s.Count != 1 || s.Used == 0 || s.Problem != "" {
		t.Fatalf("after the writes of a kernel Primary: %+v", s)
	}

	p.swap()
	must(t, p.k, "new-resource", "r0")
	must(t, p.k, "new-minor", "r0", "0", "0")
	must(t, p.k, "attach", "0", p.k.disk(), p.k.disk(), "internal")
	w.m.Kill() // so that no detach writes the super block
	p.o.img = p.k.img
	if s := reattached(); s.Count != 0 || !strings.Contains(s.Problem, "invalid") {
		t.Errorf("after the kernel has had the disk: %+v", s)
	}
}
