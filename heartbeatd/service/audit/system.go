package audit

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/rt"
	"example.org/classicha.git/heartbeatd/node/writes"
	"example.org/classicha.git/heartbeatd/service/vm"
	"example.org/classicha.git/internal/mounts"
	"example.org/classicha.git/internal/proc"
)

// System returns the running system as a Host, for the configuration in confDir.
func System(name, confDir string, mirrors func() config.Mirrors) *Host {
	h := &Host{Name: name, ConfDir: confDir, InUse: confDir == config.HADir, Mirrors: mirrors, Attached: attached, Beneath: beneath, Ask: ask, Libvirt: new(vm.Local(name))}
	h.AskAsNobody, h.Observe = askAsNobody, func(q writes.Query) []writes.Usage { return writes.Observe(context.Background(), q) }
	h.Package, h.Inspect, h.Greet, h.Identity = packageOf, inspect, greet, identity
	if self, err := os.Executable(); err == nil && strings.HasSuffix(path.Dir(self), "/libexec/heartbeat") {
		h.HelperDir = path.Dir(self)
	}
	table, _ := mounts.Read(mounts.Self)
	h.Damage = damageIn(table)
	for _, m := range table {
		h.Mounts = append(h.Mounts, Mount{Source: m.Source, Dir: m.Mountpoint, Type: m.FSType})
	}
	if info, err := os.Lstat("/run/systemd/system"); err == nil && info.IsDir() {
		h.Show = cachedShow()
	}
	return h
}

// commandTimeout bounds each program that the audit runs.
const commandTimeout = 10 * time.Second

func output(name string, args ...string) (string, error) {
	res := proc.Run(context.Background(), proc.Command{Path: name, Args: args, Timeout: commandTimeout, MaxOutput: 4 << 20, Start: rt.Starter{}.Start})
	return res.Stdout, res.Failure()
}

// lookPath also finds a program for a user whose PATH lacks the directories of daemons.
func lookPath(program string) (file string, err error) {
	for _, dir := range []string{"", "/usr/sbin/", "/usr/libexec/"} {
		if file, err = exec.LookPath(dir + program); err == nil {
			break
		}
	}
	return file, err
}

func ask(program string, args ...string) (string, error) {
	file, err := lookPath(program)
	if err != nil {
		return "", exec.ErrNotFound
	}
	return output(file, args...)
}

func askAsNobody(program string, args ...string) (string, error) {
	file, err := lookPath(program)
	if err != nil || os.Geteuid() != 0 {
		return ask(program, args...)
	}
	return output("setpriv", append([]string{"--reuid=65534", "--regid=65534", "--clear-groups", file}, args...)...)
}

func cachedShow() func(string) Unit {
	known := map[string]Unit{}
	return func(name string) Unit {
		if u, ok := known[name]; ok {
			return u
		}
		var u Unit
		if text, err := output("systemctl", "show", "--no-pager", "-p", unitProperties, "--", name); err == nil {
			u = ParseUnit(text)
		}
		known[name] = u
		return u
	}
}

func attached(resource string) bool {
	states, err := output("drbdadm", "dstate", resource)
	for line := range strings.Lines(states) {
		if local, _, ok := strings.Cut(line, "/"); !ok || local == "Diskless" {
			return false
		}
	}
	return err == nil && states != ""
}

// beneath clones the mount that holds the parent of dir, without the mounts below it. The clone is attached to no
// mount table, so no other process sees it, and it disappears with its descriptor.
func beneath(dir string) (string, func(), error) {
	fd, err := unix.OpenTree(unix.AT_FDCWD, path.Dir(dir), unix.OPEN_TREE_CLONE|unix.OPEN_TREE_CLOEXEC)
	if err != nil {
		return "", nil, fmt.Errorf("looking under the mount: %w", err)
	}
	return fmt.Sprintf("/proc/self/fd/%d/%s", fd, path.Base(dir)), func() { _ = unix.Close(fd) }, nil
}

// ParseUnit reads what "systemctl show" prints about one unit.
func ParseUnit(text string) Unit {
	u := Unit{}
	for line := range strings.Lines(text) {
		property, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		if property == "EnvironmentFiles" || property == "TimersMonotonic" { // They have one line for each value.
			value = u[property] + " " + value
		}
		u[property] = value
	}
	return u
}
