package e2e

import (
	"os"
	"testing"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/kit/testkit"
)

// TestDrbddiskWithBrokenParts runs the script against a real mirror while the things that it calls fail, hang or are missing.
func TestDrbddiskWithBrokenParts(t *testing.T) {
	need(t)
	t.Parallel()
	repo, err := testkit.Repo()
	if err != nil {
		t.Fatal(err)
	}
	r := synced(t, rig.Options{})
	for _, name := range []string{"drbddisk", "hafuncs"} {
		text, err := os.ReadFile(repo + "/resource.d/" + name)
		r.Must(err)
		r.Must(os.WriteFile(r.A.Path("/run/"+name), text, 0o755))
	}
	r.A.Do("sh", "-c", `printf '#!/bin/sh\nexec sleep 600\n' >/run/hangs; chmod +x /run/hangs; echo 'ha_log() { :; }' >/run/shellfuncs`)
	script := func(env, args string, code int, says string) {
		t.Helper()
		r.A.Fails(code, []string{says}, "sh", "-c", "HA_DIR=/run HA_DRBDDISK_TRIES=1 "+env+" timeout 40 sh /run/drbddisk "+args)
	}
	for _, c := range [][2]string{
		{"DRBDADM=false", "r0"}, {"DRBDADM=missing", "r0/0"}, {"DRBDADM=/run/hangs", "r0"}, {"DRBDADM=false", "all"}, {"__DRBD_NODE__=other", "r0"},
		{"DRBDSETUP=false", "r0"}, {"DRBDSETUP=missing", "r0"}, {"DRBDSETUP=/run/hangs", "r0"},
	} {
		env, res := c[0], c[1]
		script(env, res+" status", 0, "running (Primary)")
		script(env, res+" stop", 0, "Success")
		r.A.Expect(secondaries, soon)
		script(env, res+" status", 3, "stopped (Secondary)")
		r.A.Do("drbdadm", "primary", "r0")
	}

	r.Step("without any tool, the kernel's device decides")
	const none = "DRBDADM=missing DRBDSETUP=missing"
	script(none, "r0 status", 4, "cannot determine status, may be running")
	script(none, "r0 stop", 1, "failed")
	script("DRBDSETUP=missing", "r1 stop", 0, "Success")
	r.A.Do("drbdadm", "secondary", "r0")
	r.Wait(soon, "the status file follows", func() bool { return r.A.Run("grep", "Primary", "/run/drbd/proc").Code == 1 })
	script(none, "r0 status", 3, "stopped")
	r.A.Kill()
	script("", "r0 stop", 0, "Success")
	r.A.Start()
}
