package install

import (
	"debug/buildinfo"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/internal/release"
	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
)

// TestGoInstall runs the guide's "go install" commands. Both programs must know their version and commit, and
// install themselves. The URL leads to a repository on this disk, the other modules come from the cache
// of this machine, and all runs without a network.
//
// Go asks for the module by git alone. For a package it also asks the host of the URL whether that is
// a module, so the package is installed from what the first command has put into the cache.
func TestGoInstall(t *testing.T) {
	testkit.NeedSystem(t)
	t.Parallel()
	if why := lab.Missing(); why != "" {
		t.Skip(why) // only root can take the network away
	}
	if err := exec.Command("git", "-C", repo, "rev-parse").Run(); err != nil {
		t.Skip("the sources are no git repository")
	}
	cache, err := exec.Command("go", "env", "GOMODCACHE", "GOCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}
	caches := strings.Fields(string(cache))
	dir := t.TempDir()
	const (
		module  = "example.org/classicha.git"
		sources = `set -e; mkdir "$1/src" "$1/home"; git ls-files -z --cached --others --exclude-standard | xargs -0 sh -c 'for f; do [ ! -f "$f" ] || printf "%s\0" "$f"; done' sh |
			tar --null -T - -cf - | tar -C "$1/src" -xf -
			cd "$1/src"; git init -q; git add -A; git -c user.name=test -c user.email=test@localhost commit -qm sources`
		install = `set -e
			GOPRIVATE=example.org go mod download -x "$1@latest"
			GOPROXY="file://$GOMODCACHE/cache/download,$GOPROXY"
			sudo() { "$@" DESTDIR="$PWD/to"; }
			eval "$2"`
	)
	cmd := exec.Command("sh", "-c", sources, "sh", dir)
	cmd.Dir = repo
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	config := fmt.Sprintf("[protocol]\nallow = never\n[protocol \"file\"]\nallow = always\n[url \"file://%s/src\"]\ninsteadOf = https://example.org/classicha\n", dir)
	if err := os.WriteFile(dir+"/home/.gitconfig", []byte(config), 0o644); err != nil {
		t.Fatal(err)
	}
	cmd = exec.Command("sh", "-c", install, "sh", module, strings.Join(commands(t, "go"), "\n"))
	cmd.Dir = dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + dir + "/home", "GOPROXY=file://" + filepath.Join(caches[0], "cache/download"), "GOSUMDB=off", "GOTOOLCHAIN=local",
		"GOMODCACHE=" + dir + "/mod", "GOCACHE=" + caches[1], "GOFLAGS=-modcacherw -trimpath"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if strings.Contains(string(out), "go-get=1") {
		t.Errorf("go asked a host:\n%s", out)
	}
	commit, err := exec.Command("git", "-C", dir+"/src", "rev-parse", "--short=12", "HEAD").Output()
	noError(t, err)
	for name, as := range map[string]string{"heartbeatd": "Heartbeat 3.0.6", "drbdd": "DRBD 8.4.11"} {
		if want := name + " " + release.Version + " is installed in " + dir + "/to"; !strings.Contains(string(out), want) {
			t.Errorf("the output lacks %q:\n%s", want, out)
		}
		path := dir + "/to/usr/sbin/" + name
		want := fmt.Sprintf("\n%s %s, behaves as %s (commit %.12s)\n", name, release.Version, as, commit)
		if got, err := exec.Command(path, "--version").Output(); err != nil || !strings.HasSuffix(string(got), want) {
			t.Errorf("%s --version: got %q (%v), want %q", name, got, err, want)
		}
		info, err := buildinfo.ReadFile(path)
		noError(t, err)
		if !slices.Contains(info.Settings, debug.BuildSetting{Key: "CGO_ENABLED", Value: "0"}) {
			t.Errorf("%s was built with cgo, unlike the program that make builds", name)
		}
	}
}
