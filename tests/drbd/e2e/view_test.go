package e2e

import (
	"regexp"
	"strings"
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/kit/testkit"
)

// shell runs a script that must succeed, and returns its output.
func shell(n *rig.Node, text string, args ...string) string {
	return strings.TrimSpace(n.Do(append([]string{"sh", "-ec", text, "sh"}, args...)...))
}

// mountNew makes a file system that holds the file "state", and mounts it on /run/data.
func mountNew(n *rig.Node, mkfs string) {
	shell(n, mkfs+" /dev/drbd0; mkdir /run/data; mount /dev/drbd0 /run/data; echo old >/run/data/state; sync /run/data/state /run/data")
}

// viewPair is a pair with snapshot stores and a file system that is mounted on the first node.
func viewPair(t *testing.T, mkfs string, size int64) *rig.Rig {
	t.Helper()
	need(t, strings.Fields(mkfs)[0])
	t.Parallel()
	r := synced(t, rig.Options{Conf: conf("connect-int 1;", ""), Disks: rig.FileDisks(size), Settings: []string{"snapshot-store r0 /run/r0.snap 16M"}})
	mountNew(r.A, mkfs)
	return r
}

const viewExt4 = "mkfs.ext4 -q -b 4096 -E nodiscard,lazy_itable_init=0"

func replaceDaemon(r *rig.Rig, n *rig.Node, words ...string) {
	restartAndWait(r, n, func(n *rig.Node) { n.Start(append(words, "--reexec")...) })
	n.Expect("Connected */* UpToDate/UpToDate", syncLimit)
}

// expectNoViews waits until nothing is left of any view, nor of a command that ran in one.
func expectNoViews(r *rig.Rig, n *rig.Node) {
	r.Helper()
	const leftovers = `ls -d /dev/view-* /run/drbdd/views/* /run/.view* 2>/dev/null
		grep -e /run/drbdd/views -e /run/drbdd/mnt /proc/self/mounts
		grep -l '^sleep.987' /proc/[0-9]*/cmdline 2>/dev/null
		drbdadm snapshots r0 | grep ^view-
		drbdadm views r0`
	last := ""
	r.Wait(soon, "nothing is left of the views", func() bool {
		out := n.Run("sh", "-c", leftovers).Out
		clean := out == "r0 has no open views\n"
		if !clean && out != last {
			r.Logf("still there:\n%s", out)
		}
		last = out
		return clean
	})
}

// startBackup starts a command in a view, with unwritten data in the page cache. The returned function waits for
// the end of drbdadm, whose PID is in /run/pid.
func startBackup(r *rig.Rig, n *rig.Node, command string) (expect func(code int, text string)) {
	shell(n, "rm -f /run/pid")
	var out string
	ended := make(chan int, 1)
	go func() {
		res := n.Run("sh", "-c", `drbdadm view r0 now --exec "$0"; exit $?`, "head -c 2M /dev/zero >dirty; echo $PPID >/run/pid; "+command)
		out = res.Out
		ended <- res.Code
	}()
	r.Wait(soon, "the command runs", func() bool { return len(ended) > 0 || n.Run("test", "-s", "/run/pid").Code == 0 })
	return func(code int, text string) {
		r.Helper()
		if got := <-ended; got != code || !strings.Contains(out, text) {
			r.Fatalf("drbdadm exited with %d and printed %q; want %d and %q", got, out, code, text)
		}
	}
}

