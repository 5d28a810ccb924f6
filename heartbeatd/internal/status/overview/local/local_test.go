package local

import (
	"testing"
	"testing/fstest"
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
