package compose

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"

	"example.org/classicha.git/internal/infile"
)

// This file evens out the versions of podman-compose. It looks at no version number, because distributions patch them.

// profileOptions returns the options that select the profiles. Versions 1.3 and 1.5 ignore COMPOSE_PROFILES and drop the
// other services even from the output of config. Version 1.0 has no such option, and keeps all services.
func (p *project) profileOptions(ctx context.Context, setting string) (options []string, err error) {
	profiles := splitProfiles(setting)
	if p.engine != podman || len(profiles) == 0 {
		return nil, nil
	}
	if help, _, err := p.tool.run(ctx, "--help"); err != nil || !strings.Contains(help, "--profile") {
		return nil, err
	}
	if slices.Contains(profiles, "*") {
		if profiles, err = allProfiles(p.files); err != nil {
			return nil, fmt.Errorf("%v does not know the profile *, and %w; name each profile in COMPOSE_PROFILES", p.tool, err)
		}
	}
	for _, name := range profiles {
		options = append(options, "--profile="+name)
	}
	return options, nil
}

// allProfiles fails if it could miss a profile.
func allProfiles(files []string) (profiles []string, err error) {
	for _, file := range files {
		data, err := infile.ReadRegular(file, infile.Config)
		if err != nil {
			return nil, err
		}
		m, err := parseModel(data)
		if err != nil {
			return nil, fmt.Errorf("%s cannot be read: %w", file, err)
		}
		for _, d := range m.Services {
			profiles = append(profiles, d.Profiles...)
		}
		if m.Include != nil || strings.Contains(strings.Join(profiles, ""), "$") {
			return nil, fmt.Errorf("%s includes other files or has a variable in a profile", file)
		}
	}
	slices.Sort(profiles)
	return slices.Compact(profiles), nil
}

// filterVariable makes this program stand between podman-compose and Podman. Its value is the path of Podman.
const filterVariable = "HA_COMPOSE_PODMAN"

// withoutRequires returns the project with a tool that creates no dependencies between containers. Versions 1.0.6 and 1.3
// pass --requires in spite of --no-deps, so "podman start" would run a completed service again. An override file cannot
// remove a dependency, and a script in /run may not be executable, so this program filters the tool's calls.
func (p *project) withoutRequires() (*project, error) {
	self, err1 := os.Executable()
	target, err2 := exec.LookPath(podman)
	filtered := *p
	filtered.options = append(slices.Clone(p.options), "--podman-path="+self)
	filtered.tool.env = append(slices.Clone(p.tool.env), filterVariable+"="+target)
	return &filtered, errors.Join(err1, err2)
}

// The filter branches off here, because the tool chooses all its arguments and its name.
func init() {
	target := os.Getenv(filterVariable)
	if target == "" {
		return
	}
	_ = os.Unsetenv(filterVariable)
	err := syscall.Exec(target, append([]string{target}, dropRequires(os.Args[1:])...), os.Environ()) //nolint:gosec // The start has looked it up.
	fmt.Fprintf(os.Stderr, "Error: %s cannot be run: %v\n", target, err)
	os.Exit(exitFailed)
}

// dropRequires leaves the container's own arguments alone: the tool puts the option before its labels.
func dropRequires(args []string) []string {
	i := slices.IndexFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "--requires=") })
	if i < 0 || i > slices.Index(args, "--label") {
		return args
	}
	return slices.Concat(args[:i], args[i+1:])
}

// removePod removes the pod that podman-compose has made for a container's project, if that pod is empty.
func (c container) removePod(ctx context.Context) {
	if c.Pod == "" {
		return
	}
	name := "pod_" + c.Config.Labels[labelProject]
	if out, _ := c.engine.run(ctx, "pod", "inspect", "--format", "{{.Name}} {{.NumContainers}}", c.Pod); strings.TrimSpace(out) == name+" 0" {
		_, _ = c.engine.run(ctx, "pod", "rm", c.Pod)
	}
}
