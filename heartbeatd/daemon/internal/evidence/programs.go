package evidence

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/service/audit"
	"example.org/classicha.git/internal/pace"
	"example.org/classicha.git/internal/proc"
)

// Lacks says what this standby lacks to start a resource, or returns "".
func (h *Host) Lacks(ctx context.Context, r resource.Resource) string {
	s := r.Spec()
	if h.plan.Enabled && s.Name == catalog.DRBDDisk {
		return brokenDrbdadm(ctx)
	}
	if !h.plan.Enabled || !s.RunsProgram() {
		return ""
	}
	units, err := h.unitsOf(ctx, r)
	if err != nil && pace.Sleep(ctx, 2*time.Second) { // An upgrade of systemd drops its connections.
		units, err = h.unitsOf(ctx, r)
	}
	if err != nil {
		return "systemd does not answer"
	}
	if len(units) == 0 {
		return ""
	}
	list := versionedPrograms(services.Find(cmp.Or(s.StockUnit, s.Name)), units)
	shown, _ := proc.Output(ctx, systemdLimit, "systemctl", append([]string{"show", "-p", services.NeedProperties + ",LoadState", "--"}, units...)...)
	var own audit.Unit // The resource's unit comes after its parts.
	for i, block := range strings.SplitN(shown, "\n\n", len(units)) {
		list = append(list, services.ParseNeeds(units[i], strings.Split(block, "\n"))...)
		own = audit.ParseUnit(block)
	}
	host := audit.Host{Show: func(string) audit.Unit { return own }}
	list = append(list, host.StartFiles(r.Word)...)
	provided := slices.Concat(services.Volatile, h.plan.Exclude)
	for _, g := range h.groups {
		for _, other := range g.Resources {
			if dir := other.Spec().FS.Dir; dir != "" {
				provided = append(provided, dir)
			}
		}
	}
	for _, need := range list {
		if what := missing(ctx, need, provided); what != "" {
			return fmt.Sprintf("%s needs the %s", need.Unit, what)
		}
	}
	return ""
}

// brokenDrbdadm finds drbdadm as drbddisk does. A promotion and all handlers need it, but the status of a mirror does not.
func brokenDrbdadm(ctx context.Context) string {
	const script = `PATH=$PATH:/usr/sbin:/sbin; [ ! -r /etc/default/drbd ] || . /etc/default/drbd; "${DRBDADM:-drbdadm}" sh-nop || echo broken`
	if out, _ := proc.Output(ctx, systemdLimit, "sh", "-c", script); strings.HasSuffix(strings.TrimSpace(out), "broken") {
		return `drbdadm is missing or fails (run "drbdadm sh-nop" there)`
	}
	return ""
}

// versionedPrograms returns the servers that a wrapper such as pg_ctlcluster would start. An instance begins with its version.
func versionedPrograms(row *services.Service, units []string) (list []services.Need) {
	if row == nil || row.Programs == "" {
		return nil
	}
	if installed, _ := filepath.Glob(row.PlainProgram); len(installed) > 0 { // The unit names it, without a wrapper.
		return nil
	}
	for _, unit := range units {
		program := row.Programs
		if _, instance, ok := strings.Cut(unit, "@"); ok {
			version, _, _ := strings.Cut(instance, "-")
			program = strings.Replace(program, "*", version, 1)
		} else if installed, _ := filepath.Glob(program); slices.ContainsFunc(installed, func(p string) bool { return missingProgram(p, nil) == "" }) {
			continue
		}
		list = append(list, services.Need{Unit: unit, Kind: services.NeedsProgram, Name: program})
	}
	return list
}

// missing describes a need that is not met. The groups provide what lies in the given directories.
func missing(ctx context.Context, need services.Need, provided []string) string {
	what := string(need.Kind) + " " + need.Name
	switch {
	case need.Kind == services.NeedsUser, need.Kind == services.NeedsGroup:
		database := "passwd"
		if need.Kind == services.NeedsGroup {
			database = "group"
		}
		const notFound = 2
		if code, _ := proc.Run(ctx, proc.Command{Path: "/usr/bin/getent", Args: []string{database, "--", need.Name}, Timeout: systemdLimit}).ExitCode(); code != notFound {
			return ""
		}
	case leadsInto(need.Name, provided), need.MayBeAbsent():
		return ""
	case need.Kind == services.NeedsProgram:
		lack := missingProgram(need.Name, provided)
		if lack == "" && services.Within(need.Name, "/usr/bin", "/usr/sbin", "/usr/lib") { // Other programs may have a library path of their own.
			lack = missingLibrary(ctx, need.Name)
		}
		return lack
	default:
		if _, err := os.Stat(need.Name); !errors.Is(err, fs.ErrNotExist) {
			return missingAccess(ctx, need)
		}
		if need.Kind == services.NeedsArgument {
			what = "program " + need.Name
		}
	}
	return what + ", which is missing"
}

var unresolvedLibrary = regexp.MustCompile(`(\S+) => not found`)

func missingLibrary(ctx context.Context, program string) string {
	libraries, _ := proc.Output(ctx, systemdLimit, "ldd", program)
	if m := unresolvedLibrary.FindStringSubmatch(libraries); m != nil {
		return "library " + m[1] + ", which is missing"
	}
	return ""
}

func missingAccess(ctx context.Context, need services.Need) string {
	if need.UID == 0 {
		return ""
	}
	access := "read"
	if need.Kind == services.NeedsDirectory {
		access = "write"
	}
	denied, _ := proc.Output(ctx, systemdLimit, "setpriv", fmt.Sprint("--reuid=", need.UID), fmt.Sprint("--regid=", need.GID), "--init-groups",
		"sh", "-c", `test "$0" "$1" || echo denied`, "-"+access[:1], need.Name)
	if strings.TrimSpace(denied) != "denied" {
		return ""
	}
	return fmt.Sprintf("%s %s, which its user cannot %s", need.Kind, need.Name, access)
}

// missingProgram also follows the first line of a script to its interpreter.
func missingProgram(name string, provided []string) string {
	for range 4 { // This is the kernel's limit.
		file, err := exec.LookPath(name)
		if err != nil {
			return "program " + name + ", which is missing or not executable"
		}
		head := make([]byte, 256)
		if f, err := os.Open(filepath.Clean(file)); err == nil {
			_, _ = f.Read(head)
			_ = f.Close()
		}
		if _, err := fmt.Sscanf(string(head), "#!%s", &name); err != nil || leadsInto(name, provided) {
			break
		}
	}
	return ""
}

// leadsInto reports whether a path lies in one of the directories, also through symbolic links that dangle.
func leadsInto(name string, dirs []string) bool {
	for links := 0; links < 40 && filepath.IsAbs(name); links++ {
		if services.Within(name, dirs...) {
			return true
		}
		link := name
		target, err := os.Readlink(link)
		for err != nil && link != "/" {
			link = filepath.Dir(link)
			target, err = os.Readlink(link)
		}
		if err != nil {
			break
		}
		if !filepath.IsAbs(target) {
			target = filepath.Join(filepath.Dir(link), target)
		}
		name = filepath.Join(target, strings.TrimPrefix(name, link))
	}
	return false
}
