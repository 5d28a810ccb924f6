package host

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"example.org/classicha.git/drbdd/config/drbddcf"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/cluster/plan"
	"example.org/classicha.git/heartbeatd/config"
)

// Readers are the programs that read the configuration. The methods that take files judge a private copy of them.
type Readers interface {
	// InUse returns what the daemons are using.
	InUse(ctx context.Context) (InUse, error)
	// PlanReload asks the running heartbeat what it would do with the files.
	PlanReload(ctx context.Context, set files.Set) (plan.Preview, error)
	// CheckHeartbeat runs hb_check on the files.
	CheckHeartbeat(ctx context.Context, set files.Set) (Findings, error)
	// CheckDRBD fails if drbdadm refuses the files. It returns the resources of adjust that would lose a disk or a device.
	CheckDRBD(ctx context.Context, set files.Set, adjust []string) (harmed []string, err error)
	// CheckDrbdd returns why the installed drbdd would not start with a drbdd.cf, or "".
	CheckDrbdd(ctx context.Context, text string) (refusal string, err error)
	// CheckService lets a row of package services test its installed files. It returns the complaint, or "" if there is
	// none or the service has no such test, and the files that the test has had to leave out. In a preview the test
	// cannot write: nginx would create the logs and caches that its files name.
	CheckService(ctx context.Context, name string, preview bool) (complaint string, untested []string, err error)
	// Check runs hb_check on the installed files. If running names nodes, it also tests the fence devices, of which none
	// may report one of those nodes as off.
	Check(ctx context.Context, running []string) (Findings, error)
	// SlowRecoveries returns the data directories of the PostgreSQL servers that run on these mounts, and would sync each file
	// before a crash recovery. It leaves out a server that refuses the login, or whose operator has chosen that.
	SlowRecoveries(ctx context.Context, mounts []string) (dataDirs []string, err error)

	// UseSyncfs makes such a server sync its whole file system instead.
	UseSyncfs(ctx context.Context, dataDir string) error
	// Reload makes heartbeat read its files.
	Reload(ctx context.Context) error
	// ReloadDrbdd restarts the unit of drbdd, during which I/O waits.
	ReloadDrbdd(ctx context.Context) error
}

// InUse is what the daemons of a host are using.
type InUse struct {
	Heartbeat  bool      // Its process exists.
	Loaded     files.Set // heartbeat uses these files. It is nil if heartbeat does not tell.
	Up         []string  // These DRBD resources are up.
	Unadjusted []string  // These run with other settings than the files have. A lone "?" means that the files have errors.
	Drbdd      *string   // These are the lines of drbdd.cf that drbdd uses. It is nil if drbdd does not tell.
	DrbddUnit  bool      // systemd runs drbdd.
	Addresses  []netip.Addr
	Listeners  []netip.Addr // A socket listens on each of these.
}

// Findings is the result of hb_check -j.
type Findings struct {
	Starts   bool
	Findings []Finding
}

// Failures returns the findings of the level FAIL.
func (f Findings) Failures() []Finding {
	return slices.DeleteFunc(slices.Clone(f.Findings), func(f Finding) bool { return f.Level != config.Fail.String() })
}

// Finding is a line of hb_check.
type Finding struct{ Level, Place, Text, Remedy string }

func (f Finding) String() string {
	return strings.TrimSuffix(strings.TrimPrefix(f.Place+": "+f.Text+"; "+f.Remedy, ": "), "; ")
}

func (m *machine) InUse(ctx context.Context) (InUse, error) {
	out, err := m.read(ctx, "configuration.in_use", config.PIDFile, path.Join(drbddcf.RunDir, drbddcf.Name), path.Join(drbddcf.RunDir, drbddcf.PIDName))
	return parseInUse(out), err
}

func parseInUse(out string) (u InUse) {
	var settings, pid string
	for line := range strings.Lines(out) {
		switch kind, value, _ := strings.Cut(strings.TrimSpace(line), " "); kind {
		case "heartbeat":
			u.Heartbeat = true
		case "loaded":
			var texts map[string][]byte
			if json.Unmarshal([]byte(value), &texts) == nil {
				u.Loaded = files.Set{}
				for name, text := range texts {
					u.Loaded[name] = string(text)
				}
			}
		case "up":
			u.Up = append(u.Up, value)
		case "unadjusted":
			u.Unadjusted = append(u.Unadjusted, value)
		case "drbdd-pid":
			pid = value
		case "drbdd-line":
			settings += value + "\n"
		case "drbdd-unit":
			u.DrbddUnit = true
		case "address":
			if ip, err := netip.ParseAddr(value); err == nil {
				u.Addresses = append(u.Addresses, ip)
			}
		case "listener": // An NTP server listens on every address that appears.
			if at, err := netip.ParseAddrPort(socketZone.ReplaceAllString(value, "")); err == nil && at.Port() != 123 {
				u.Listeners = append(u.Listeners, at.Addr().Unmap())
			}
		}
	}
	if text, ok := drbddcf.Published(settings, pid); ok {
		u.Drbdd = &text
	}
	return u
}

