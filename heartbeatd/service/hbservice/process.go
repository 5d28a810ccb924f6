package hbservice

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/service/audit"
	"example.org/classicha.git/internal/infile"
)

var errNoUnit = errors.New("systemd does not show its unit")

// mainPID returns the main process of a service, or 0 if it does not run.
func mainPID(host *audit.Host, in audit.Instance) (int, error) {
	if host.Show != nil && in.Unit == nil {
		return 0, errNoUnit
	}
	if pid, _ := strconv.Atoi(in.Unit["MainPID"]); pid > 0 || in.Unit != nil && in.Unit["ActiveState"] != "active" {
		return pid, nil
	}
	switch found := mainProcesses(processes(), in.Row.Process); len(found) { // An init script has started it.
	case 0:
		return 0, nil
	case 1:
		return found[0].pid, nil
	default:
		return 0, errors.New("several processes are named " + found[0].name)
	}
}

// mainProcesses returns the processes whose name matches, and whose parent's name does not.
// It leaves out those in other network namespaces, which belong to containers.
func mainProcesses(all []process, name string) (found []process) {
	pattern, named := regexp.MustCompile("^("+name+")$"), map[int]bool{}
	for _, p := range all {
		named[p.pid] = pattern.MatchString(p.name)
	}
	network, _ := os.Readlink("/proc/self/ns/net")
	for _, p := range all {
		if named[p.pid] && !named[p.parent] && slices.Contains([]string{network, ""}, p.link("ns/net")) {
			found = append(found, p)
		}
	}
	return found
}

type process struct {
	name, state string
	pid, parent int
}

// processes returns all processes that have not ended.
func processes() (all []process) {
	entries, _ := os.ReadDir("/proc")
	for _, e := range entries {
		if pid, err := strconv.Atoi(e.Name()); err == nil {
			if p := readProcess(pid); p.name != "" && p.state != "Z" {
				all = append(all, p)
			}
		}
	}
	return all
}

// family returns a process and its children.
func family(all []process, pid int) []process {
	return slices.DeleteFunc(slices.Clone(all), func(p process) bool { return p.pid != pid && p.parent != pid })
}

// readProcess returns an empty name for a process that does not exist.
func readProcess(pid int) process {
	p := process{pid: pid}
	stat := p.read("stat")
	if open, end := strings.IndexByte(stat, '('), strings.LastIndexByte(stat, ')'); open >= 0 && end > open {
		p.name = stat[open+1 : end]
		_, _ = fmt.Sscan(stat[end+1:], &p.state, &p.parent)
	}
	return p
}

func (p process) suspended() bool { return p.state == "T" }

// halted also includes a process that a debugger has stopped, perhaps only for one system call.
func (p process) halted() bool { return strings.EqualFold(p.state, "T") }

// busy reports whether the process computes or waits for a disk.
func (p process) busy() bool { return p.state == "R" || p.state == "D" }

func (p process) title() string { return strings.ReplaceAll(p.read("cmdline"), "\x00", " ") }

func (p process) path(file string) string { return fmt.Sprintf("/proc/%d/%s", p.pid, file) }

func (p process) read(file string) string {
	data, _ := os.ReadFile(p.path(file))
	return string(data)
}

// readData reads a file in the working directory, which belongs to the service.
func (p process) readData(name string) string {
	data, _ := infile.ReadUntrusted(p.path("cwd/" + name))
	return string(data)
}

func (p process) link(file string) string {
	target, _ := os.Readlink(p.path(file))
	return target
}

func (p process) has(file string) bool {
	_, err := os.Stat(p.path(file))
	return err == nil
}