func TestViewCommands(t *testing.T) {
	r := viewPair(t, viewExt4, 64*mib)
	r.B.Do("drbdadm", "snapshot", "r0", "first")
	shell(r.A, "echo new >/run/data/state; sync /run/data/state")
	for _, c := range []struct {
		line string
		code int
		text string
	}{
		{"view r0 first --exec 'echo scribble >state; sync -f .; exit 7'", 7, ""},
		{"view r0 first --exec 'echo $PWD $DRBD_SNAPSHOT $(cat state)'", 0, "/run/drbdd/mnt/r0 first old"},
		{`view r0 first --exec 'echo $(drbdadm view r0 now --exec "cat state") $(cat state)'`, 0, "new old"},
		{"view r0 first --no-mount --exec 'e2fsck -p -E journal_only $DRBD_VIEW_DEVICE'", 0, "recovering journal"},
		{`view r0 first --exec 'umask 027; drbdadm view r0 now --exec "echo mask \$(umask)"'`, 0, "mask 0027"},
		{"view r0 now --hold --json </dev/null", 0, `"volumes":[{"volume":0,"minor":0,"device":"/dev/view-`},
		{"view r0 first --exec 'drbdadm snapshot-delete r0 first'", 20, "snapshot-delete"},
		{"view r0 first --exec 'drbdadm view-close r0 $DRBD_VIEW'", 20, "mounted on /run/drbdd/mnt/r0"},
		{"view r0 first --exec 'drbdadm view-close r0 $DRBD_VIEW --force; sleep 987'", 20, "an operator ran"},
		{"view r0 first --scratch=2M --exec 'head -c 4M /dev/zero >big; sync big; true'", 20, "scratch space is full"},
		{`view r0 first --nbd --exec 'nbdinfo "$DRBD_VIEW_DEVICE"'`, 0, "is_read_only: true"},
		{"view r0 now --nbd --since typo", 20, `no snapshot "typo"`},
		{"view r0 ../x", 20, `no snapshot "../x"`},
		{"view r0", 1, "name of a snapshot"},
		{"view r0 now --since first", 1, "--since needs --nbd"},
		{"view r0 now --scratch=lots", 1, "not a size"},
		{"view r0 now --exec ''", 1, "is empty"},
		{"view r0 now --exec 'cat state; drbdadm view-check r0 $DRBD_VIEW'", 0, "new"},
		{"view-check r0 typo", 20, `no view "typo"`},
		{"view-close r0 typo", 20, `no view "typo"`},
		{"-d view r0 now", 0, "would open"},
	} {
		r.B.Fails(c.code, []string{c.text}, "sh", "-c", "drbdadm "+c.line)
	}
	expectNoViews(r, r.B)

	r.Step("a full store drops a snapshot that has a view")
	device := shell(r.B, "drbdadm view r0 first")
	shell(r.A, "head -c 24M /dev/urandom >/run/data/big; sync -f /run/data")
	expect := startBackup(r, r.B, "until [ -e /run/go ]; do sleep 0.1; done; cat big >/dev/null; drbdadm view-check r0 $DRBD_VIEW || touch /run/noticed")
	shell(r.A, "dd if=/dev/zero of=/run/data/big bs=1M count=24 conv=notrunc,fsync")
	shell(r.B, "touch /run/go")
	expect(20, "dropped")
	r.B.Fails(0, []string{"most recently first"}, "sh", "-c", "test -e /run/noticed && drbdadm snapshots r0")
	r.B.Do("sh", "-ec", "drbdadm snapshot-ack r0; ! drbdadm snapshots r0 | grep Problem")
	r.B.Fails(0, []string{"failed: ", "dropped"}, "drbdadm", "views", "r0")
	r.B.Fails(1, []string{"Input/output error"}, "head", "-c1", device)
	r.B.Do("drbdadm", "view-close", "r0", device)
	expectNoViews(r, r.B)
	r.B.Expect(secondary, soon)

	r.Step("the disk is detached below a view")
	device = shell(r.B, "drbdadm view r0 now; drbdadm detach r0")
	r.Wait(soon, "the view has failed", func() bool { return strings.Contains(r.B.Do("drbdadm", "views", "r0"), "failed: ") })
	r.B.Fails(1, []string{"Input/output error"}, "head", "-c1", device)
	shell(r.B, "drbdadm attach r0; drbdadm view-close r0 $1", device)
	expectNoViews(r, r.B)
}

// TestViewEnds interrupts a backup in every way. It must fail and leave nothing behind, and the mirror must go on.
func TestViewEnds(t *testing.T) {
	r := viewPair(t, viewExt4, 64*mib)
	n := r.B
	n.Do("drbdadm", "snapshot", "r0", "first")
	for _, c := range []struct {
		signal, command string
		code            int
	}{{"TERM", "(setsid sleep 987 &); sleep 987 | cat", 143}, {"KILL", "exec sleep 987", 137}} {
		r.Step("drbdadm gets SIG%s", c.signal)
		expect := startBackup(r, n, c.command)
		shell(n, "kill -$1 $(cat /run/pid)", c.signal)
		expect(c.code, "")
		expectNoViews(r, n)
	}
	for _, c := range []struct {
		name string
		do   func()
	}{
		{"kill -9", func() { killDaemon(r, n); n.Start() }},
		{"--reexec", func() { replaceDaemon(r, n) }},
		{"down", func() { shell(n, "drbdadm down r0; drbdadm up r0") }},
	} {
		r.Step("%s", c.name)
		shell(n, "drbdadm view r0 first --nbd; mount $(drbdadm view r0 first) /mnt; echo scribble >/mnt/state")
		expect := startBackup(r, n, "sleep 987")
		c.do()
		expect(20, "the view was closed")
		n.Fails(1, nil, "sync", "/mnt/state")
		n.Do("umount", "/mnt")
		n.Expect(secondary, syncLimit)
		expectNoViews(r, n)
		n.Fails(0, []string{"old"}, "drbdadm", "view", "r0", "first", "--exec", "cat state")
	}
	r.A.Do("umount", "/run/data")
	r.Equal("sda1", r.A.DeviceSize(0))
}

