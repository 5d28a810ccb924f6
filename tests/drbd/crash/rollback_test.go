package crash

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
)

const (
	bothSecondary = "Connected Secondary/Secondary UpToDate/UpToDate"
	unfinished    = "a rollback is unfinished"
)

// rollbackPair is two nodes with snapshot stores. serv-a is Primary.
type rollbackPair struct {
	*rig.Rig
	size int64
}

func newRollbackPair(t *testing.T, diskSize int64, store string) rollbackPair {
	need(t)
	t.Parallel()
	r := pairWith(t, rig.Options{
		Conf: databaseConf, Disks: crashDisks(diskSize, random(t).Uint64()),
		Settings: []string{"poll 0", "snapshot-store r0 /var/lib/drbd/r0.snap " + store},
	})
	return rollbackPair{r, r.A.DeviceSize(0)}
}

// scribble overwrites some MiB after the first one, and returns the device's checksum.
func scribble(n *rig.Node, mibs int) string {
	n.Do("dd", "if=/dev/urandom", "of=/dev/drbd0", "bs=1M", "seek=1", fmt.Sprint("count=", mibs), "iflag=fullblock", "oflag=direct", "conv=fsync")
	return n.Do("cksum", "/dev/drbd0")
}

// mistake takes the snapshot "good" on serv-a, overwrites the data and demotes the node. It returns both checksums.
func (p rollbackPair) mistake() (good, bad string) {
	good = scribble(p.A, 20)
	p.A.Do("drbdadm", "snapshot", "r0", "good")
	bad = scribble(p.A, 20)
	p.A.Do("drbdadm", "secondary", "r0")
	p.B.Expect(bothSecondary, soon)
	return good, bad
}

// halfway starts a rollback to "good" on serv-a, and calls interrupt while serv-b's disk holds it up in the middle.
func (p rollbackPair) halfway(interrupt func()) {
	disk, before := p.B.Disks["sda1"].(*rig.CrashDisk), p.B.Volume(0).Counters.WrittenKiB
	disk.Stall(true)
	defer disk.Stall(false)
	script(p.A, "drbdadm rollback r0 good --yes >/dev/null 2>&1 &")
	p.Wait(databaseLimit, "the rollback has written 1 MiB", func() bool {
		disk.Stall(false)
		time.Sleep(time.Millisecond)
		disk.Stall(true)
		return p.B.Volume(0).Counters.WrittenKiB > before+1024
	})
	p.A.Fails(20, []string{unfinished, "% done"}, "drbdadm", "primary", "r0")
	p.A.Fails(20, []string{"already running"}, "drbdadm", "rollback", "r0", "good", "--yes")
	interrupt()
}

// settle waits until no rollback is left, and compares the disks.
func (p rollbackPair) settle() {
	p.Helper()
	for _, n := range []*rig.Node{p.A, p.B} {
		p.Wait(databaseLimit, "no rollback is left on "+n.Name(), func() bool {
			return n.State(0) == bothSecondary && !strings.Contains(n.Do("drbdadm", "status", "r0"), unfinished)
		})
	}
	p.Equal("sda1", p.size)
}

func (p rollbackPair) wantData(n *rig.Node, want string) {
	p.Helper()
	n.Do("drbdadm", "primary", "r0")
	if got := n.Do("cksum", "/dev/drbd0"); got != want {
		p.Fatalf("the device of %s has the checksum %q, want %q", n.Name(), got, want)
	}
	n.Do("drbdadm", "secondary", "r0")
}

func (p rollbackPair) safetySnapshot(n *rig.Node, reason string) string {
	p.Helper()
	list := n.Do("drbdadm", "snapshots", "r0")
	names := regexp.MustCompile(`(?m)^`+reason+`-\S+`).FindAllString(list, -1)
	if len(names) != 1 {
		p.Fatalf("%s should have one %s snapshot:\n%s", n.Name(), reason, list)
	}
	return names[0]
}

func (p rollbackPair) peerRefuses() {
	p.Helper()
	p.B.Expect("WFConnection Secondary/Unknown UpToDate/DUnknown", soon)
	p.B.Fails(20, []string{unfinished, `"good"`, `"serv-a"`}, "drbdadm", "primary", "--force", "r0")
}

