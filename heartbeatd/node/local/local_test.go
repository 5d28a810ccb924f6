package local

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/ctl"
)

func TestBootWait(t *testing.T) {
	proc := fstest.MapFS{
		"10/comm": {Data: []byte("grep\n")}, "10/cmdline": {Data: []byte("grep\x00wait-con-int\x00")},
		"11/comm": {Data: []byte("drbdadm\n")}, "11/cmdline": {Data: []byte("drbdadm\x00status\x00")},
		"12/comm": {Data: []byte("drbdadm-84\n")}, "12/cmdline": {Data: []byte("drbdadm-84\x00wait-con-int\x00")},
	}
	if pid := BootWait(proc); pid != "12" {
		t.Errorf("got PID %q, want 12", pid)
	}
}

func TestAChangedHostNameIsTheCause(t *testing.T) {
	host, _ := os.Hostname()
	short, _, _ := strings.Cut(strings.ToLower(host), ".")
	dir, former := t.TempDir(), short+".former.example.org"
	if err := os.WriteFile(filepath.Join(dir, config.HACfName), []byte("bcast lo\nnode peer "+former+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if p := Cause(ctl.ErrNotRunning, config.ControlSocket, dir); p.Kind != "host_name_unknown" || p.Next[1].Command != "hostnamectl set-hostname "+former {
		t.Errorf("got %+v, want the advice to restore the name", p)
	}
}
