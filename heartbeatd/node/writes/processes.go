package writes

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/node/freezer"
	"example.org/classicha.git/internal/proc"
)

// This file finds the processes of a service.

const dockerLimit = 5 * time.Second

type process struct {
	pid, parent int
	name        string
	started     time.Duration // since the boot
	cgroups     []string
}

// read returns "" if the process has ended.
func (p process) read(file string) string {
	text, _ := os.ReadFile(p.path(file))
	return string(text)
}

func (p process) link(file string) string {
	target, _ := os.Readlink(p.path(file))
	return target
}

func (p process) path(file string) string { return fmt.Sprintf("/proc/%d/%s", p.pid, file) }

// parseStat reads /proc/PID/stat. It rejects a zombie, which has no files.
func parseStat(text string) (p process, ok bool) {
	const state, parent, started, tick = 0, 1, 19, 10 * time.Millisecond
	open, end := strings.IndexByte(text, '('), strings.LastIndexByte(text, ')')
	if open < 0 || end < open {
		return p, false
	}
	fields := strings.Fields(text[end+1:])
	if len(fields) <= started || fields[state] == "Z" {
		return p, false
	}
	p.name = text[open+1 : end]
	p.parent, _ = strconv.Atoi(fields[parent])
	ticks, _ := strconv.ParseInt(fields[started], 10, 64)
	p.started = time.Duration(ticks) * tick
	return p, true
}

type processes []process

func readProcesses() (all processes) {
	entries, _ := os.ReadDir("/proc") // Without /proc, nothing is observed.
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil {
			continue
		}
		p, ok := parseStat(process{pid: pid}.read("stat"))
		if !ok {
			continue
		}
		p.pid = pid
		all = append(all, p.withCgroups())
	}
	return all
}

func (all processes) where(match func(process) bool) (pids []int) {
	for _, p := range all {
		if match(p) {
			pids = append(pids, p.pid)
		}
	}
	return pids
}

// of returns the processes of a service, and no others: a file of another service would cause a false warning.
func (all processes) of(ctx context.Context, s Service) []process {
	pids := all.where(func(p process) bool { return p.isIn(s.Cgroups) })
	ids := containerIDs(ctx, s, pids)
	pids = append(pids, all.where(func(p process) bool {
		return slices.ContainsFunc(ids, func(id string) bool { return strings.Contains(strings.Join(p.cgroups, " "), id) })
	})...)
	if s.Mark != "" {
		pids = append(pids, all.startedBy(s)...)
	}
	if s.Guest != "" {
		qemu, _ := freezer.Local().Guest(s.Guest) // A guest that does not run writes nothing.
		pids = append(pids, all.where(func(p process) bool { return slices.Contains(qemu, freezer.Target(path.Clean(p.path("")))) })...)
	}
	return all.withDescendants(pids)
}

// containerIDs returns the containers that are no descendants of the service, because a daemon has started them.
func containerIDs(ctx context.Context, s Service, pids []int) []string {
	text, _ := os.ReadFile(s.Project) // Most services have none.
	ids := strings.Fields(string(text))
	if names, _ := freezer.DockerNames(freezer.DockerCommands(pids)); len(names) > 0 {
		printed, _ := proc.Output(ctx, dockerLimit, "docker", append([]string{"container", "inspect", "--format={{.Id}}", "--"}, names...)...)
		ids = append(ids, strings.Fields(printed)...)
	}
	const idLength = 64
	return slices.DeleteFunc(ids, func(id string) bool { return len(id) != idLength })
}

// startedBy returns the processes that a script has left behind. su and some servers clear the environment, so the only
// server with the name of a stock service counts too.
func (all processes) startedBy(s Service) []int {
	pids := all.where(func(p process) bool { return strings.Contains("\x00"+p.read("environ"), "\x00"+s.Mark+"\x00") })
	row := services.Find(s.Name)
	if len(pids) > 0 || row == nil || row.Process == "" {
		return pids
	}
	name, network := regexp.MustCompile("^("+row.Process+")$"), process{pid: os.Getpid()}.link("ns/net")
	named := all.where(func(p process) bool { return name.MatchString(p.name) && p.link("ns/net") == network })
	if servers := all.where(func(p process) bool { return slices.Contains(named, p.pid) && !slices.Contains(named, p.parent) }); len(servers) == 1 {
		return servers
	}
	return nil
}

func (all processes) withDescendants(pids []int) (family []process) {
	byPID, children := map[int]process{}, map[int][]int{}
	for _, p := range all {
		byPID[p.pid], children[p.parent] = p, append(children[p.parent], p.pid)
	}
	for ; len(pids) > 0; pids = pids[1:] {
		if p, isNew := byPID[pids[0]]; isNew {
			delete(byPID, p.pid)
			family, pids = append(family, p), append(pids, children[p.pid]...)
		}
	}
	return family
}

// startOf returns when the oldest of the processes began.
func startOf(list []process) time.Time {
	var uptime unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &uptime) // It cannot fail for this clock.
	oldest := slices.MinFunc(list, func(a, b process) int { return cmp.Compare(a.started, b.started) })
	return time.Now().Add(oldest.started - time.Duration(uptime.Nano()))
}
