package pair

import (
	"bytes"
	"errors"
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
)

// TestBadDays goes through tests/docs/testdata/classic/recovery.md, with the client writing.
func TestBadDays(t *testing.T) {
	c := newCluster(t, options{})
	if a, _ := c.active(); a != c.A {
		t.Fatalf("the service runs on %s", a.Name())
	}
	g := guide{Rig: c.Rig, page: "../tests/docs/testdata/classic/recovery.md"}
	cut := func(link int) func() { return func() { c.cutLink(link, "both ways") } }
	mend := func() { c.Must(c.Lab.Heal()) }
	synced := func() { c.A.Expect("Connected Primary/Secondary UpToDate/UpToDate", limit) }
	g.after = map[string]func(){
		"serv-a loses its power":             func() { c.cut(c.A) },
		"serv-a is started again":            func() { c.restart(c.A) },
		"the power supply of serv-b is dead": func() { c.movedTo(c.A); c.A.Do("touch", "/var/log/fence-is-broken"); c.cut(c.B) },
		"serv-b has a new power supply": func() {
			c.acknowledged(20)
			c.A.Do("rm", "/var/log/fence-is-broken")
			c.restart(c.B)
		},
		"the network eth0 is broken":     cut(0),
		"the network eth0 is repaired":   mend,
		"the replication link is broken": cut(2),
		"serv-b was made Primary by force and the replication link is repaired": func() {
			c.B.Do("mount", "-t", "tmpfs", "root", "/root") // the page keeps a file there
			c.B.Do("drbdadm", "primary", "--force", "r0")
			c.B.Do("dd", "if=/dev/urandom", "of=/dev/drbd0", "bs=4k", "count=10", "seek=1000", "oflag=direct")
			c.B.Do("drbdadm", "secondary", "r0")
			mend()
		},
		"the disk of serv-a fails":    func() { d := c.disk[0]; d.Bad(0, d.Size(), true, true, errors.New("bad")) },
		"serv-a has a new disk":       func() { c.disk[0].Mend(); wipe(t, c.disk[0]) },
		"the new disk has everything": synced,
		"a verify has found a corrupt block on serv-b": func() {
			synced()
			c.A.Do("drbdadm", "net-options", "--verify-alg=md5", "r0")
			_, err := c.disk[1].WriteAt(bytes.Repeat([]byte("corrupt!"), 512), c.B.DeviceSize(0)&^4095-4096)
			c.Must(err)
			c.A.Do("drbdadm", "verify", "r0")
			c.Wait(limit, "the end of the verify", func() bool { return c.B.Logged("Online verify found") > 0 })
			synced()
		},
		"both lose their power and are started again": func() { synced(); c.cut(c.A); c.cut(c.B); c.restart(c.A, c.B) },
		"serv-b alone is started again, the other later was Primary": func() {
			c.movedTo(c.A)
			c.cut(c.B)
			c.A.Expect("WFConnection Primary/Unknown UpToDate/Outdated", limit)
			c.acknowledged(50)
			c.cut(c.A)
			c.boot(c.B)
		},
		"serv-a is started again, too": func() { c.boot(c.A) },
	}
	g.run(readGuide(t, g.page))
	c.verdict()
}

// boot starts a machine, and drbdd on it.
func (c *cluster) boot(n *rig.Node) {
	n.Restore()
	n.Start()
	n.Do("drbdadm", "up", "r0")
}
