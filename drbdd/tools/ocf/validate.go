package ocf

import (
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/drbdd/daemon"
)

// validate is asked before something is begun. What only watches or ends a resource that runs does without: a slip
// in drbd.conf must not make a stop fail, for which the node would be reset.
func (a *agent) validate() error {
	for _, check := range []func() error{a.checkName, a.checkVersions, a.checkClone, a.findResource} {
		if err := check(); err != nil {
			return err
		}
	}
	return nil
}

// checkName refuses what the tools would take for an option, a device, or every resource.
func (a *agent) checkName() error {
	if r := a.resource; r == "" || r == "all" || r[0] == '-' || strings.ContainsAny(r, "/ \t\n") {
		return refuse(errConfigured, "%s=%q is not the name of a single resource; use one of the names that drbdadm sh-resources prints", resourceName.name, r)
	}
	return nil
}

func (a *agent) checkVersions() error {
	ours := numbers(strings.Split(daemon.Version, "."))
	for _, p := range []param{versionFrom, versionBelow} {
		bound := numbers(strings.Split(a.text(p), "."))
		if len(bound) != len(ours) {
			return refuse(errConfigured, "%s=%q is not a valid version; write three numbers, as in %s", p.name, a.text(p), p.deflt)
		}
		if below := slices.Compare(ours, bound) < 0; below != (p == versionBelow) {
			return refuse(errInstalled, "%s=%s excludes drbdd, which reports itself as DRBD %s; remove the parameter", p.name, a.text(p), daemon.Version)
		}
	}
	return nil
}

// numbers is nil unless each word is one.
func numbers(words []string) (out []int) {
	for _, w := range words {
		n, err := strconv.ParseUint(w, 10, 31)
		if err != nil {
			return nil
		}
		out = append(out, int(n))
	}
	return out
}

func (a *agent) checkClone() error {
	for _, limit := range []struct {
		name string
		most int
	}{{"clone-max", 2}, {"clone-node-max", 1}, {"promoted-max", 2}, {"promoted-node-max", 1}} {
		text := a.meta(strings.ReplaceAll(limit.name, "-", "_"))
		if n, err := strconv.Atoi(text); text != "" && (err != nil || n > limit.most) {
			return refuse(errConfigured, "the clone has %s=%s, but drbdd supports two nodes with one instance each; set %[1]s=%[3]d", limit.name, text, limit.most)
		}
	}
	if a.action != "start" && a.action != "promote" { // pcs validates before there is a clone
		return nil
	}
	if a.meta("clone_max") == "" {
		return refuse(errConfigured, "%s is not in a clone; put it into one with promotable=true clone-max=2 notify=true", a.resource)
	}
	if !isTrue(a.meta("notify")) && a.meta("notify_start_uname") == "" && !a.is(noNotify) {
		return refuse(errConfigured, "the clone has no notifications; set notify=true on the clone, or set the parameter %s=true", noNotify.name)
	}
	return nil
}

// findResource looks into drbd.conf, and notes whether the resource lies on another.
func (a *agent) findResource() error {
	err := a.adm("sh-dev")
	if err == nil {
		return nil
	}
	if a.stacked = a.adm("--stacked", "sh-dev") == nil; a.stacked {
		return nil
	}
	if a.probing() { // every node of the cluster is asked, also those without disks
		return verdict{code: notRunning}
	}
	return refuse(errInstalled, "%v", err)
}

func (a *agent) probing() bool {
	return a.action == "monitor" && strings.Trim(a.meta("interval"), "0") == ""
}
