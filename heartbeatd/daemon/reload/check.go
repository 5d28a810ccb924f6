package reload

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/check"
	"example.org/classicha.git/heartbeatd/service/audit"
)

// checkLimit bounds the checks of the machine, which can block on the mount point of a file system that hangs.
const checkLimit = 5 * time.Second

// Machine is what the checks of a change can find out.
type Machine struct {
	Env check.Env
	// LoadedMirrors is drbd.conf as it was when the old files were loaded, so that a harmful edit of it counts as new.
	LoadedMirrors config.Mirrors
	Host          *audit.Host
}

// Check returns the findings for the old and the new files. If that takes too long, it returns only those of the parsers,
// so that an edit can still remove what hangs.
func (m Machine) Check(old, next config.Files) (found [2]config.Findings, complete bool) {
	was, parsedOld := config.Load(old, m.Env.Env)
	is, parsedNext := config.Load(next, m.Env.Env)
	m.Env.Units = nil // It finds only warnings.
	before := m.Env
	before.Mirrors = func() config.Mirrors { return m.LoadedMirrors }
	result := make(chan [2]config.Findings, 1)
	go func() {
		found := [2]config.Findings{check.Files(old, before), check.Files(next, m.Env)}
		if !bytes.Equal(old.Haresources.Data, next.Haresources.Data) && was.Resources != nil && is.Resources != nil {
			known := words(was)
			for i, c := range []*config.Config{was, is} {
				found[i] = slices.Concat(found[i], m.Host.CheckData(c, func(r config.Resource) bool { return known[r.Raw] }))
			}
			found[1] = append(found[1], checkMounts(is, known)...)
		}
		result <- found
	}()
	select {
	case found = <-result:
		return found, true
	case <-time.After(checkLimit):
		return [2]config.Findings{parsedOld, parsedNext}, false
	}
}

func words(c *config.Config) map[string]bool {
	all := map[string]bool{}
	for _, g := range c.Resources.Groups {
		for _, r := range g.Resources {
			all[r.Raw] = true
		}
	}
	return all
}

func checkMounts(c *config.Config, known map[string]bool) (found config.Findings) {
	for _, g := range c.Resources.Groups {
		for _, r := range g.Resources {
			if known[r.Raw] {
				continue
			}
			if why := unmountable(r.Spec().FS); why != "" {
				found = append(found, config.Finding{Level: config.Fail, Pos: r.Pos, Text: r.Raw + ": " + why, Remedy: "correct it; see mount(8)"})
			}
		}
	}
	return found
}

// generalOptions are handled by mount(8), and never reach the file system. Each may also begin with "no".
var generalOptions = strings.Fields(`defaults auto user users owner group fail _netdev comment loop offset sizelimit helper uhelper
	atime diratime relatime strictatime dev suid exec symfollow iversion silent loud context fscontext defcontext rootcontext
	private shared slave unbindable rprivate rshared rslave runbindable`)

// unmountable lets the kernel parse the type and the options of a file system, without mounting it. It returns "" if
// they are valid, or if the kernel cannot tell.
func unmountable(fs catalog.FS) string {
	_, err := os.Stat("/sbin/mount." + fs.Type)
	if err == nil || slices.Contains([]string{"", "auto", "none"}, fs.Type) || strings.ContainsAny(fs.Type, ".,") || fs.IsBind() || strings.Contains(fs.Options, `"`) {
		return ""
	}
	fd, err := unix.Fsopen(fs.Type, unix.FSOPEN_CLOEXEC)
	if errors.Is(err, unix.ENODEV) {
		return fmt.Sprintf("the kernel has no file system of the type %q", fs.Type)
	} else if err != nil {
		return ""
	}
	defer func() { _ = unix.Close(fd) }()
	for option := range strings.SplitSeq(fs.Options, ",") {
		name, value, hasValue := strings.Cut(option, "=")
		switch {
		case name == "", slices.Contains(generalOptions, strings.TrimPrefix(name, "no")), strings.ContainsAny(name, "-."), name == "uid", name == "gid":
			continue
		case hasValue:
			err = unix.FsconfigSetString(fd, name, value)
		default:
			err = unix.FsconfigSetFlag(fd, name)
		}
		if errors.Is(err, unix.EINVAL) {
			return fmt.Sprintf("%s does not accept the option %q", fs.Type, name)
		}
	}
	return ""
}
