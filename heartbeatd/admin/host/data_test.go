package host

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/admin/storage/disks"
	"example.org/classicha.git/heartbeatd/catalog/services"
)

func sh(t *testing.T, dir, script string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "PATH="+os.Getenv("PATH")+":/usr/sbin:/sbin")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

func TestCompareTrees(t *testing.T) {
	for damage, want := range map[string]string{
		":":                                  "",
		"mkdir lost+found":                   "",
		"rm sub/file":                        "no such file",
		"chmod 700 .":                        "mode",
		"echo more >>sub/file":               "contents",
		"ln -sfn elsewhere link":             "target",
		"rm hard; cp -a sub/file hard":       "separate file",
		"truncate -s 1M sparse":              "contents",
		"cat tagged >t; cp t u; mv u tagged": "attributes",
		"printf x | dd of=sparse bs=1 seek=2000000 conv=notrunc": "contents",
	} {
		dir := t.TempDir()
		sh(t, dir, "mkdir -m 755 a; cd a; mkdir sub; echo data >sub/file; ln sub/file hard; ln -s sub link; truncate -s 3M sparse; mkfifo fifo; : >tagged")
		if err := unix.Setxattr(dir+"/a/tagged", "user.tag", []byte("1"), 0); err != nil && want == "attributes" {
			t.Logf("%s has no extended attributes: %v", dir, err)
			continue
		}
		sh(t, dir, "cp -a a b; cd b; "+damage)
		if err := newComparison(new(atomic.Int64)).trees(t.Context(), dir+"/a", dir+"/b", nil); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("after %q: %v, want %q", damage, err, want)
		}
	}
}

// function runs a function of a script file in a directory, without the lock of a step. stubs are further functions.
func function(t *testing.T, dir, file, stubs string, call string) string {
	t.Helper()
	common, _ := scripts.ReadFile("scripts/common.sh")
	text, _ := scripts.ReadFile("scripts/" + file + ".sh")
	return sh(t, dir, "sync() { :; }\n"+string(common)+string(text)+stubs+"\n"+call)
}

// TestZeroingDoesNotTrustADiscard plays a disk that cannot punch holes, and that accepts a discard and keeps its data.
func TestZeroingDoesNotTrustADiscard(t *testing.T) {
	dir := t.TempDir()
	out := function(t, dir, "data", `keeps_space() { false; }; fallocate() { return 1; }; blkdiscard() { [ "$1" != --zeroout ] || head -c "$5" /dev/zero >"$6"; }`,
		"yes | head -c 1048576 >disk; zero disk 0 1048576")
	if data, _ := os.ReadFile(filepath.Join(dir, "disk")); out != "\n1048576\n" || len(data) != 1<<20 || strings.Trim(string(data), "\x00") != "" {
		t.Errorf("the disk is not zeroed; the script printed %q", out)
	}
}

func TestZeroingTakesLargeStepsOnlyWhileTheyAreCheap(t *testing.T) {
	const size = 8 << 40
	out := function(t, t.TempDir(), "data", `read_clock() { now=0; }; date() { echo 0; }; cmp() { :; }; blkdiscard() { echo "$2" "$4" discarded; }
fallocate() { [ "$3" -lt $(((8 << 40) - (1 << 30))) ] && [ "$3" != $((255 << 28)) ] && echo "$3" "$5" punched; }`, fmt.Sprint("zero disk 0 ", int64(size)))
	var next int64
	steps := strings.Split(out, "\n")
	for _, step := range steps[:len(steps)-3] {
		var at, length int64
		var how string
		if _, err := fmt.Sscan(step, &at, &length, &how); err != nil || at != next || how == "discarded" && length > 256<<20 {
			t.Fatalf("%q follows %d: %v", step, next, err)
		}
		next += length
	}
	if next != size || len(steps) > 200 {
		t.Errorf("%d steps have zeroed %d bytes", len(steps), next)
	}
}

