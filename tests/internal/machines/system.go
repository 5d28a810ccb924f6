package machines

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// System is a Debian system in a directory. Its methods end the test if they fail.
type System struct {
	t   testing.TB
	dir string
}

// NewSystem creates a minimal system without systemd, and removes it at the end of the test.
// The host must have the additional packages. They are copied, and their maintainer scripts do not run.
func NewSystem(t testing.TB, packages ...string) *System {
	t.Helper()
	RequireDebian(t)
	s := &System{t, filepath.Join(scratch(t), "root")}
	must(t, unpackBase(s.dir, packages))
	s.Run("sh", "-ec", baseScript)
	return s
}

// Try runs a program in the system, in namespaces of its own, and returns its output.
// Every process that the program starts ends with it.
func (s *System) Try(stdin string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 8*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "/bin/sh", append([]string{"-c", `mount -t proc proc /proc && "$@"`, "sh"}, args...)...)
	cmd.Dir = "/"
	cmd.Env = Environment()
	cmd.Stdin = strings.NewReader(stdin)
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Chroot: s.dir, Unshareflags: unix.CLONE_NEWNS, Pdeathsig: syscall.SIGKILL,
		Cloneflags: unix.CLONE_NEWPID | unix.CLONE_NEWNET | unix.CLONE_NEWUTS | unix.CLONE_NEWIPC,
	}
	out, err := cmd.CombinedOutput()
	return string(bytes.TrimSpace(out)), err
}

// Environment returns the environment of the commands that run in a system or on a machine.
func Environment() []string {
	return []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root", "LC_ALL=C", "DEBIAN_FRONTEND=noninteractive", "HA_EMERGENCY=log"}
}

// Run is like Try without input, but the program must succeed.
func (s *System) Run(args ...string) string {
	s.t.Helper()
	out, err := s.Try("", args...)
	if err != nil {
		s.t.Fatalf("%v: %v\n%s", args, err, out)
	}
	return out
}

// Install installs .deb files of the host with dpkg, and returns its output.
func (s *System) Install(files ...string) string {
	s.t.Helper()
	args := []string{"dpkg", "--install"}
	for _, f := range files {
		s.CopyIn(f)
		args = append(args, "/root/"+filepath.Base(f))
	}
	out := s.Run(args...)
	s.t.Logf("%s", out)
	return out
}

// CopyIn copies a file of the host to /root.
func (s *System) CopyIn(file string) {
	s.t.Helper()
	data, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(s.Path("/root/"+filepath.Base(file)), data, 0o644)
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

// Path returns the host's path of a file of the system.
func (s *System) Path(name string) string { return filepath.Join(s.dir, name) }

// Has reports whether a file exists.
func (s *System) Has(name string) bool {
	_, err := os.Lstat(s.Path(name))
	return err == nil
}

// Read returns the contents of a file.
func (s *System) Read(name string) string {
	s.t.Helper()
	data, err := os.ReadFile(s.Path(name))
	if err != nil {
		s.t.Fatal(err)
	}
	return string(data)
}

// Write creates or replaces a file, and creates its directory if necessary.
func (s *System) Write(name, text string, mode os.FileMode) {
	s.t.Helper()
	err := os.MkdirAll(filepath.Dir(s.Path(name)), 0o755)
	if err == nil {
		err = os.WriteFile(s.Path(name), []byte(text), mode)
	}
	if err == nil {
		err = os.Chmod(s.Path(name), mode)
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

// Want checks that all the files exist, or that none does. The test continues after a failure.
func (s *System) Want(exist bool, names ...string) {
	s.t.Helper()
	for _, name := range names {
		if s.Has(name) != exist {
			s.t.Errorf("%s exists: %v, want %v", name, !exist, exist)
		}
	}
}
