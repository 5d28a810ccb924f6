package freezer

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/internal/proc"
)

const freezeFile = "cgroup.freeze"

// Host says where the targets are found.
type Host struct {
	Cgroups string // This is the mount point of cgroup v2. It is empty if there is no freezer.
	Unified bool   // There is no cgroup v1, which a container engine would use instead.
	Guests  string // libvirt keeps the PID files of QEMU here.
	Systemd int    // This is the PID of systemd.
}

// Local returns this host. The freezer needs Linux 5.2, and the root cgroup has none.
func Local() Host {
	h := Host{Guests: "/run/libvirt/qemu", Systemd: 1}
	for i, root := range []string{"/sys/fs/cgroup", "/sys/fs/cgroup/unified"} {
		if f, err := os.OpenFile(filepath.Join(root, "system.slice", freezeFile), os.O_WRONLY, 0); err == nil { //nolint:gosec // The paths are constant.
			_ = f.Close()
			h.Cgroups, h.Unified = root, i == 0
		}
	}
	return h
}

// Cgroup returns the target for the ControlGroup of a unit, and whether it exists.
func (h Host) Cgroup(name string) (Target, bool) {
	dir := filepath.Join(h.Cgroups, name)
	_, err := os.Stat(filepath.Join(dir, freezeFile))
	return Target(dir), err == nil && dir != h.Cgroups
}

// Guest returns the QEMU process of a libvirt guest. Whether it has a cgroup of its own depends on qemu.conf.
func (h Host) Guest(name string) ([]Target, error) {
	file := filepath.Join(h.Guests, name+".pid")
	text, err := os.ReadFile(filepath.Clean(file))
	if err != nil {
		return nil, fmt.Errorf("guest %s has no process that could be frozen: %w", name, err)
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if program := procFile(pid, "comm"); !strings.Contains(program, "qemu") && !strings.Contains(program, "kvm") {
		return nil, fmt.Errorf("process %d of %s is not QEMU", pid, file)
	}
	return []Target{Target(fmt.Sprint("/proc/", pid))}, nil
}

// Container is a running container of Docker or of root's Podman.
type Container struct {
	Target
	ID     string
	Docker bool
}

// containerCgroup matches the cgroup of a container, with the driver systemd or cgroupfs and with any parent.
var containerCgroup = regexp.MustCompile(`^(docker-|libpod-|)([0-9a-f]{64})(\.scope)?$`)

// Containers returns the containers that have a cgroup of their own.
func (h Host) Containers() (list []Container) {
	_ = filepath.WalkDir(h.Cgroups, func(dir string, entry fs.DirEntry, _ error) error { // A cgroup may vanish meanwhile.
		if entry == nil || !entry.IsDir() {
			return nil
		}
		m := containerCgroup.FindStringSubmatch(entry.Name())
		if m != nil {
			list = append(list, Container{Target(dir), m[2], m[1] != "libpod-"})
		}
		if m != nil || entry.Name() == "user.slice" || strings.HasSuffix(dir, ".service") {
			return fs.SkipDir
		}
		return nil
	})
	return list
}

// ProjectFile returns the file in which the resource Compose lists the IDs of a project's containers.
func ProjectFile(rsctmp, project string) string {
	sum := sha256.Sum256([]byte(filepath.Clean(project)))
	return filepath.Join(rsctmp, fmt.Sprintf("Compose-%x.containers", sum[:8]))
}

// Processes returns the PIDs in a cgroup and in those below it.
func (t Target) Processes() (pids []int) {
	_ = filepath.WalkDir(string(t), func(file string, _ fs.DirEntry, _ error) error { // A cgroup may vanish meanwhile.
		if filepath.Base(file) != "cgroup.procs" {
			return nil
		}
		text, _ := os.ReadFile(filepath.Clean(file))
		pids = append(pids, parsePIDs(string(text))...)
		return nil
	})
	return pids
}

// ChildOf reports whether one of the processes is the container's parent. Podman leaves that parent, conmon, in the
// cgroup of the service that has started the container.
func (c Container) ChildOf(pids []int) bool {
	return slices.ContainsFunc(c.Processes(), func(pid int) bool {
		_, parent := proc.Stat(pid)
		return slices.Contains(pids, parent)
	})
}

// DockerCommands returns the words of the command line of each process that is one of Docker's programs.
func DockerCommands(pids []int) (commands [][]string) {
	for _, pid := range pids {
		if slices.Contains([]string{"docker\n", "dockerd\n", "docker-compose\n"}, procFile(pid, "comm")) {
			commands = append(commands, strings.FieldsFunc(procFile(pid, "cmdline"), func(c rune) bool { return c == 0 || c == '=' }))
		}
	}
	return commands
}

// DockerNames returns the containers of the commands "docker run --name NAME" and "docker start -a NAME", and whether all
// commands have one.
func DockerNames(commands [][]string) (names []string, known bool) {
	for _, words := range commands {
		switch i := slices.Index(words, "--name"); {
		case i >= 0 && i+1 < len(words):
			names = append(names, words[i+1])
		case len(words) > 2 && words[1] == "start":
			names = append(names, words[len(words)-1])
		}
	}
	return names, len(names) == len(commands)
}

// procFile returns "" if the process has ended.
func procFile(pid int, name string) string {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, name))
	return string(text)
}
