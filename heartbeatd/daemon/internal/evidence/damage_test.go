package evidence

import (
	"os"
	"os/exec"
	"testing"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/fsdamage"
	"example.org/classicha.git/heartbeatd/status/proof"
	"example.org/classicha.git/tests/kit/sickfs"
	"example.org/classicha.git/tests/kit/testkit"
)

// mounted returns a Host for an empty mount point, and a function that runs a script with that in $0 and an image in $1.
func mounted(t *testing.T) (h *Host, dir string, sh func(script string)) {
	dir, image := sickfs.Tmpfs(t, t.TempDir()).Dir+"/data", t.TempDir()+"/image"
	must(t, os.Mkdir(dir, 0o755))
	h = New(proof.Plan{Enabled: true, Groups: []proof.Group{{Mounts: []catalog.FS{{Dir: dir}}}}}, nil, nil, (*exec.Cmd).Start)
	h.ShutdownNotes = t.TempDir() + "/notes"
	return h, dir, func(script string) {
		t.Helper()
		if out, err := exec.Command("sh", "-ec", script, dir, image).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", script, err, out)
		}
	}
}

func TestErrorsOfExt4LastUntilItsRepair(t *testing.T) {
	testkit.NeedPrograms(t, "debugfs")
	h, dir, sh := mounted(t)
	want := func(damaged bool, stopped string) {
		t.Helper()
		fault, got := h.StorageFault(t.Context(), 0)
		if s := h.space(t.Context(), dir); (s.Errors > 0) != damaged || got != stopped || (fault == ShutDown) != (stopped != "") {
			t.Fatalf("got %+v, and %q must be mounted again", s, got)
		}
	}
	const mount, unmount = `mount -o loop "$1" "$0";`, `umount "$0";`
	sh(`mkfs.ext4 -q -e remount-ro "$1" 16M;` + mount + `echo text >"$0/report";` + unmount + `debugfs -w -R "clri report" "$1";` + mount)
	defer sh(unmount)
	want(false, "")
	sh(`! cat "$0/report"`)
	want(true, dir)
	sh(unmount + mount)
	want(true, "")
	sh(unmount + `e2fsck -fy "$1" || e2fsck -fn "$1";` + mount)
	want(false, "")
}

// ext4 would turn read-only again, and the service would crash after each start.
func TestProbesDoNotSearchAnExt4WithErrors(t *testing.T) {
	testkit.NeedPrograms(t, "debugfs")
	probes := map[string]struct {
		aspect                 proof.Aspect
		before, damaged, after string // These scripts run before and after the damage, and after the probe.
	}{
		"owners":        {proof.OfOwners, "", "", ""},
		"storage":       {proof.NoAspect, "", "", `! findmnt -O sync "$0"`},
		"without flags": {proof.NoAspect, `chattr -S "$0";`, "", `findmnt -O sync,errors=remount-ro,nodev "$0"`},
		"read-only":     {proof.NoAspect, `chattr -S "$0";`, `mount -o remount,ro "$0"`, `findmnt -no FS-OPTIONS "$0" | grep ^ro,`},
	}
	for name, probe := range probes {
		t.Run(name, func(t *testing.T) {
			h, dir, sh := mounted(t)
			h.plan.Groups[0].Mounts[0].Device, h.observers = "/dev/drbd0", make([]observer, 1)
			h.plan.Synced = map[string][]config.SyncDir{dir: {{Dir: dir, Sync: true}}}
			const mount, unmount = `mount -o loop,nodev,errors=remount-ro "$1" "$0";`, `umount "$0";`
			sh(`mkfs.ext4 -q "$1" 16M;` + mount + `mkdir "$0/old"`)
			defer sh(unmount)
			h.space(t.Context(), dir) // It sets the flags.
			sh(probe.before + unmount + `debugfs -w -R "clri old" "$1";` + mount + `! ls "$0/old" || exit;` + unmount + mount + probe.damaged)
			result := h.Probe(t.Context(), proof.Target{Aspect: probe.aspect, Dir: dir})
			if fault, stopped := h.StorageFault(t.Context(), 0); stopped != "" && probe.damaged == "" {
				t.Errorf("the probe gives %+v, and then the file system is %q", result, fault)
			}
			sh(probe.after)
		})
	}
}

func TestShutdownOfXFSIsNoted(t *testing.T) {
	testkit.NeedPrograms(t, "mkfs.xfs", "xfs_io")
	h, dir, sh := mounted(t)
	sh(`truncate -s 300M "$1"; mkfs.xfs -q "$1"; mount -o loop "$1" "$0"`)
	defer sh(`umount "$0"`)
	if s := h.space(t.Context(), dir); s.Outcome != proof.Measured || fsdamage.Noted(h.ShutdownNotes, dir) {
		t.Fatalf("a healthy one gives %+v", s)
	}
	sh(`xfs_io -x -c shutdown "$0"`)
	if fault, stopped := h.StorageFault(t.Context(), 0); fault != ShutDown || stopped != dir || !fsdamage.Noted(h.ShutdownNotes, dir) {
		t.Errorf("%q must be mounted again", stopped)
	}
}
