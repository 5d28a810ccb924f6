package e2e

import (
	"os"
	"strings"
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/kit/testkit"
)

// TestHandlers: the scripts for handlers, called by drbdd: while it waits for their end they can ask what it knows.
func TestHandlers(t *testing.T) {
	need(t)
	t.Parallel()
	repo, err := testkit.Repo()
	if err != nil {
		t.Fatal(err)
	}
	sbin, err := rig.Programs(rig.Ours)
	if err != nil {
		t.Fatal(err)
	}
	bin := t.TempDir()
	for name, body := range map[string]string{
		"stonith_admin": "true",
		"lvs":           `case "$*" in *vg_name*) echo vg data 65536.00 ;; *) exit 5 ;; esac`,
		"lvcreate":      `echo "$*" >>` + bin + `/created`,
		"lvremove":      `echo "$*" >>` + bin + `/removed`,
	} {
		if err := os.WriteFile(bin+"/"+name, []byte("#!/bin/sh\n"+body+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	run := "PATH=" + bin + ":" + sbin + ":$PATH " + repo + "/etc/drbd/"
	unsnapshot := bin + "/unsnapshot-resync-target-lvm.sh"
	if err := os.Symlink(repo+"/etc/drbd/snapshot-resync-target-lvm.sh", unsnapshot); err != nil {
		t.Fatal(err)
	}
	c := strings.Replace(conf("", "fencing resource-only;"), "resource r0 {", `resource r0 {
  handlers {
    fence-peer "`+run+`stonith_admin-fence-peer.sh";
    before-resync-target "`+run+`snapshot-resync-target-lvm.sh -a 0 -p 10";
    after-resync-target "PATH=`+bin+`:$PATH `+unsnapshot+`";
  }`, 1)
	r := synced(t, rig.Options{Conf: c})

	r.Step("the cable is cut: the cluster manager resets the peer")
	r.Cut(true)
	r.A.Expect("WFConnection Primary/Unknown UpToDate/Outdated", soon)
	// The log is written beside the state, and may come after it.
	const line = "fence-peer helper returned 7 (peer was stonithed)"
	r.Wait(soon, "the log line "+line, func() bool { return strings.Contains(logOf(t, r.A), line) })

	r.Step("it comes back, and a snapshot of its disk is made before the sync")
	r.A.Do("dd", "if=/dev/urandom", "of=/dev/drbd0", "bs=64k", "count=16", "oflag=direct", "status=none")
	r.Cut(false)
	r.B.Expect(secondary, syncLimit)
	for name, want := range map[string]string{"created": "-s -n data-before-resync -L 7577k vg/data\n", "removed": "-f vg/data-before-resync\n"} {
		r.Wait(soon, name+": "+want, func() bool {
			got, _ := os.ReadFile(bin + "/" + name)
			return string(got) == want
		})
	}
}