func TestDatabasesRollBackADroppedTable(t *testing.T) {
	if os.Getenv("DRBD_CUTS") == "" {
		t.Skip("set DRBD_CUTS to the number of power cuts")
	}
	p := newRollbackPair(t, ext4.size, "256M")
	const digest = "select count(*), md5(string_agg(filler, '' order by id)) from ledger;"
	script(p.A, ext4.mkfs+" /dev/drbd0")
	ext4.mount(p.A)
	script(p.A, postgres.create+"\nsync -f "+mnt) // initdb runs with --no-sync.
	postgres.query(p.A, schema+"insert into ledger select generate_series(1, 5000), "+postgres.filler+";")
	want := postgres.query(p.A, digest)
	p.A.Do("drbdadm", "snapshot", "r0", "good")
	postgres.query(p.A, "drop table ledger; checkpoint; create table later as select generate_series(1, 12000), "+postgres.filler+";")
	script(p.A, postgres.close+"\numount "+mnt+"\ndrbdadm secondary r0")

	p.halfway(p.A.Kill)
	p.peerRefuses()
	p.A.Start()
	p.settle()

	p.B.Do("drbdadm", "primary", "r0")
	ext4.mount(p.B)
	script(p.B, postgres.open)
	if got := postgres.query(p.B, digest); got != want || !strings.HasPrefix(got, "5000|") {
		t.Errorf("the table has %q, want %q", got, want)
	}
	if got := postgres.query(p.B, "select to_regclass('later') is null;"); got != "t" {
		t.Error("a table from after the snapshot still exists")
	}
	script(p.B, postgres.verify)
	script(p.B, postgres.close+"\numount "+mnt+"\n"+ext4.check+" /dev/drbd0")
}

func TestRollbackSurvivesABlackoutAndCanBeUndone(t *testing.T) {
	p := newRollbackPair(t, 24*mib, "128M")
	good, bad := p.mistake()
	p.A.Fails(20, []string{"--yes"}, "drbdadm", "rollback", "r0", "good")
	p.B.Fails(20, []string{`no snapshot "good"`}, "drbdadm", "rollback", "r0", "good", "--yes")
	p.A.Fails(20, []string{"no unfinished rollback"}, "drbdadm", "rollback", "r0", "--abandon", "--yes")
	for _, n := range []*rig.Node{p.B, p.A} {
		n.Do("drbdadm", "primary", "r0")
		p.A.Fails(20, []string{"is Primary"}, "drbdadm", "rollback", "r0", "good", "--yes")
		p.wantData(n, bad)
	}

	p.halfway(func() { p.Blackout(p.B, p.A) })
	boot(p.A)
	p.A.Fails(20, []string{unfinished}, "drbdadm", "primary", "--force", "r0")
	p.A.Fails(20, []string{"rollback"}, "drbdadm", "snapshot-delete", "r0", "good")
	p.A.Fails(20, []string{"rollback"}, "drbdadm", "snapshot", "r0")
	boot(p.B)
	p.settle()
	p.wantData(p.A, good)

	p.A.Do("drbdadm", "rollback", "r0", p.safetySnapshot(p.A, "before-rollback"), "--yes")
	p.settle()
	p.wantData(p.B, bad)
}

// The node that returns must not resume its rollback over what the peer has written since.
func TestRollbackIsReplacedOnThePeer(t *testing.T) {
	p := newRollbackPair(t, 24*mib, "128M")
	_, bad := p.mistake()
	p.halfway(p.A.Kill)
	p.peerRefuses()
	safety := p.safetySnapshot(p.B, "before-rollback")
	p.B.Fails(20, []string{"--without-peer"}, "drbdadm", "rollback", "r0", safety, "--yes")
	p.B.Do("drbdadm", "rollback", "r0", safety, "--yes", "--without-peer")
	p.wantData(p.B, bad)
	p.B.Do("drbdadm", "primary", "r0")
	newest := scribble(p.B, 1)
	p.B.Do("drbdadm", "secondary", "r0")
	p.A.Start()
	p.settle()
	p.wantData(p.A, newest)
}

func TestRollbackYieldsToADemotionAndCanBeAbandoned(t *testing.T) {
	p := newRollbackPair(t, 24*mib, "128M")
	p.mistake()
	p.halfway(func() {
		script(p.A, "{ drbdadm secondary r0 && touch /run/demoted; } >/dev/null 2>&1 &")
		p.Wait(soon, "the demotion has arrived", func() bool { return p.A.Logged("rollback is interrupted") > 0 })
	})
	p.Wait(soon, "the demotion has succeeded", func() bool { return p.A.Run("test", "-e", "/run/demoted").Code == 0 })
	p.B.Do("drbdadm", "detach", "r0") // The marker is then found through the mirror.
	p.B.Fails(20, []string{unfinished}, "drbdadm", "primary", "r0")
	p.A.Expect("Connected Secondary/Secondary UpToDate/Diskless", soon)
	p.A.Do("drbdadm", "rollback", "r0", "--abandon", "--yes")
	p.B.Do("drbdadm", "attach", "r0")
	p.settle()
	p.B.Do("drbdadm", "primary", "r0")
}

