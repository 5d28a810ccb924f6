package samefiles

import (
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
	resourced "example.org/classicha.git/resource.d"
)

// This file lists the places that the start of a resource reads.

// Origin says why a path is compared.
type Origin uint8

// The origins.
const (
	Listed    Origin = iota // haext.cf lists it under same
	Start                   // the start of a resource reads it; directories do not count, only what they contain
	Installed               // as Start, but it usually belongs to the package of a service
	DRBD                    // drbd.conf or a file that it includes; comments, spacing, owners and modes do not count
)

// Root is a pattern of paths that are compared with everything below them.
type Root struct {
	Pattern string
	Origin  Origin
}

// UnitDirs are the persistent directories of unit files. The last two belong to packages.
var UnitDirs = []string{"/etc/systemd/system", "/usr/local/lib/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"}

// QuadletDir holds the files from which Podman generates units.
const QuadletDir = "/etc/containers/systemd"

// InitDir holds the init scripts.
const InitDir = "/etc/init.d"

// roots returns what to examine. If two roots contain the same path, the earlier one decides how it is compared.
func (s *Scanner) roots(spec Spec) (roots []Root) {
	if spec.usesDRBD() {
		for _, pattern := range DRBDPatterns(path.Dir(spec.Dir)) {
			roots = append(roots, Root{pattern, DRBD})
		}
	}
	for _, pattern := range spec.Same {
		roots = append(roots, Root{pattern, Listed})
	}
	if info, err := os.Lstat(spec.Secrets); err == nil && info.Mode().IsRegular() { // A mistyped path must not copy a directory.
		roots = append(roots, Root{spec.Secrets, Start})
	}
	scripts := path.Join(spec.Dir, config.ResourceDirName)
	roots = append(roots, Root{path.Join(spec.Dir, "conf/OCF"), Start})
	ownScript := map[string]bool{} // Thousands of resources may use one script.
	for _, r := range spec.Resources {
		if agent := ocfAgent(r); agent != "" {
			roots = append(roots, Root{spec.System(agent), Installed})
		}
		if ownScript[r.Script] || r.Script == "" || strings.ContainsAny(r.Script, "/*?\x00") || r.Script[0] == '.' {
			continue
		}
		script := path.Join(scripts, r.Script)
		roots = append(roots, Root{script, Start})
		if _, err := os.Lstat(script); err != nil {
			roots = append(roots, Root{spec.System(path.Join(InitDir, r.Script)), Installed})
			roots = append(roots, s.unitRoots(spec, r)...)
			continue
		}
		if ownScript[r.Script] = true; spec.Ships(script) {
			roots = append(roots, Root{path.Join(scripts, "hafuncs"), Start})
		}
	}
	seen := map[string]bool{}
	return slices.DeleteFunc(roots, func(r Root) bool {
		again := seen[r.Pattern]
		seen[r.Pattern] = true
		return again
	})
}

// ocfAgent returns the pattern of the agent that a resource OCF::[PROVIDER:]AGENT calls, or "". DRBD's agent is left out,
// because it comes with drbdd and differs during a rolling upgrade.
func ocfAgent(r Resource) string {
	if strings.ContainsAny(r.Agent, "/*?\x00") || strings.Contains(r.Agent, "..") {
		return ""
	}
	provider, agent, named := strings.Cut(r.Agent, ":")
	if !named {
		provider, agent = "*", provider
	}
	if provider == "" || provider == "." || agent == "" || agent == "." || agent == "drbd" {
		return ""
	}
	return path.Join("/usr/lib/ocf/resource.d", provider, agent)
}

// Ships reports whether a path is that of a resource script that comes with this program.
func (s Spec) Ships(name string) bool {
	if path.Dir(name) != path.Join(s.Dir, config.ResourceDirName) {
		return false
	}
	_, err := fs.Stat(resourced.Scripts, path.Base(name))
	return err == nil
}

// unitRoots are the files and drop-in directories that systemd reads for a resource (systemd.unit(5)).
func (s *Scanner) unitRoots(spec Spec, r Resource) (roots []Root) {
	unit := systemd.UnitName(r.Script, r.Args)
	if unit == "" {
		return nil
	}
	var dirs []string
	for _, dir := range UnitDirs {
		dirs = append(dirs, spec.System(dir))
	}
	if _, err := os.Readlink(spec.System("/lib")); err == nil { // It is the same as /usr/lib.
		dirs = dirs[:len(dirs)-1]
	}
	units := []string{unit, s.lookups.get("unit "+unit, func() string { // The resource may be an alias.
		f, _ := systemd.Find(dirs, unit)
		return f.Unit
	})}
	if services.IsTrigger(unit) {
		units = append(units, triggeredBy(dirs, unit))
	}
	if service := services.Find(r.Script); service != nil && systemd.Template(unit) == "" {
		units = append(units, service.Boot...) // The instances that an umbrella unit starts.
	}
	for _, u := range slices.DeleteFunc(units, func(u string) bool { return u == "" }) {
		for i, dir := range dirs {
			origin := Start
			if i >= 2 {
				origin = Installed
			}
			for _, name := range unitNames(u) {
				roots = append(roots, Root{path.Join(dir, name), origin})
			}
		}
	}
	if name, ok := strings.CutSuffix(unit, ".service"); ok {
		quadlet := spec.System(path.Join(QuadletDir, name+".container"))
		roots = append(roots, Root{quadlet, Start}, Root{quadlet + ".d/*.conf", Start})
	}
	return roots
}

// unitNames returns the patterns of a unit's file, its template and their drop-ins, relative to a directory of units.
func unitNames(unit string) []string {
	const dropIns = ".d/*.conf"
	names := []string{unit, unit + dropIns}
	if template := systemd.Template(unit); template != "" {
		names = append(names, template, template+dropIns)
	}
	prefix, _, _ := strings.Cut(strings.TrimSuffix(unit, path.Ext(unit)), "@")
	for i := 1; i < len(prefix); i++ {
		if prefix[i] == '-' {
			names = append(names, prefix[:i+1]+path.Ext(unit)+dropIns)
		}
	}
	return names
}
