package resource

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/internal/proc"
)

const ocfForm = "write OCF::PROVIDER:AGENT::INSTANCE, as in OCF::heartbeat:nginx::web"

// ocfAgent is what a resource OCF::[PROVIDER:]AGENT names. dir has a directory for each provider.
type ocfAgent struct{ dir, provider, name string }

// agentOf reads a resource as the script OCF does, where a parameter OCF_ROOT overrides the environment.
func (r *Runner) agentOf(res Resource) ocfAgent {
	spec := res.Spec()
	a := ocfAgent{dir: cmp.Or(spec.Params["OCF_ROOT"], proc.Getenv(r.env(r.o.HaDir, nil), "OCF_ROOT")) + "/resource.d", name: spec.AgentName()}
	if provider, _, ok := strings.Cut(spec.Agent, ":"); ok {
		a.provider = provider
	}
	return a
}

// providers returns those that are installed. Without the directory there are none.
func (a ocfAgent) providers() (names []string) {
	entries, _ := os.ReadDir(a.dir)
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// paths returns the files that the script OCF tries.
func (a ocfAgent) paths() []string {
	paths := []string{filepath.Join(a.dir, cmp.Or(a.provider, "heartbeat"), a.name)}
	if a.provider == "" {
		for _, provider := range a.providers() {
			paths = append(paths, filepath.Join(a.dir, provider, a.name))
		}
	}
	return paths
}

// missing reports whether the agent is neither installed, nor possibly on a file system that the earlier resources mount.
func (a ocfAgent) missing(earlier []Resource) bool {
	paths := a.paths()
	return !slices.ContainsFunc(paths, isExecutable) && !mayAppear(paths, earlier)
}

// AgentProblem says why the script OCF could not run the agent of resource i, and how to fix that. Both are empty if it
// could, and for other scripts.
func (r *Runner) AgentProblem(g Group, i int) (problem, remedy string) {
	res := g.Resources[i]
	spec, a := res.Spec(), r.agentOf(res)
	names := spec.Agent + spec.Instance
	switch {
	case res.Script != catalog.OCF:
		return "", ""
	case spec.Instance == "" || a.name == "" || strings.Contains(names, "/") || strings.Contains(names, ".."):
		return res.Word + " does not name a valid agent and instance", ocfForm
	case !a.missing(g.Resources[:i]):
		return "", ""
	}
	for _, path := range a.paths() {
		if fi, err := os.Stat(path); err == nil && fi.Mode().IsRegular() {
			return fmt.Sprintf("the OCF agent %s is not executable", path), "chmod 755 " + path
		}
	}
	return fmt.Sprintf("there is no OCF agent %s in %s", spec.Agent, a.dir), a.remedy()
}

// agentPackages has the Debian package of each provider, and of the agents that are packaged apart from their provider.
var agentPackages = map[string]string{
	"heartbeat":         "resource-agents (on Ubuntu, resource-agents-base or resource-agents-extra)",
	"heartbeat:pgsqlms": "resource-agents-paf",
	"pacemaker":         "pacemaker-resource-agents, but most of its agents also need a running Pacemaker",
	"ceph":              "ceph-resource-agents",
	"linbit":            "drbdd or drbd-utils",
	"drbdd":             "drbdd",
}

// remedy prefers an installed agent that is spelled differently.
func (a ocfAgent) remedy() string {
	if _, isProvider := agentPackages[a.name]; a.provider == "" && (isProvider || slices.Contains(a.providers(), a.name)) {
		return ocfForm
	}
	for _, provider := range a.providers() {
		entries, _ := os.ReadDir(filepath.Join(a.dir, provider))
		for _, e := range entries {
			if strings.EqualFold(e.Name(), a.name) && isExecutable(filepath.Join(a.dir, provider, e.Name())) {
				return fmt.Sprintf("write %s:%s, which is installed", provider, e.Name())
			}
		}
	}
	provider := cmp.Or(a.provider, "heartbeat")
	if name := cmp.Or(agentPackages[provider+":"+a.name], agentPackages[provider]); name != "" {
		return "install the package " + name + ", or correct the name"
	}
	return "install it in " + filepath.Join(a.dir, provider) + ", or correct the name; /etc/default/heartbeat can set another OCF_ROOT"
}