// A mass overwrite fills the standby's store, which holds its snapshot. The standby then rolls back with no room left.
func TestRollbackFromAFullStore(t *testing.T) {
	p := newRollbackPair(t, 24*mib, "16M when-full=hold")
	script(p.A, "echo data | dd of=/dev/drbd0 conv=fsync")
	good := scribble(p.A, 20)
	p.B.Do("drbdadm", "snapshot", "r0", "good")
	scribble(p.A, 20)
	p.B.Expect("StandAlone Secondary/Unknown Outdated/DUnknown", soon)
	p.A.Do("drbdadm", "secondary", "r0")
	p.B.Fails(20, []string{"--no-undo"}, "drbdadm", "rollback", "r0", "good", "--yes", "--without-peer")
	p.B.Do("drbdadm", "rollback", "r0", "good", "--yes", "--without-peer", "--no-undo")
	p.wantData(p.B, good)
	p.discardA()
	p.A.Expect("StandAlone Secondary/Unknown Inconsistent/DUnknown", soon) // The resync fills this store too.
	p.A.Do("drbdadm", "snapshot-delete", "r0", p.safetySnapshot(p.A, "before-discard"))
	p.A.Do("drbdadm", "connect", "r0")
	p.settle()
	p.wantData(p.A, good)
}

func (p rollbackPair) discardA() {
	script(p.A, "drbdadm disconnect r0; drbdadm connect --discard-my-data r0")
	p.B.Do("drbdadm", "connect", "r0")
}

func TestRollbackOfASyncTargetWhoseSourceDied(t *testing.T) {
	p := newRollbackPair(t, 24*mib, "128M")
	good := scribble(p.A, 20)
	p.B.Do("drbdadm", "disconnect", "r0")
	newest := scribble(p.A, 20)
	before := p.B.Volume(0).Counters.WrittenKiB
	script(p.B, "drbdsetup disk-options 0 --resync-rate=1M; drbdadm connect r0")
	p.Wait(soon, "the resync has begun", func() bool { return p.B.Volume(0).Counters.WrittenKiB > before+256 })
	safety := p.safetySnapshot(p.B, "before-resync")
	p.Blackout(p.A)
	p.B.Expect("WFConnection Secondary/Unknown Inconsistent/DUnknown", soon)
	p.B.Do("drbdadm", "rollback", "r0", safety, "--yes", "--without-peer")
	p.wantData(p.B, good)

	p.Step("the source returns, and keeps its newer data until the operator decides")
	boot(p.A)
	p.Wait(soon, "a split brain is reported", func() bool { return p.A.Logged("Split-Brain detected")+p.B.Logged("Split-Brain detected") > 0 })
	p.B.Do("drbdadm", "disconnect", "r0")
	p.wantData(p.A, newest)
	p.discardA()
	p.settle()
	p.wantData(p.A, good)
}

func TestRollbackOfTwoVolumesBesideAPeerWithoutAStore(t *testing.T) {
	need(t)
	t.Parallel()
	r := rig.New(t, rig.Options{
		Conf: strings.NewReplacer("device /dev/drbd0;", "volume 0 { device /dev/drbd0;",
			"meta-disk internal;", "meta-disk internal; } volume 1 { device /dev/drbd1; disk /dev/sda2; meta-disk internal; }").Replace(databaseConf),
		Disks: func(machine int, dir string) (map[string]rig.Disk, error) {
			disks, err := crashDisks(24*mib, 1)(machine, dir)
			disks["sda2"] = must(rig.NewFileDisk(dir+"/sda2", 4*mib))
			return disks, err
		},
	})
	const store, scribbleSecond = "--snapshot-store='r0 /var/lib/drbd/r0.snap 128M'", "shred -n1 /dev/drbd1; cksum /dev/drbd1"
	r.A.Start(store)
	r.B.Start()
	for _, n := range []*rig.Node{r.A, r.B} {
		script(n, "drbdadm -- --force create-md r0; drbdadm up r0")
	}
	for minor := range 2 {
		r.A.ExpectOf(minor, "Connected Secondary/Secondary Inconsistent/Inconsistent", soon)
		r.A.Do("drbdsetup", "new-current-uuid", fmt.Sprint(minor), "--clear-bitmap")
	}
	promote(r, r.A)
	p := rollbackPair{r, r.A.DeviceSize(0)}
	good, goodSecond := scribble(p.A, 20), p.A.Do("sh", "-ec", scribbleSecond)
	p.A.Do("drbdadm", "snapshot", "r0", "good")
	scribble(p.A, 20)
	script(p.A, scribbleSecond+"; drbdadm secondary r0")

	p.halfway(p.A.Kill)
	p.peerRefuses()
	p.B.Fails(20, []string{unfinished}, "drbdadm", "primary", "r0/1")
	p.A.Start(store)
	p.settle()
	p.wantData(p.B, good)
	if got := p.B.Do("sh", "-ec", "drbdadm primary r0; cksum /dev/drbd1"); got != goodSecond {
		t.Errorf("the second volume has the checksum %q, want %q", got, goodSecond)
	}
}
