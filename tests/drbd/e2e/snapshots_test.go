package e2e

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/drbdd/control"
	"example.org/classicha.git/tests/drbd/rig"
)

// keptStore is in a directory that survives a power cut of a node.
const keptStore = "/var/lib/heartbeat/r0.snap"

// storeNet has a long ping-timeout, because a reconnect on a busy machine would add a safety snapshot.
const storeNet = quickConnect + "ping-int 1; verify-alg md5;"

// storePair is a pair whose disks start with random data. A is Primary.
type storePair struct{ *rig.Rig }

func newStorePair(t *testing.T, opt rig.Options, settings ...string) storePair {
	t.Helper()
	need(t)
	t.Parallel()
	opt.Settings, opt.Conf = settings, conf(storeNet, "")
	if opt.Disks == nil {
		opt.Disks = rig.FileDisks(24 * mib)
	}
	p := storePair{synced(t, opt)}
	p.overwrite(p.A, 0, 23)
	return p
}

// withSpareDisk gives each node a second disk, sdb1.
func withSpareDisk(size int64) func(int, string) (map[string]rig.Disk, error) {
	return func(machine int, dir string) (map[string]rig.Disk, error) {
		disks, err := rig.FileDisks(24*mib)(machine, dir)
		if err == nil {
			disks["sdb1"], err = rig.NewFileDisk(filepath.Join(dir, "sdb1"), size)
		}
		return disks, err
	}
}

// overwrite writes random data. Both numbers are MiB.
func (p storePair) overwrite(n *rig.Node, from, count int) {
	p.Helper()
	n.Do("dd", "if=/dev/urandom", "of=/dev/drbd0", "bs=1M", fmt.Sprint("seek=", from), fmt.Sprint("count=", count), "iflag=fullblock", "oflag=direct", "conv=fsync")
}

// take makes a snapshot of an idle disk, and returns the checksum that it must keep.
func (p storePair) take(n *rig.Node, name string) [32]byte {
	p.Helper()
	if out := n.Do("drbdadm", "snapshot", "r0", name); strings.TrimSpace(out) != name {
		p.Fatalf("drbdadm snapshot printed %q, want %q", out, name)
	}
	return content(p.Rig, n)
}

func (p storePair) list(n *rig.Node) (list control.SnapshotList) {
	p.Helper()
	p.Must(json.Unmarshal([]byte(n.Do("drbdadm", "snapshots", "r0", "--json")), &list))
	return list
}

// inView runs a script whose $0 is the device of a view.
func (p storePair) inView(n *rig.Node, name, script string, options ...string) string {
	p.Helper()
	var view struct {
		View    string
		Volumes []struct{ Device string }
	}
	p.Must(json.Unmarshal([]byte(shell(n, `drbdadm view r0 --json "$@" 2>/run/view.err || { cat /run/view.err; false; }`, append(options, name)...)), &view))
	out := n.Do("sh", "-ec", script, view.Volumes[0].Device)
	n.Do("drbdadm", "view-close", "r0", view.View)
	return out
}

func (p storePair) holds(n *rig.Node, name string, sum [32]byte, options ...string) {
	p.Helper()
	if got := p.inView(n, name, "sha256sum <$0", options...); !strings.HasPrefix(got, fmt.Sprintf("%x", sum)) {
		p.Fatalf("snapshot %s on %s differs from the disk at its cut", name, n.Name())
	}
}

// newest waits until the newest snapshot has this reason, and returns its name.
func (p storePair) newest(n *rig.Node, reason string) (name string) {
	p.Helper()
	p.Wait(soon, "the newest snapshot is "+reason, func() bool {
		for _, s := range p.list(n).Snapshots {
			name = s.Name
		}
		return strings.HasPrefix(name, reason)
	})
	return name
}

func (p storePair) lacks(n *rig.Node, name string) {
	p.Helper()
	if slices.ContainsFunc(p.list(n).Snapshots, func(s control.Snapshot) bool { return s.Name == name }) {
		p.Fatalf("%s still lists snapshot %s", n.Name(), name)
	}
}

