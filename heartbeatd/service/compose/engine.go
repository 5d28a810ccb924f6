package compose

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/internal/proc"
)

const (
	podman = "podman"
	docker = "docker"

	answerLimit = 20 * time.Second // for the list of containers
	listTries   = 3
)

// engine is the command podman or docker.
type engine string

func (e engine) run(ctx context.Context, args ...string) (string, error) {
	out, _, err := program{words: []string{string(e)}}.run(ctx, args...)
	return out, err
}

// installed reports whether the engine's command exists. The script docker of the package podman-docker does not count.
func (e engine) installed() bool {
	path, err := exec.LookPath(string(e))
	if err != nil || e == podman {
		return err == nil
	}
	f, err := os.Open(filepath.Clean(path))
	if err != nil {
		return true
	}
	defer func() { _ = f.Close() }()
	return !strings.Contains(proc.ReadHead(f, 1024), "/containers/nodocker")
}

// engines returns the installed engines that the arguments allow.
func (a *agent) engines() []engine {
	return slices.DeleteFunc([]engine{podman, docker}, func(e engine) bool {
		return a.wanted != "" && a.wanted != string(e) || !e.installed()
	})
}

// composeTool returns the Compose tool of the engine, or false if none is installed.
func (e engine) composeTool(ctx context.Context) (program, bool) {
	if e == docker {
		if _, err := e.run(ctx, "compose", "version"); err == nil {
			return program{words: []string{docker, "compose"}}, true
		}
	}
	name := string(e) + "-compose"
	_, err := exec.LookPath(name)
	return program{words: []string{name}}, err == nil
}

// choose returns the engine and the Compose tool that start the project. It does not guess between two engines,
// because each has its own images.
func (a *agent) choose(ctx context.Context) (chosen engine, tool program, err error) {
	if err := a.validate(); err != nil {
		return "", tool, err
	}
	for _, e := range a.engines() {
		t, ok := e.composeTool(ctx)
		switch {
		case ok && chosen != "":
			return "", tool, fmt.Errorf("both Podman and Docker are installed; write Compose::%s::podman or Compose::%[1]s::docker in haresources", a.path)
		case ok:
			chosen, tool = e, t
		}
	}
	switch {
	case chosen != "":
		return chosen, tool, nil
	case a.wanted != "":
		return "", tool, fmt.Errorf("%s or its Compose tool is not installed; install %[1]s and %[1]s-compose", a.wanted)
	}
	return "", tool, errors.New("no container engine with a Compose tool is installed; install podman and podman-compose, or docker and docker-compose")
}

// list returns the containers of all Compose projects, whether they run or not.
func (e engine) list(ctx context.Context) ([]container, error) {
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	for try := 1; ; try++ {
		out, err := e.run(ctx, "ps", "--all", "--quiet", "--no-trunc", "--filter", "label="+labelProject)
		ids := strings.Fields(out)
		if err != nil || len(ids) == 0 {
			return nil, err
		}
		if out, err = e.run(ctx, append([]string{"container", "inspect"}, ids...)...); err == nil {
			return parseContainers(e, []byte(out))
		}
		if try == listTries { // A container may have been removed between the two commands.
			return nil, err
		}
	}
}

// cgroups matches the cgroups that an engine makes for containers, with either cgroup driver.
var cgroups = map[engine]*regexp.Regexp{
	docker: regexp.MustCompile(`docker[-/:][0-9a-f]{64}`),
	podman: regexp.MustCompile(`libpod-(conmon-)?[0-9a-f]{64}`),
}

// mayHaveContainers asks the kernel whether any container of the engine has a process.
func (e engine) mayHaveContainers() bool {
	files, _ := filepath.Glob("/proc/[0-9]*/cgroup") // The pattern is valid.
	return len(files) == 0 || slices.ContainsFunc(files, func(file string) bool {
		data, _ := os.ReadFile(filepath.Clean(file))                                   // The process may have ended.
		return cgroups[e].Match(data) && !bytes.Contains(data, []byte("/user.slice/")) // Rootless containers are not ours.
	})
}

// find returns the containers of the resource. An engine that does not answer has none only if the kernel confirms
// that. One that hangs after a start may still carry out that start, so not even the kernel's answer is enough then.
func (a *agent) find(ctx context.Context, r *record) (found []container, err error) {
	engines := a.engines()
	if r != nil {
		engines = []engine{r.Engine}
	}
	for _, e := range engines {
		all, failed := e.list(ctx)
		hangs := errors.Is(failed, context.DeadlineExceeded) || errors.Is(failed, context.Canceled)
		if failed != nil && (r != nil && hangs || e.mayHaveContainers()) {
			err = fmt.Errorf("%s does not answer, and containers of %s may be active: %w", e, a.path, failed)
		}
		found = append(found, a.own(all)...)
	}
	if err == nil {
		a.listForPause(found)
	}
	return found, err
}