func TestAFileStaysAllocated(t *testing.T) {
	dir := t.TempDir()
	out := function(t, dir, "data", "order_after_mount() { :; }", `file=$PWD/new/disk; allocate "$file" 1048576; file=$PWD/new/disk
		echo data | dd of=$file conv=notrunc status=none; allocate "$file" 3145728; file=$PWD/new/disk; head -n 1 $file
		zero "$file" 0 3145728 >/dev/null; cmp -n 3145728 $file /dev/zero; stat -c '%a %s' $file; echo $(($(stat -c '%b * %B >= %s' $file)))`)
	if out != "data\n600 3145728\n1\n" {
		t.Errorf("the script printed %q", out)
	}
	disk := parseFacts(function(t, dir, "facts", "", `set +e; disk "$PWD/new/disk"`), Inquiry{}).Disk
	missing := parseFacts(function(t, dir, "facts", "", `set +e; disk "$PWD/no/disk"`), Inquiry{}).Disk
	if f := disk.File; disk.Size != 3<<20 || disk.Dirty || f == nil || !f.Exists || f.Allocated < disk.Size || f.Obstacle != "" || disk.ID != missing.Planned(3<<20).ID {
		t.Errorf("the file is %+v with %+v", disk, f)
	}
	if f := missing.File; missing.Size != 0 || f == nil || f.Exists || f.Free == 0 || f.Type == "" {
		t.Errorf("a missing file is %+v with %+v", missing, f)
	}
}

func TestRetireAndReopen(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	dir := t.TempDir()
	after := func(call string) (listing, fingerprint string) {
		return function(t, dir, "data", "", call+"; stat -c %a data; ls data"), function(t, dir, "facts", "", "fingerprint data")
	}
	listing, fingerprint := after("create data; chmod 750 data; echo data >data/file")
	if got, sum := after("retire /dev/sdb data; retire /dev/sdb data"); got != "0\n"+services.StaleNote+"\nfile\n" || sum != fingerprint {
		t.Errorf("retired: %q with %q, want %q", got, sum, fingerprint)
	}
	if got, sum := after("reopen data"); got != listing || sum != fingerprint {
		t.Errorf("reopened: %q with %q, want %q with %q", got, sum, listing, fingerprint)
	}
}

// diskTools take a file for a disk. wipefs sees nothing, as that of util-linux 2.40 does on a disk that drbdd has written.
// dd cannot read directly, like that of uutils. The flush of the disk "busy" times out.
const diskTools = `wipefs() { :; }; udevadm() { :; }; rm() { :; }; timeout() { shift; "$@"; }
blockdev() { case $* in '--flushbufs busy') return 124 ;; --getsize64*) stat -c %s "$2" ;; esac; }
dd() { case $* in *iflag=direct* | if=bad*) echo "dd: I/O error" >&2; return 1 ;; esac; command dd "$@"; }`

func TestOnlyABadDiskIsUnreadable(t *testing.T) {
	dir := t.TempDir()
	sh(t, dir, "truncate -s 1M good busy bad")
	for disk, want := range map[string]string{"good": "", "busy": "", "bad": "dd: I/O error"} {
		out := function(t, dir, "mirror", diskTools+"; drbdsetup() { :; }; drbdmeta() { :; }", "inspect 0 /dev/drbd0 "+disk+" "+disk+" internal")
		if got := parseCopy(disks.Copy{}, out).ReadError; got != want {
			t.Errorf("the %s disk has the error %q", disk, got)
		}
	}
	if out := function(t, dir, "mirror", diskTools, "(wipe bad) 2>&1 || echo refused"); !strings.Contains(out, "I/O error") || !strings.HasSuffix(out, "refused\n") {
		t.Errorf("a disk that cannot be read was taken for one without metadata: %s", out)
	}
}

func TestMetadataIsFoundAndErasedWithoutWipefs(t *testing.T) {
	dir, disk := t.TempDir(), make([]byte, 2*4096+512)
	copy(disk[4096+59:], "x\x83\x74\x02\x6cy")
	if err := os.WriteFile(filepath.Join(dir, "disk"), disk, 0o600); err != nil {
		t.Fatal(err)
	}
	function(t, dir, "standalone", diskTools, "has_metadata disk; forget_mirror 0 disk; ! has_metadata disk")
	copy(disk[4096+60:], make([]byte, 4))
	if data, _ := os.ReadFile(filepath.Join(dir, "disk")); string(data) != string(disk) {
		t.Error("exactly the magic number must be erased")
	}
}
