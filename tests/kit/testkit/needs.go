package testkit

import (
	"os"
	"os/exec"
	"testing"
)

// SystemEnv is set by tests/debian.sh for the commands that run in the test system.
const SystemEnv = "HA_TEST_SYSTEM"

// MissingSystem says why a system test cannot run, or is empty. System tests take minutes and rely on Debian's packages
// in their stock configuration, so they do not run on the host.
func MissingSystem() string {
	if os.Getenv(SystemEnv) == "" {
		return "this needs the test system of tests/debian.sh; make test-system runs it"
	}
	return ""
}

// NeedSystem skips a system test outside the test system.
func NeedSystem(t testing.TB) {
	t.Helper()
	if why := MissingSystem(); why != "" {
		t.Skip(why)
	}
}

// NeedRoot skips the test for an ordinary user.
func NeedRoot(t testing.TB) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("this needs root")
	}
}

// NeedPrograms skips the test unless all these programs are in PATH.
func NeedPrograms(t testing.TB, names ...string) {
	t.Helper()
	for _, name := range names {
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("this needs the program %s", name)
		}
	}
}
