package evidence

import (
	"context"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/network/sockets"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/syncflags"
	"example.org/classicha.git/heartbeatd/node/writes"
	"example.org/classicha.git/heartbeatd/status/proof"
	"example.org/classicha.git/tests/kit/sickfs"
	"example.org/classicha.git/tests/kit/testkit"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestFullAndFrozenFileSystem(t *testing.T) {
	dir, starts := t.TempDir(), 0
	hostWith := func(enabled bool) *Host {
		return New(proof.Plan{Enabled: enabled, Groups: []proof.Group{{Mounts: []catalog.FS{{Dir: dir}}}}}, nil, nil, func(cmd *exec.Cmd) error {
			starts++
			return cmd.Start()
		})
	}
	h := hostWith(true)
	want := func(outcome proof.Outcome, fault Fault) {
		t.Helper()
		s := h.space(t.Context(), dir)
		if got, _ := h.StorageFault(t.Context(), 0); s.Outcome != outcome || got != fault {
			t.Fatalf("got %+v and %q, want outcome %d and %q", s, got, outcome, fault)
		}
	}
	want(proof.NotMeasured, "")
	fs := sickfs.Ext4(t, dir)
	before, _ := os.ReadDir(dir)
	want(proof.Measured, "")
	if after, _ := os.ReadDir(dir); len(after) != len(before) {
		t.Errorf("the test has left %v", after)
	}
	fs.Fill()
	want(proof.NoSpace, Full)
	fs.Free()

	fs.Freeze()
	starts = 0
	want(proof.Frozen, Frozen)
	want(proof.Frozen, Frozen)
	if starts != 1 {
		t.Errorf("%d processes hang", starts)
	}
	if s := hostWith(false).space(t.Context(), dir); s.Outcome != proof.Measured {
		t.Errorf("files that ask for no write got %+v", s)
	}
	hung := h.child(t.Context(), dir, modeWrite)
	fs.Thaw()
	<-hung.done
	want(proof.Measured, "")
}

func TestWaitingClientsOfAnOwnedSocketAreCounted(t *testing.T) {
	listener, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	must(t, err)
	defer func() { _ = listener.Close() }()
	client, err := net.DialTCP("tcp4", nil, listener.Addr().(*net.TCPAddr))
	must(t, err)
	defer func() { _ = client.Close() }()
	o := owners{pids: map[string][]int{}, complete: true}
	inodes, _ := sockets.Inodes(os.Getpid())
	for inode := range inodes {
		o.pids[inode] = []int{os.Getpid()}
	}
	want := []proof.Listener{{At: listener.Addr().(*net.TCPAddr).AddrPort(), Queue: 1}}
	if got := o.pick(sockets.Listening(), nil).List; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestWhatAStandbyLacks(t *testing.T) {
	dir := t.TempDir()
	must(t, os.WriteFile(dir+"/good", []byte("#! /bin/sh -e\n"), 0o755))
	must(t, os.WriteFile(dir+"/orphan", []byte("#!/absent/python3\n"), 0o755))
	must(t, os.WriteFile(dir+"/plain", nil, 0o644))
	must(t, os.Symlink("mirror/app", dir+"/current"))
	must(t, os.Symlink("/absent", dir+"/dangling"))
	program, err := os.ReadFile("/bin/true")
	must(t, err)
	must(t, os.WriteFile(dir+"/unlinked", []byte(strings.ReplaceAll(string(program), "libc.so", "libq.so")), 0o755))
	if got := missingLibrary(t.Context(), dir+"/unlinked"); !strings.Contains(got, "library libq.so") {
		t.Errorf("got %q for a missing library", got)
	}
	if got := missing(t.Context(), services.Need{Kind: services.NeedsDirectory, Name: "/etc", UID: 65534, GID: 65534}, nil); os.Geteuid() == 0 && !strings.Contains(got, "cannot write") {
		t.Errorf("got %q for a directory of root", got)
	}
	for need, want := range map[services.Need]string{
		{Kind: services.NeedsFile, Name: "/etc/passwd", UID: 65534, GID: 65534}:                  "",
		{Kind: services.NeedsProgram, Name: "/usr/bin/env"}:                                      "",
		{Kind: services.NeedsProgram, Name: dir + "/good"}:                                       "",
		{Kind: services.NeedsProgram, Name: "sh"}:                                                "",
		{Kind: services.NeedsProgram, Name: dir + "/mirror/run"}:                                 "",
		{Kind: services.NeedsProgram, Name: dir + "/current/run"}:                                "",
		{Kind: services.NeedsArgument, Name: "/absent/output.db"}:                                "",
		{Kind: services.NeedsUser, Name: "root"}:                                                 "",
		{Kind: services.NeedsProgram, Name: dir + "/orphan"}:                                     "program /absent/python3",
		{Kind: services.NeedsProgram, Name: dir + "/plain"}:                                      "not executable",
		{Kind: services.NeedsProgram, Name: dir + "/dangling"}:                                   "dangling",
		{Kind: services.NeedsArgument, Name: "/absent/app.py"}:                                   "program /absent/app.py",
		{Kind: services.NeedsFile, Name: "/absent/env"}:                                          "file /absent/env",
		{Kind: services.NeedsUser, Name: "no-such-user"}:                                         "user no-such-user",
		versionedPrograms(services.Find("postgresql"), []string{"postgresql@7-main.service"})[0]: "/usr/lib/postgresql/7/bin/postgres",
	} {
		if got := missing(t.Context(), need, []string{dir + "/mirror"}); (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%v: got %q, want %q", need, got, want)
		}
	}
}

// The status offers this remount as the way out of a full mirror.
func TestRootsReserveCountsOnceTheServiceMayUseIt(t *testing.T) {
	dir := sickfs.Tmpfs(t, t.TempDir()).Dir + "/data"
	sh := func(script string) {
		must(t, exec.CommandContext(t.Context(), "sh", "-ec", script, dir, t.TempDir()+"/image").Run())
	}
	sh(`mkdir "$0"; mkfs.ext4 -q -m 20 "$1" 16M; mount -o loop "$1" "$0"`)
	defer sh(`umount "$0"`)
	before := examine(dir, false, "", nil, syncflags.Watch{}).Available
	sh(`mount -o remount,resuid=1 "$0"`)
	if gain := examine(dir, false, "", nil, syncflags.Watch{}).Available - before; gain < 3<<20 || gain > 4<<20 {
		t.Errorf("the reserve of 3.2 MiB counts as %d bytes", gain)
	}
}

func TestTheFirstUploadBesideSQLiteDoesNotWaitForTheNextTest(t *testing.T) {
	testkit.NeedPrograms(t, "lsattr", "mkfs.ext4")
	dir := sickfs.Tmpfs(t, t.TempDir()).Dir + "/data"
	sh := func(script string) error {
		return exec.CommandContext(t.Context(), "sh", "-ec", script, dir, t.TempDir()+"/image").Run() //nolint:gosec // The scripts are those below.
	}
	must(t, sh(`mkdir "$0"; mkfs.ext4 -q "$1" 16M; mount -o loop "$1" "$0"; printf 'SQLite format 3\0' >"$0/n.db"`))
	defer func() { _ = sh(`umount -l "$0"`) }()
	h := New(proof.Plan{Enabled: true, Groups: []proof.Group{{Mounts: []catalog.FS{{Dir: dir}}}},
		Synced: map[string][]config.SyncDir{dir: {{Dir: dir, Sync: true}}}}, nil, nil, (*exec.Cmd).Start)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	must(t, h.FollowNewFiles(t.Context(), dir, running.Go))
	h.space(t.Context(), dir)
	must(t, sh(`lsattr -ld "$0" | grep -q Synchronous_Directory_Updates; echo text >"$0/upload"`))
	must(t, sh(`for i in $(seq 200); do lsattr -l "$0/upload" | grep -q Synchronous_Updates && exit; sleep 0.05; done; false`))
}

type stoppedService struct{ Units }

func (stoppedService) Writers(context.Context, resource.Group) ([]writes.Service, error) {
	return []writes.Service{{Name: "ftpd"}}, nil
}

func TestFilesOutsideTheMirrorAreRememberedWhileTheServiceIsStopped(t *testing.T) {
	h := New(proof.Plan{Groups: []proof.Group{{}}}, make([]resource.Group, 1), stoppedService{}, (*exec.Cmd).Start)
	h.Strays.Set("ftpd", []string{"/srv/upload"})
	if d := h.data(t.Context(), proof.Target{}); d.Error != "" || !slices.Equal(h.Strays.All()["ftpd"], []string{"/srv/upload"}) {
		t.Errorf("got %+v, and the files %v", d, h.Strays.All())
	}
}
