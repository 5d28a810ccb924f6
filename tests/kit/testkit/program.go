package testkit

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

// ProgramsEnv names a directory with a heartbeatd and a drbdd to use instead, such as builds with the race detector.
const ProgramsEnv = "HA_TEST_PROGRAMS"

// The directory and the environment at startup, because tests change both.
var (
	startDir, _ = os.Getwd()
	startEnv    = os.Environ()
	goCommand   = exec.Command("go").Path
)

// programs maps a program's name to the function that builds it once.
var programs sync.Map

// Program returns the path of heartbeatd or drbdd, built from this checkout. The file is in Go's build cache, where all
// test packages share it: do not change it, and copy it if another user must run it.
func Program(t TB, name string) string {
	t.Helper()
	path, err := Build(name)
	if err != nil {
		t.Fatalf("%v", err)
	}
	return path
}

// Build is Program for callers that have no test.
func Build(name string) (string, error) {
	if dir := os.Getenv(ProgramsEnv); dir != "" {
		return filepath.Join(dir, name), nil
	}
	once, _ := programs.LoadOrStore(name, sync.OnceValues(func() (string, error) { return build(name) }))
	return once.(func() (string, error))()
}

func build(name string) (string, error) {
	repo, err := Repo()
	if err != nil {
		return "", err
	}
	// The lock makes other test packages wait for this build instead of repeating it.
	lock, err := os.Open(filepath.Join(repo, name))
	if err != nil {
		return "", err
	}
	defer func() { _ = lock.Close() }()
	_ = unix.Flock(int(lock.Fd()), unix.LOCK_EX) // Without locks, the work is only done twice.

	// "go run" caches the executable. The call that links it prints a temporary file, and the next call the cached one.
	for range 2 {
		var stderr strings.Builder
		cmd := exec.Command(goCommand, "run", "-trimpath", "-exec", "echo", "./"+name)
		cmd.Dir, cmd.Stderr = repo, &stderr
		cmd.Env = append(append(cmd.Env, startEnv...), "CGO_ENABLED=0")
		out, err := cmd.Output()
		if err != nil {
			return "", fmt.Errorf("build %s: %w\n%s", name, err, &stderr)
		}
		if path, err := exec.LookPath(strings.TrimSpace(string(out))); err == nil {
			return path, nil
		}
	}
	return "", fmt.Errorf("the build cache has no executable %s; run make, and set %s=%s/bin", name, ProgramsEnv, repo)
}

// Repo returns the root directory of the checkout.
func Repo() (string, error) {
	for dir := startDir; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
	}
	return "", fmt.Errorf("there is no go.mod in %s or above it", startDir)
}
