package uring

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// TestExplainNamesTheCause checks that the error blames the sysctl only when the sysctl is set.
func TestExplainNamesTheCause(t *testing.T) {
	for _, c := range []struct {
		name, sysctl string
		err          error
		want         string
		blamesSysctl bool
	}{
		{"disabled for all", "2\n", unix.EPERM, "disabled by kernel.io_uring_disabled=2", true},
		{"restricted", "1\n", unix.EPERM, "CAP_SYS_ADMIN", true},
		{"enabled", "0\n", unix.EPERM, "seccomp", false},
		{"no such sysctl", "", unix.EPERM, "seccomp", false},
		{"another error", "2\n", unix.ENOSYS, unix.ENOSYS.Error(), false},
	} {
		file := filepath.Join(t.TempDir(), "io_uring_disabled")
		if c.sysctl != "" {
			if err := os.WriteFile(file, []byte(c.sysctl), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		got := explain(c.err, file)
		blames := strings.Contains(got.Error(), "sysctl kernel.io_uring_disabled=0")
		if !errors.Is(got, c.err) || !strings.Contains(got.Error(), c.want) || blames != c.blamesSysctl {
			t.Errorf("%s: got %q, want %q in it; advice to change the sysctl: want %v", c.name, got, c.want, c.blamesSysctl)
		}
	}
}
