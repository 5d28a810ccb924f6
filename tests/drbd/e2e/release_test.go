package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/tests/drbd/rig"
)

// release returns what "make install DESTDIR=" of the last release has left. tests/upgrade.sh puts it there.
func release(t *testing.T) string {
	t.Helper()
	root := os.Getenv("HB_RELEASE")
	if root == "" {
		t.Skip("HB_RELEASE names no earlier release")
	}
	return root
}

// TestReleaseUpgrade: a mirror that the last release made is upgraded under a mounted file system, one machine after
// the other, and each version is Primary beside the other.
func TestReleaseUpgrade(t *testing.T) {
	root := release(t)
	need(t, "mkfs.ext4", "e2fsck")
	t.Parallel()
	r := rig.New(t, rig.Options{Conf: conf("", ""), Disks: rig.FileDisks(64 * mib), Etc: initScript(t)})
	for _, n := range []*rig.Node{r.A, r.B} {
		n.Do("sh", "-ec", `PATH=$0:$PATH; drbdadm -- --force create-md all; drbdd </dev/null >>/var/log/drbdd.out 2>&1 &`, filepath.Join(root, "usr/sbin"))
		n.Answers()
		if out := n.Do("sh", "-c", `readlink /proc/[0-9]*/exe | grep -cF "$0" || true`, root); out[0] == '0' {
			t.Fatalf("%s does not run the drbdd of %s", n.Name(), root)
		}
		n.Do("drbdadm", "up", "all")
	}
	r.A.Expect("Connected Secondary/Secondary Inconsistent/Inconsistent", soon)
	r.A.Do("drbdadm", "primary", "--force", "r0")
	r.A.Do("mkfs.ext4", "-q", "/dev/drbd0")

	write := func(n *rig.Node) {
		n.Expect(primary, syncLimit)
		n.Do("sh", "-ec", `cd /run/data; f=$(mktemp -p .); head -c 4M /dev/urandom >$f; sha256sum $f >>sums; sync -f .; sha256sum -c sums`)
	}
	for _, n := range []*rig.Node{r.A, r.B} {
		n.Do("sh", "-ec", "drbdadm primary r0; mkdir -p /run/data; mount /dev/drbd0 /run/data")
		write(n)
		r.Step("%s is upgraded", n.Name())
		n.Reexec()
		write(n)
		n.Do("sh", "-ec", "umount /run/data; e2fsck -fn /dev/drbd0; drbdadm secondary r0")
		r.B.Expect(secondaries, soon)
		r.Equal("sda1", n.DeviceSize(0))
	}
}

// TestReleaseFiles lets the last release write snapshots and checksums, and upgrades one node after the other.
// Each snapshot must keep its content, and the old checksums must still decide a repair.
func TestReleaseFiles(t *testing.T) {
	root := release(t)
	need(t)
	t.Parallel()
	p := storePair{rig.New(t, rig.Options{Conf: conf(storeNet, ""), Disks: rig.FileDisks(24 * mib), Settings: []string{"snapshot-store r0 " + keptStore + " 32M"}})}
	released := func(n *rig.Node, script string) {
		p.Helper()
		n.Do("sh", "-ec", "PATH=$0:$PATH; "+script, filepath.Join(root, "usr/sbin"))
	}
	nodes := []*rig.Node{p.A, p.B}
	for _, n := range nodes {
		released(n, "drbdadm -- --force create-md all; "+n.DaemonCommand()+" </dev/null >>/var/log/drbdd.out 2>&1 &")
		n.Answers()
		released(n, "drbdadm up all")
	}
	p.A.Expect("Connected Secondary/Secondary Inconsistent/Inconsistent", soon)
	released(p.A, "drbdadm new-current-uuid --clear-bitmap r0/0")
	p.A.Expect(secondaries, soon)
	released(p.A, "drbdadm primary r0")
	p.overwrite(p.A, 0, 23)
	saved := p.take(p.A, "released")
	p.take(p.B, "released")
	p.overwrite(p.A, 8, 4)
	released(p.A, "timeout 60 drbdadm scrub r0 --wait")
	want := content(p.Rig, p.A)

	for _, n := range nodes {
		p.reexec(n)
		p.inSync()
		p.holds(n, "released", saved)
		p.reports(n, control.StoreOK, "")
		if n == p.A {
			rotBlock(p.Rig, p.B, 200)
			wantScrub(p.Rig, 0, "1 block repaired")
		}
	}
	rotBlock(p.Rig, p.B, 10)
	wantScrub(p.Rig, 0, "1 block repaired")
	if content(p.Rig, p.A) != want || content(p.Rig, p.B) != want {
		t.Fatal("the scrub has not restored the data")
	}
}
