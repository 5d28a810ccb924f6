package install

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"example.org/classicha.git/tests/internal/machines"
	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
)

const repo = "../.."

// made is what all tests share.
var made struct {
	packages sync.Once
	remove   []func()
	dir      string // of the packages
	stage    string // what "make install" installs
	err      error
}

func TestMain(m *testing.M) {
	machines.Isolate()
	code := m.Run()
	for _, f := range made.remove {
		f()
	}
	os.Exit(code)
}

func scratch() (string, error) {
	dir, remove, err := lab.Scratch("hb-install-")
	if err == nil {
		made.remove = append(made.remove, remove)
	}
	return dir, err
}

// build makes the packages, and installs beside them what they are made of.
func build(t *testing.T) {
	t.Helper()
	testkit.NeedSystem(t)
	made.packages.Do(func() {
		dir, err := scratch()
		if err != nil {
			made.err = err
			return
		}
		made.dir, made.stage = filepath.Join(dir, "packages"), filepath.Join(dir, "stage")
		formats := ""
		if onlyDebs() {
			formats = " FORMATS=deb"
		}
		packages := strings.Join(commands(t, "build"), "\n") // The guide's own command, but elsewhere.
		if onlyDebs() && os.Getenv(machines.PackagesEnv) != "" {
			packages = fmt.Sprintf(`cp -r "$%s" %q`, machines.PackagesEnv, made.dir)
		}
		for _, c := range []struct{ text, flags string }{
			{packages, "-s -- PACKAGES=" + made.dir + formats},
			{"make -o build install", "-s -- DESTDIR=" + made.stage},
		} {
			cmd := exec.Command("flock", "Makefile", "sh", "-e", "-c", c.text) // Several playgrounds may share bin/.
			cmd.Dir, cmd.Env = repo, append(os.Environ(), "MAKEFLAGS="+c.flags)
			if out, err := cmd.CombinedOutput(); err != nil {
				made.err = fmt.Errorf("%s: %w\n%s", c.text, err, out)
				return
			}
		}
	})
	if made.err != nil {
		t.Fatal(made.err)
	}
}

// onlyDebs saves the time for the .rpm files in the stages that boot machines.
func onlyDebs() bool { return os.Getenv("INSTALL_SYSTEMD") != "" }

// pack finds the one package of a name.
func pack(t *testing.T, name, format string) string {
	t.Helper()
	if format != "deb" && onlyDebs() {
		t.Skip("make guides runs it")
	}
	build(t)
	found, _ := filepath.Glob(filepath.Join(made.dir, name+"?[0-9]*."+format))
	if len(found) != 1 {
		t.Fatalf("packages of %s: %q, want one", name, found)
	}
	return found[0]
}

// needSystemd skips the test if no machine can be booted, and otherwise runs it in parallel.
func needSystemd(t *testing.T) {
	t.Helper()
	machines.Require(t)
	t.Parallel()
}
