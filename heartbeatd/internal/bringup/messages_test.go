package bringup

import (
	"context"
	"errors"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/internal/admin/storage"
	"example.org/classicha.git/heartbeatd/remote"
)

func pair() *Cluster {
	nodes := []storage.Node{{Name: "serv-a"}, {Name: "serv-b", Addr: netip.MustParseAddr("192.0.2.12")}}
	return &Cluster{Job: &storage.Job{Nodes: nodes, Disk: "/dev/sdb", Mount: "/srv"}, Dir: "/etc/ha.d", Out: io.Discard}
}

func wantError(t *testing.T, err error, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("got %v, want %q", err, part)
		}
	}
}

func TestFullFileSystemsAreObserved(t *testing.T) {
	dir := t.TempDir()
	for statfs, cause := range map[string]string{"9000 9000 4096 900 900": "", "9000 3 4096 900 900": "space", "9000 9000 4096 900 0": "inodes", "9000 9000 4096 0 0": ""} {
		out := local(t, storage.Job{Mount: dir})(observeFunctions + writableFunction +
			`stat() { if [ "$1" = -f ]; then echo ` + statfs + `; else command stat "$@"; fi; }; writable "$dir/not/yet" "$dir"`)
		var want []storage.Unwritable
		if cause != "" {
			want = []storage.Unwritable{{Dir: dir, Cause: cause}}
		}
		if got := parseFacts(out, 0).Unwritable; !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", statfs, got, want)
		}
	}
	if script := pair().observeScript(false, nil); !strings.Contains(script, "\nwritable "+quoteAll([]string{"/srv", "/etc/ha.d"})) {
		t.Errorf("the mount point of the peer is not examined:\n%s", script)
	}
}

func TestFailuresNameTheStep(t *testing.T) {
	for kind := storage.Record; kind <= storage.Check; kind++ {
		if kind.String() == "" {
			t.Errorf("step %d has no name", kind)
		}
	}
	c, steps := pair(), []storage.Step{{Kind: storage.Write, Nodes: []int{0}}}
	c.Write = func() error { return errors.New("no space") }
	wantError(t, c.Apply(t.Context(), &storage.State{}, steps), `the step "write the configuration" failed: no space`)

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	c.Write = func() error { // The command dies of the signal before hb_init has seen it.
		go cancel()
		return errors.New("signal: interrupt")
	}
	wantError(t, c.Apply(ctx, &storage.State{}, steps), `the run was interrupted during the step "write the configuration"`)
}

func TestFailuresOfTheEarlyCheck(t *testing.T) {
	judge := func(place, text string) error {
		return pair().judgeCheck(1, `{"starts":true,"findings":[{"level":"FAIL","place":"`+place+`","text":"`+text+`","remedy":"repair it"}]}`)
	}
	if err := judge("/etc/ha.d/haresources:1", "/dev/sdb has no DRBD metadata on serv-b"); err != nil {
		t.Error(err)
	}
	wantError(t, judge("/etc/ha.d/haresources:1", "there is no interface eth7"), "serv-b: ", "eth7", "-> repair it")
	wantError(t, judge("/etc/ha.d/ha.cf:9", "fence device fence_ipmilan does not work"), "password", "cipher", "corrected --fence", "/etc/ha.d/ha.cf on serv-a", "hb_init --apply")
}

// No heartbeat runs yet, so only hb_init knows that a device which reports a node as off is wrong.
func TestEarlyCheckKnowsThatTheNodesRun(t *testing.T) {
	c := pair()
	c.Job.Fenced = true
	c.Exec = func(ctx context.Context, _, script string) (string, error) {
		const check = `hb_check() { printf '{"findings":[{"level":"FAIL","text":"%s, running: %s"}]}' "$*" "$HA_RUNNING_NODES"; }; `
		out, err := exec.CommandContext(ctx, "sh", "-c", check+script).Output()
		return string(out), err
	}
	wantError(t, c.testConfig(t.Context(), 1), "--fence, running: serv-a serv-b")
}

func TestAdviceForARefusedLogin(t *testing.T) {
	bin := t.TempDir()
	shell(t, bin, `printf '#!/bin/sh\necho "Permission denied (publickey)." >&2; exit 255\n' >ssh; chmod 755 ssh`)
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	c := pair()
	c.Shell = remote.Open(false)
	defer c.Shell.Close()
	err := c.Reach(t.Context())
	wantError(t, err, "ssh-keygen", "ssh root@serv-a cat .ssh/id_ed25519.pub | ssh root@serv-b ")
	if err != nil && strings.Contains(err.Error(), "ssh-copy-id") {
		t.Errorf("root has no password login on Debian: %v", err)
	}
}