// TestFailoverBesideViews uses XFS, which refuses to mount a UUID twice.
func TestFailoverBesideViews(t *testing.T) {
	r := viewPair(t, "mkfs.xfs -q -K", 304*mib)
	repo, err := testkit.Repo()
	r.Must(err)
	uuid := shell(r.A, "blkid -p -o value -s UUID /dev/drbd0")
	device := shell(r.B, "drbdadm view r0 now")
	const late = "until [ -e /run/go ]; do sleep 0.1; done; cat state"
	expectA, expectB := startBackup(r, r.A, late), startBackup(r, r.B, late)
	shell(r.A, "echo new >/run/data/state; umount /run/data; drbdadm secondary r0")

	filesystem := "sh " + repo + "/resource.d/Filesystem $1 /run/data xfs start"
	r.B.Fails(1, []string{"only a view"}, "sh", "-c", filesystem, "sh", "-U"+uuid)
	shell(r.B, "drbdadm primary r0; mkdir /run/data; mount /dev/drbd0 /run/data; umount /run/data")

	r.Step("an operator mounts a view without nouuid")
	r.B.Do("mount", device, "/mnt")
	for _, name := range []string{"/dev/drbd0", "-U" + uuid} {
		shell(r.B, filesystem+"; grep new /run/data/state; umount /run/data", name)
	}
	shell(r.B, "umount /mnt; drbdadm view-close r0 $1; touch /run/go", device)
	shell(r.A, "touch /run/go")
	expectA(0, "old")
	expectB(0, "old")
}

func TestViewOfTwoVolumes(t *testing.T) {
	need(t, "mkfs.ext4")
	t.Parallel()
	r := synced(t, rig.Options{
		Settings: []string{"snapshot-store r0 /run/r0.snap 16M"},
		Disks: func(_ int, dir string) (map[string]rig.Disk, error) {
			a, err := rig.NewFileDisk(dir+"/a", 16*mib)
			if err != nil {
				return nil, err
			}
			b, err := rig.NewFileDisk(dir+"/b", 16*mib)
			return map[string]rig.Disk{"sda1": a, "sdb1": b}, err
		},
	})
	r.Must(r.A.SetConf(strings.NewReplacer("device /dev/drbd0;", "volume 0 { device /dev/drbd0;",
		"meta-disk internal;", "meta-disk internal; } volume 3 { device /dev/drbd1; disk /dev/sdb1; meta-disk internal; }").Replace(conf("", ""))))
	shell(r.A, `drbdadm down r0; drbdadm -- --force create-md r0/3; drbdadm up r0; drbdadm disconnect r0; drbdadm primary --force r0
		mkdir /run/files; echo data >/run/files/f; mkfs.ext4 -q -d /run/files /dev/drbd0`)
	r.A.Fails(20, []string{"cannot mount volume 3", "--no-mount"}, "drbdadm", "view", "r0", "now", "--exec", "true")
	shell(r.A, "echo log >/run/files/f; mkfs.ext4 -q -d /run/files /dev/drbd1")
	r.A.Fails(0, []string{"data\nlog\n"}, "drbdadm", "view", "r0", "now", "--exec", `test -b "$DRBD_VIEW_DEVICE_3" && cat 0/f 3/f`)
	expectNoViews(r, r.A)
}

func TestViewOfSplitBrainLoser(t *testing.T) {
	r := viewPair(t, viewExt4, 64*mib)
	shell(r.A, "drbdadm disconnect r0; echo winner >/run/data/state; umount /run/data")
	shell(r.B, `drbdadm disconnect r0; drbdadm primary r0
		mount /dev/drbd0 /mnt; echo loser >/mnt/state; umount /mnt
		drbdadm secondary r0; drbdadm connect --discard-my-data r0`)
	r.A.Do("drbdadm", "connect", "r0")
	r.B.Expect(secondary, syncLimit)
	r.Equal("sda1", r.A.DeviceSize(0))
	list := r.B.Do("drbdadm", "snapshots", "r0", "--json")
	name := regexp.MustCompile(`"name": ?"([^"]+)"`).FindStringSubmatch(list)
	if name == nil {
		t.Fatalf("there is no safety snapshot: %s", list)
	}
	r.B.Fails(0, []string{"loser"}, "drbdadm", "view", "r0", name[1], "--exec", "cat state")
	r.B.Fails(0, []string{"winner"}, "drbdadm", "view", "r0", "now", "--exec", "cat state")
}