var (
	socketZone      = regexp.MustCompile(`%[^]:]*`)
	absoluteInclude = regexp.MustCompile(`(\binclude\s+"?)(/[^"\s;]*)`)
)

// staged calls a function with a private copy of the files. Its first argument is the directory that stands for /etc.
func (m *machine) staged(ctx context.Context, set files.Set, function string, args ...string) (string, error) {
	root, etc := RunDir+"/stage-"+rand.Text(), path.Dir(m.dir)
	place := func(file string) string { // With the name etc, hb_check would look for the whole system in the copy.
		if rest, below := strings.CutPrefix(file, etc+"/"); below {
			return "/conf/" + rest
		}
		return file
	}
	texts := map[string]string{}
	for name, text := range set {
		if files.IsDRBD(name) {
			text = absoluteInclude.ReplaceAllStringFunc(text, func(include string) string {
				parts := absoluteInclude.FindStringSubmatch(include)
				return parts[1] + root + place(parts[2])
			})
		}
		if text != "" || name == config.HaresourcesName || name == drbddcf.Name {
			texts[place(files.Path(etc+"/ha.d", name))] = text
		}
	}
	out, err := m.call(ctx, withTexts(texts, "configuration.staged", append([]string{root, function, root + "/conf"}, args...)...))
	unstage := strings.NewReplacer(root+"/conf", etc, root, "")
	if err != nil && strings.Contains(err.Error(), root) {
		err = errors.New(unstage.Replace(err.Error()))
	}
	return unstage.Replace(out), err
}

// lastJSON decodes the last line of a program's output.
func (m *machine) lastJSON(out string, err error, value any) error {
	out = strings.TrimSpace(out)
	if err == nil && json.Unmarshal([]byte(out[strings.LastIndexByte(out, '\n')+1:]), value) != nil {
		return fmt.Errorf("%s: heartbeatd has not checked the files: %s", m.name, out)
	}
	return err
}

func (m *machine) PlanReload(ctx context.Context, set files.Set) (p plan.Preview, err error) {
	out, err := m.staged(ctx, set, "plan_reload")
	err = m.lastJSON(out, err, &p)
	return p, err
}

func (m *machine) CheckHeartbeat(ctx context.Context, set files.Set) (f Findings, err error) {
	out, err := m.staged(ctx, set, "check_heartbeat")
	err = m.lastJSON(out, err, &f)
	return f, err
}

func (m *machine) CheckDRBD(ctx context.Context, set files.Set, adjust []string) ([]string, error) {
	out, err := m.staged(ctx, set, "check_drbd", append([]string{set.DRBDMain()}, adjust...)...)
	return strings.Fields(out), err
}

func (m *machine) CheckDrbdd(ctx context.Context, text string) (string, error) {
	out, err := m.staged(ctx, files.Set{drbddcf.Name: text}, "check_drbdd", drbddcf.Name)
	return drbddcf.Refusal(out), err
}

func (m *machine) CheckService(ctx context.Context, name string, preview bool) (complaint string, untested []string, err error) {
	out, err := m.read(ctx, "configuration.check_service", name, path.Dir(m.dir), strconv.FormatBool(preview))
	for line := range strings.Lines(out) {
		if file, is := strings.CutPrefix(line, "untested "); is {
			untested = append(untested, strings.TrimSpace(file))
		} else {
			complaint += line
		}
	}
	return strings.TrimSpace(complaint), untested, err
}

func (m *machine) Check(ctx context.Context, running []string) (f Findings, err error) {
	out, err := m.call(ctx, request{function: "configuration.check_installed", args: []string{strings.Join(running, " ")}, changes: true})
	err = m.lastJSON(out, err, &f)
	return f, err
}

func (m *machine) Reload(ctx context.Context) error { return m.change(ctx, "configuration.reload") }

func (m *machine) ReloadDrbdd(ctx context.Context) error {
	return m.change(ctx, "configuration.reload_drbdd")
}

func (m *machine) SlowRecoveries(ctx context.Context, mounts []string) ([]string, error) {
	out, err := m.read(ctx, "configuration.slow_recoveries", mounts...)
	return strings.FieldsFunc(out, func(c rune) bool { return c == '\n' }), err
}

func (m *machine) UseSyncfs(ctx context.Context, dataDir string) error {
	return m.change(ctx, "configuration.use_syncfs", dataDir)
}
