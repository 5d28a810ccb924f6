package bringup

import (
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/internal/admin/storage"
)

func shell(t *testing.T, dir, script string) string {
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
		shell(t, dir, "mkdir -m 755 a; cd a; mkdir sub; echo data >sub/file; ln sub/file hard; ln -s sub link; truncate -s 3M sparse; mkfifo fifo; : >tagged")
		if err := unix.Setxattr(dir+"/a/tagged", "user.tag", []byte("1"), 0); err != nil && want == "attributes" {
			t.Logf("%s has no extended attributes: %v", dir, err)
			continue
		}
		shell(t, dir, "cp -a a b; cd b; "+damage)
		if err := compareTrees(t.Context(), dir+"/a", dir+"/b"); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("after %q: %v, want %q", damage, err, want)
		}
	}
}

// local runs the scripts of a job on this machine, without the lock of Cluster.change.
func local(t *testing.T, job storage.Job) func(script string) string {
	t.Helper()
	job.Nodes = []storage.Node{{Name: "here"}}
	c, scratch := &Cluster{Job: &job, Out: io.Discard}, t.TempDir()
	return func(script string) string {
		t.Helper()
		out, err := c.run(context.Background(), 0, "set -e; scratch="+scratch+"/mirror\n"+script)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
}

// TestZeroingDoesNotTrustADiscard plays a disk that cannot punch holes, and that accepts a discard and keeps its data.
func TestZeroingDoesNotTrustADiscard(t *testing.T) {
	disk := filepath.Join(t.TempDir(), "disk")
	run := local(t, storage.Job{Disk: disk})
	out := run(`yes | head -c 1048576 >"$disk"
fallocate() { return 1; }
blkdiscard() { [ "$1" != --zeroout ] || head -c "$5" /dev/zero >"$6"; }
at=0 size=1048576` + zeroScript)
	if data, _ := os.ReadFile(disk); lastLine(out) != "1048576" || len(data) != 1<<20 || strings.Trim(string(data), "\x00") != "" {
		t.Errorf("the disk is not zeroed; the script printed %q", out)
	}
}

func TestRetireAndReopen(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	run := local(t, storage.Job{Mount: t.TempDir()})
	const look = "\nstat -c %a \"$dir\"; ls \"$dir\"; fingerprint"
	before := run(`chmod 2750 "$dir"; echo data >"$dir/file"` + look)
	retired := run(retireScript + "\n" + retireScript + look)
	if !strings.HasPrefix(retired, "2000\n"+noteName+"\nfile\n") && !strings.HasPrefix(retired, "0\n"+noteName+"\nfile\n") || lastLine(retired) != lastLine(before) {
		t.Errorf("retired:\n%s\nbefore:\n%s", retired, before)
	}
	if after := run(reopenScript + look); after != before {
		t.Errorf("reopened:\n%s\nbefore:\n%s", after, before)
	}
}

func TestSuperblockOfMkfs(t *testing.T) {
	const uuid = "01234567-89ab-4def-8123-456789abcdef"
	text := shell(t, t.TempDir(), "mkfs.ext4 -q -U "+uuid+" -M /srv image 4M >/dev/null; tune2fs -C 3 image >/dev/null; od -An -v -tx1 -j1024 -N200 image | tr -d ' \n'")
	if d := parseFacts("fact superblock "+text, 0).Disk; d.UUID != uuid || d.LastMounted != "/srv" || d.Mounts != 3 {
		t.Errorf("%+v", d)
	}
}

func FuzzParseFacts(f *testing.F) {
	f.Add("fact address eth0 192.0.2.11/24\nfact kind 0 unit\nfact running 7 x\nfact unit -1\nfact superblock 00\nfact id user a 1\nsh: 1: not found\n")
	f.Fuzz(func(t *testing.T, out string) {
		facts := parseFacts(out, 2)
		if len(facts.Services) != 2 || facts.Systemd && !strings.Contains(out, "fact systemd") {
			t.Errorf("%q: %+v", out, facts)
		}
	})
}

func TestManualStepsWriteOnlyToANewMirror(t *testing.T) {
	dir := t.TempDir()
	shell(t, dir, `for p in mkfs.ext4 mkdir mount cp umount; do printf '#!/bin/sh\necho ran %s\n' $p >$p; chmod +x $p; done`)
	for state, want := range map[string]int{"Inconsistent/Inconsistent": 5, "UpToDate/UpToDate": 0, "Inconsistent/UpToDate": 0, "Inconsistent/DUnknown": 0, "": 0} {
		script := "set +e; PATH=$PWD; drbdadm() { echo " + state + "; }\n"
		for _, c := range ManualSteps(&storage.Job{Disk: "/dev/sdb", Mount: "/srv"}, true, 0) {
			if strings.Contains(c.Line, "/dev/drbd0") {
				script += c.Line + "\n"
			}
		}
		if out := shell(t, dir, script+":"); strings.Count(out, "ran ") != want {
			t.Errorf("with the disk states %q, want %d commands:\n%s", state, want, out)
		}
	}
}
