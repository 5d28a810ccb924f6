package flusher

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// PR_SET_NO_NEW_PRIVS is inherited like PR_SET_IO_FLUSHER, but needs no capability. tests/kernel checks the real option.
func TestEveryThreadInherits(t *testing.T) {
	const childEnv = "INHERIT_TEST_CHILD"
	if os.Getenv(childEnv) == "" {
		self, err := os.Executable()
		link := filepath.Join(t.TempDir(), "original-name")
		if err := errors.Join(err, os.Symlink(self, link)); err != nil {
			t.Fatal(err)
		}
		cmd := exec.Command(link, "-test.run=^"+t.Name()+"$")
		cmd.Env = append(os.Environ(), childEnv+"=1")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return
	}
	if err := InheritPrctl(unix.PR_SET_NO_NEW_PRIVS); err != nil {
		t.Fatal(err)
	}
	threads, _ := filepath.Glob("/proc/self/task/*/status")
	if len(threads) < 2 {
		t.Errorf("got the threads %q, want several", threads)
	}
	for _, path := range threads {
		if status, err := os.ReadFile(path); err != nil || !strings.Contains(string(status), "NoNewPrivs:\t1") {
			t.Errorf("%s does not show the option (%v)", path, err)
		}
	}
	if name, _ := os.ReadFile("/proc/self/comm"); string(name) != "original-name\n" {
		t.Errorf("the process name has changed to %q", name)
	}
	if _, ok := os.LookupEnv(nameEnv); ok {
		t.Errorf("child processes would inherit %s", nameEnv)
	}
}

func TestRefusedOptionReturns(t *testing.T) {
	if err := InheritPrctl(-1); !errors.Is(err, unix.EINVAL) {
		t.Errorf("got %v, want EINVAL", err)
	}
}