func (p storePair) reports(n *rig.Node, state control.StoreState, problem string) {
	p.Helper()
	p.Wait(soon, fmt.Sprintf("the store is %s with the problem %q", state, problem), func() bool {
		status := n.Do("drbdadm", "status", "r0")
		return strings.Contains(status, "snapshot-store:"+string(state)) && strings.Contains(status, problem) &&
			strings.Contains(status, "snapshot-problem") == (problem != "")
	})
}

func (p storePair) inSync() {
	p.Helper()
	p.B.Expect(secondary, syncLimit)
	p.A.Expect(primary, syncLimit)
	p.Equal("sda1", p.A.DeviceSize(0))
}

func (p storePair) reexec(n *rig.Node, options ...string) {
	p.Helper()
	restartAndWait(p.Rig, n, func(n *rig.Node) { n.Start(append(options, "--reexec")...) })
}

// killDaemon also waits for the exit. A flush can delay that for longer than the next daemon waits for the lock.
func killDaemon(r *rig.Rig, n *rig.Node) {
	r.Helper()
	pid := n.Daemon()
	n.Kill()
	r.Wait(syncLimit, "the killed drbdd has closed its files", func() bool {
		open, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/fd/*", pid))
		return len(open) == 0
	})
}

// restartAndWait calls restart and waits until the new daemon answers. Start alone may get its answer from the old one.
func restartAndWait(r *rig.Rig, n *rig.Node, restart func(*rig.Node)) {
	r.Helper()
	lockHolder := func() string { return strings.TrimSpace(n.Do("cat", "/run/drbdd/drbdd.pid")) }
	old := lockHolder()
	restart(n)
	r.Wait(syncLimit, "another drbdd has the lock", func() bool { pid := lockHolder(); return pid != "" && pid != old })
	n.Answers()
}

func TestSnapshotCommands(t *testing.T) {
	p := newStorePair(t, rig.Options{}, "snapshot-store r0 "+keptStore+" 32M")
	p.take(p.B, "one")
	p.overwrite(p.A, 0, 2)
	if l := p.list(p.B); len(l.Snapshots) != 1 || l.Snapshots[0].Used != 2*mib || l.Store.Used != 2*mib {
		t.Errorf("after 2 MiB were overwritten: %+v", l)
	}
	p.B.Fails(0, []string{"is ok, 2.0 MiB of", "one ", "manual"}, "drbdadm", "snapshots", "all")
	p.B.Fails(20, []string{"already exists"}, "drbdadm", "snapshot", "r0", "one")
	p.B.Fails(20, []string{"not a valid snapshot name"}, "drbdadm", "snapshot", "r0", "../x")
	p.B.Fails(1, []string{`unexpected argument "b"`}, "drbdadm", "snapshot", "r0", "a", "b")
	p.B.Fails(20, []string{"only on the Primary"}, "drbdadm", "snapshot", "r0", "--freeze")
	p.A.Fails(20, []string{"no mounted file system"}, "drbdadm", "snapshot", "r0", "--freeze")
	p.B.Do("drbdadm", "-d", "snapshot-delete", "r0", "one")
	p.B.Do("drbdadm", "snapshot-delete", "r0", "one")
	p.B.Fails(20, []string{"no such snapshot"}, "drbdadm", "snapshot-delete", "r0", "one")

	p.Step("the schedule takes snapshots and deletes them")
	p.reexec(p.B, "--snapshot='r0 every=1s keep=1s'")
	first := p.newest(p.B, "scheduled")
	p.Wait(soon, first+" expires", func() bool { return p.B.Logged("snapshot "+first+" deleted") > 0 })
	p.inSync()
}

func TestSnapshotsSurviveRestarts(t *testing.T) {
	p := newStorePair(t, rig.Options{Disks: crashDisks(24 * mib)}, "snapshot-store r0 "+keptStore+" 64M")
	sum := p.take(p.A, "kept")
	p.take(p.B, "kept")
	for i, restart := range []func(){
		func() { p.reexec(p.A) },
		func() { killDaemon(p.Rig, p.B); p.B.Start() },
		func() { p.B.Do("sh", "-ec", "drbdadm down r0; drbdadm up r0") },
		func() { p.B.Power(); p.B.Restore(); p.B.Start(); p.B.Do("drbdadm", "up", "r0") },
		func() { killDaemon(p.Rig, p.A); p.A.Start() },
	} {
		used := p.list(p.A).Store.Used
		p.A.Do("sh", "-c", `(dd if=/dev/urandom of=/dev/drbd0 bs=4k seek=$0 count=1000 oflag=direct conv=fsync && touch /run/done$0) >/dev/null 2>&1 &`, fmt.Sprint(i*1000))
		p.Wait(soon, "chunks are being copied", func() bool { return p.list(p.A).Store.Used > used })
		restart()
		p.Wait(syncLimit, "the writer succeeds", func() bool { return p.A.Run("test", "-e", fmt.Sprint("/run/done", i*1000)).Code == 0 })
		p.inSync()
	}
	p.A.Do("blkdiscard", "-f", "--zeroout", "-o", "20M", "-l", "1M", "/dev/drbd0")
	p.A.Do("blkdiscard", "-f", "-o", "22M", "-l", "1M", "/dev/drbd0")
	for _, n := range []*rig.Node{p.A, p.B} {
		p.holds(n, "kept", sum)
		p.reports(n, control.StoreOK, "")
	}
}

func TestSnapshotsSurviveResize(t *testing.T) {
	p := newStorePair(t, rig.Options{}, "snapshot-store r0 "+keptStore+" 96M")
	resize := func(size int64) {
		for _, n := range []*rig.Node{p.A, p.B} {
			p.Must(n.Disks["sda1"].(*rig.FileDisk).Grow(size))
		}
		p.A.Do("drbdadm", "resize", "r0")
		p.Wait(soon, "the device has grown", func() bool { return p.B.DeviceSize(0) > size-mib && p.A.DeviceSize(0) > size-mib })
	}
	small := p.take(p.B, "small")
	resize(32 * mib)
	p.newest(p.B, "before-resync")
	p.Wait(syncLimit, "the new part is in sync", func() bool { return p.A.Logged("Resync done") > 0 })
	p.overwrite(p.A, 20, 10)
	p.inSync()
	large := p.take(p.B, "large")
	p.A.Do("drbdsetup", "resize", "0", "--size=16M")
	p.Wait(soon, "the end of the device is in the store", func() bool { return p.list(p.B).Store.Used >= 17*mib })
	p.take(p.B, "shrunk")
	p.reexec(p.B)
	p.holds(p.B, "small", small)
	p.holds(p.B, "large", large)
}

// TestSnapshotsInvalid: whatever else has had the disk leaves no snapshots behind.
func TestSnapshotsInvalid(t *testing.T) {
	p := newStorePair(t, rig.Options{})
	p.B.Fails(20, []string{"has no snapshot store"}, "drbdadm", "snapshot", "r0")
	const store = "--snapshot-store='r0 " + keptStore + " 64M'"
	whileDown := func(script string) func() {
		return func() { p.B.Do("sh", "-ec", "drbdadm down r0; "+script+"; drbdadm up r0") }
	}
	cases := map[string]func(){
		"no store":  func() { p.reexec(p.B); p.reexec(p.B, store) },
		"create-md": whileDown("drbdadm -- --force create-md r0"),
		"old store": whileDown("cp " + keptStore + " /run/old; drbdadm up r0; drbdadm down r0; cp /run/old " + keptStore),
		"corrupt":   whileDown("dd if=/dev/urandom of=" + keptStore + " bs=4k seek=3 count=1024 conv=notrunc"),
	}
	p.reexec(p.B, store)
	for name, bypass := range cases {
		p.Step("%s", name)
		p.inSync()
		p.take(p.B, "stale")
		p.reports(p.B, control.StoreOK, "")
		bypass()
		p.reports(p.B, control.StoreOK, "all snapshots were invalid")
		p.lacks(p.B, "stale")
	}
	p.inSync()
}

func TestSafetySnapshots(t *testing.T) {
	p := newStorePair(t, rig.Options{Allow: []string{"Split-Brain"}}, "snapshot-store r0 "+keptStore+" 96M")
	overwritten := func(reason string, command ...string) {
		t.Helper()
		p.Step("%s by %v", reason, command)
		sum, resyncs := content(p.Rig, p.B), p.B.LoggedInTheEnd("Resync done")
		p.B.Do(command...)
		p.Wait(syncLimit, "the resync ends", func() bool { return p.B.Logged("Resync done") > resyncs })
		p.inSync()
		if sum == content(p.Rig, p.B) {
			t.Fatal("the resync has changed nothing")
		}
		name := p.newest(p.B, reason)
		if command[1] != "invalidate" {
			p.holds(p.B, name, sum)
			return
		}
		p.B.Fails(20, []string{"--allow-damaged"}, "drbdadm", "view", "r0", name)
		p.holds(p.B, name, sum, "--allow-damaged")
	}
	corrupt := func() {
		_, err := p.B.Disks["sda1"].WriteAt(make([]byte, 4096), 20*mib)
		p.Must(err)
	}
	p.B.Do("drbdadm", "disconnect", "r0")
	p.overwrite(p.A, 0, 2)
	overwritten("before-resync", "drbdadm", "connect", "r0")

	p.B.Do("sh", "-ec", "drbdadm disconnect r0; drbdadm primary r0")
	p.overwrite(p.A, 0, 2)
	p.overwrite(p.B, 1, 2)
	p.B.Do("drbdadm", "secondary", "r0")
	overwritten("before-discard", "drbdadm", "connect", "--discard-my-data", "r0")

	p.B.Do("drbdadm", "detach", "r0")
	p.overwrite(p.A, 0, 2)
	overwritten("before-resync", "drbdadm", "attach", "r0")

	corrupt()
	differing{p.Rig, t}.verify(1)
	differing{p.Rig, t}.settled(1)
	overwritten("before-repair", "drbdadm", "invalidate", "--reset-bitmap=no", "r0")

	corrupt()
	overwritten("before-resync", "drbdadm", "invalidate", "r0")

	p.B.Do("sh", "-ec", "drbdadm disconnect r0; drbdadm invalidate r0")
	p.B.Fails(20, []string{"Inconsistent"}, "drbdadm", "snapshot", "r0")
}

// TestSnapshotStoreFull: with the same setting, the Secondary holds its snapshot and the Primary drops its own.
func TestSnapshotStoreFull(t *testing.T) {
	p := newStorePair(t, rig.Options{}, "snapshot-store r0 "+keptStore+" 16M when-full=hold")
	sum := p.take(p.B, "good")
	p.take(p.A, "good")
	p.overwrite(p.A, 0, 23)
	p.B.Expect("StandAlone Secondary/Unknown Outdated/DUnknown", soon)
	p.reports(p.B, control.StoreFull, "has disconnected")
	if s := p.list(p.A).Store; s.Dropped != 1 || s.Count != 0 {
		t.Errorf("the store of the Primary: %+v", s)
	}
	p.reports(p.A, control.StoreOK, "dropped early, most recently good")

	p.Step("a resync does not displace the snapshot either")
	p.B.Do("drbdadm", "connect", "r0")
	p.B.Expect("StandAlone Secondary/Unknown Inconsistent/DUnknown", soon)
	p.holds(p.B, "good", sum)
	for _, s := range p.list(p.B).Snapshots {
		p.B.Do("drbdadm", "snapshot-delete", "r0", s.Name)
	}
	p.B.Do("drbdadm", "connect", "r0")
	p.inSync()
	p.reports(p.B, control.StoreOK, "")
}

func TestSnapshotStoreFaults(t *testing.T) {
	need(t, "mkfs.ext4", "fsfreeze")
	p := newStorePair(t, rig.Options{Disks: withSpareDisk(64 * mib)}, "snapshot-store r0 /run/store/r0.snap 32M")
	p.reports(p.B, control.StoreFailed, "directory does not exist")

	p.Step("another file is never overwritten")
	p.B.Do("sh", "-ec", "mkfs.ext4 -q /dev/sdb1; mkdir /run/store; mount /dev/sdb1 /run/store")
	for _, write := range []string{"seq 10000", "head -c 1M /dev/zero; echo data"} {
		p.B.Do("sh", "-ec", "("+write+") >/run/store/r0.snap")
		p.B.Fails(20, []string{"not a snapshot store"}, "drbdadm", "snapshot", "r0")
		p.B.Do("sh", "-ec", "("+write+") | cmp - /run/store/r0.snap; rm /run/store/r0.snap")
	}

	p.Step("the store is removed")
	p.take(p.B, "lost")
	p.B.Do("rm", "/run/store/r0.snap")
	p.reports(p.B, control.StoreFailed, "was removed")
	p.B.Do("drbdadm", "view", "r0", "now", "--nbd", "--exec", "true") // The next backup opens the store again.
	p.reports(p.B, control.StoreOK, "drbdadm snapshot-ack r0")
	p.B.Do("drbdadm", "snapshot-ack", "r0")
	p.reports(p.B, control.StoreOK, "")

	p.Step("the store hangs")
	p.take(p.B, "lost")
	p.B.Do("drbdadm", "disk-options", "--disk-timeout=60", "r0")
	func() {
		p.B.Do("fsfreeze", "--freeze", "/run/store")
		defer p.B.Do("fsfreeze", "--unfreeze", "/run/store")
		p.overwrite(p.A, 0, 2)
		p.reports(p.B, control.StoreFailed, "half of disk-timeout")
		p.B.Fails(20, []string{"does not respond"}, "drbdadm", "snapshot", "r0")
		p.inSync()
	}()
	if n := p.A.Logged("Handshake successful"); n != 1 {
		t.Errorf("the mirror has connected %d times", n)
	}
	killDaemon(p.Rig, p.B)
	p.B.Start()
	p.reports(p.B, control.StoreOK, "all snapshots were invalid")
	p.lacks(p.B, "lost")

	p.Step("the store is on the mirror")
	p.A.Do("sh", "-ec", "mkfs.ext4 -qF /dev/drbd0; mkdir /run/data; mount /dev/drbd0 /run/data; ln -s data /run/store")
	p.A.Fails(20, []string{"on the mirrored device /dev/drbd0"}, "drbdadm", "snapshot", "r0")
	p.A.Do("sh", "-ec", "rm /run/store; mkdir /run/store; mount --bind /run/data /run/store")
	p.reexec(p.A)
	p.A.Expect(primary, syncLimit)
	p.reports(p.A, control.StoreFailed, "on the mirrored device /dev/drbd0")
	p.A.Do("sh", "-ec", "test ! -e /run/data/r0.snap; umount /run/store")

	p.Step("drbdadm is killed while it has frozen the service's file system")
	p.A.Do("sh", "-ec", `mkfs.ext4 -q /dev/sdb1; mount /dev/sdb1 /run/store; fsfreeze --freeze /run/store
		trap 'fsfreeze --unfreeze /run/store' EXIT
		drbdadm snapshot r0 --freeze &
		for i in $(seq 100); do grep -qsx timeout /proc/[0-9]*/comm && break; sleep 0.1; done
		kill -9 $!`)
	p.A.Do("sh", "-ec", "echo thawed >/run/data/file; umount /run/data")
}

func TestSnapshotFreeze(t *testing.T) {
	need(t, "mkfs.ext4", "fsfreeze", "debugfs")
	p := newStorePair(t, rig.Options{}, "snapshot-store r0 "+keptStore+" 32M")
	p.A.Do("sh", "-ec", `mkfs.ext4 -qF /dev/drbd0; mkdir "/run/my data" /run/again; mount /dev/drbd0 "/run/my data"
		mount --bind "/run/my data" /run/again; cd /run/again; echo only in the cache >file
		drbdadm snapshot r0 frozen --freeze >log
		if drbdadm snapshot r0 frozen --freeze 2>log; then exit 1; fi
		echo later >file; cd /; umount /run/again "/run/my data"`)
	out := p.inView(p.A, "frozen", "debugfs -R features $0; debugfs -R 'cat file' $0")
	if !strings.Contains(out, "only in the cache") || strings.Contains(out, "needs_recovery") {
		t.Errorf("the snapshot is not that of a frozen file system:\n%s", out)
	}
}
