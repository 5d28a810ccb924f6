package storage

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

func TestManualStepsWriteOnlyToANewMirror(t *testing.T) {
	dir := t.TempDir()
	const stubs = `for p in mkfs.ext4 mkdir mount cp umount; do printf '#!/bin/sh\necho ran %s\n' $p >$p; chmod +x $p; done; PATH=$PWD` + "\n"
	for state, want := range map[string]int{"Inconsistent/Inconsistent": 5, "UpToDate/UpToDate": 0, "Inconsistent/UpToDate": 0, "Inconsistent/DUnknown": 0, "": 0} {
		script := stubs + "drbdadm() { echo " + state + "; }\n"
		for _, c := range ManualSteps(&Job{Disk: "/dev/sdb", Mount: "/srv"}, true, 0) {
			if strings.Contains(c.Line, "/dev/drbd0") {
				script += c.Line + "\n"
			}
		}
		cmd := exec.CommandContext(t.Context(), "sh", "-c", script)
		cmd.Dir = dir
		if out, _ := cmd.CombinedOutput(); strings.Count(string(out), "ran ") != want {
			t.Errorf("with the disk states %q, want %d commands:\n%s", state, want, out)
		}
	}
}

// The metadata gets a larger activity log if the default one cannot cover the smaller of the two disks.
func TestMetadataIsSizedForTheDisk(t *testing.T) {
	const small, large = "drbdadm create-md r0", "drbdadm -- --al-stripes=1 --al-stripe-size-kB=512 create-md r0"
	for sizes, want := range map[[2]int64]string{
		{1 << 30, 1 << 30}: small, {5514 << 22, 5514 << 22}: small, {5514<<22 + 512, 5514<<22 + 512}: large, {100 << 30, 20 << 30}: small, {100 << 30, 8 << 40}: large,
	} {
		s := &State{Job: &Job{Disk: "/dev/sdb"}, Facts: []Facts{{Disk: Disk{Size: sizes[0]}}, {Disk: Disk{Size: sizes[1]}}}}
		manual := ManualSteps(s.Job, true, s.MirrorSize())
		if !slices.ContainsFunc(manual, func(m Command) bool { return m.Everywhere && strings.Contains(m.Line, want) }) {
			t.Errorf("disks of %d bytes: the manual steps lack %q: %v", sizes, want, manual)
		}
	}
}

func TestDrbddSettings(t *testing.T) {
	for before, want := range map[DrbddSettings]DrbddSettings{
		"mlock no": "mlock no\nscrub r1 every=30d\n",
		"#scrub r1 every=1d\nscrub r10 every=1d\n": "#scrub r1 every=1d\nscrub r10 every=1d\nscrub r1 every=30d\n",
		"\ufeff scrub\tr1 every=7d\n":              "\ufeff scrub\tr1 every=7d\n",
	} {
		got := before.WithDefault(DefaultScrub, "scrub", "r1").WithDefault(DefaultScrub, "scrub", "r1")
		if got != want || got.Without("scrub", "r1").Has("scrub", "r1") {
			t.Errorf("%q became %q, want %q", before, got, want)
		}
	}
	if got := DrbddSettings("scrub a.b every=1d # x\nscrub a-b every=1d\n").Without("scrub", "a.b"); got != "scrub a-b every=1d\n" {
		t.Errorf("got %q", got)
	}
}

func FuzzDrbddSettings(f *testing.F) {
	f.Add("mlock no\r\nscrub r1 every=1d # x")
	f.Fuzz(func(t *testing.T, text string) {
		if s := DrbddSettings(text); !s.Has("scrub") && s.Without("scrub") != s {
			t.Errorf("%q is changed", text)
		}
		DrbddSettings(text).WithDefault("6", "evict-after").Without("evict-after")
	})
}
