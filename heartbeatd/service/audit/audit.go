// Package audit compares haresources with the state of a node, and finds what would go wrong at the next boot or
// failover: units that start at boot or fail to, service data outside the mirror, mount points that hide data, disks
// without DRBD metadata, TLS keys that are unusable or about to expire, and file owners whose IDs differ between the nodes.
//
// The package only reads. Its findings never keep the daemon from starting. Where it cannot know, it says so in a
// finding of level Info. Each finding names the node, so that hb_check --peer does not merge those of two nodes.
package audit

import (
	"fmt"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/writes"
	"example.org/classicha.git/heartbeatd/service/vm"
)

// Host is the node that is audited. System fills it in for the running system.
type Host struct {
	Name    string
	Root    string // prefix of all paths; empty except in tests
	ConfDir string
	InUse   bool    // ConfDir is the configuration that heartbeat reads at boot
	Mounts  []Mount // what is mounted now

	// Damage says what the kernel or the daemon has recorded about errors in the file system for a mount point. It may be nil.
	Damage func(dir string) string
	// Mirrors reads drbd.conf.
	Mirrors func() config.Mirrors
	// Attached reports whether a DRBD resource is up and uses its local disk.
	Attached func(resource string) bool
	// Show returns the properties of a systemd unit, or nil if systemd does not answer. It is nil without systemd.
	Show func(unit string) Unit
	// Ask runs a program of a service that prints its settings. It may be nil.
	Ask func(program string, args ...string) (string, error)
	// AskAsNobody is Ask for a program that must not be able to change the service's data. It may be nil.
	AskAsNobody func(program string, args ...string) (string, error)
	// Observe is writes.Observe. It may be nil.
	Observe func(writes.Query) []writes.Usage
	// Package returns the package that has installed a file, or the zero value. It may be nil.
	Package func(file string) Package
	// Inspect looks at the processes of a service. It may be nil.
	Inspect func(writes.Service) Running
	// Greet returns the first line that a server of this host sends unasked, or "". It may be nil.
	Greet func(netip.AddrPort) string
	// Identity returns the names and the addresses of this node. It may be nil.
	Identity func() []string
	// Libvirt runs the commands that examine guests. Without it, they are not examined.
	Libvirt *vm.Node
	// HelperDir is the directory of hb_service, if that is not where the packages install it.
	HelperDir string
	// Beneath returns a path to the directory that the mount on dir hides. The path is valid until done is called.
	Beneath func(dir string) (path string, done func(), err error)
}

// Mount is a mounted file system.
type Mount struct{ Dir, Source, Type string }

type audit struct {
	*Host
	conf        *config.Config
	groups      []config.Group
	mirrors     []mirror
	filesystems []*filesystem
	found       config.Findings
	work        atomic.Int64 // This counts the steps of resolve and read, so that a search can bound them.
	foresees    bool         // The data is about to be copied onto the file systems.
}

// Check audits the host for a configuration that has been loaded.
func (h *Host) Check(c *config.Config) config.Findings {
	if c.Resources == nil {
		return nil
	}
	a := h.newAudit(c)
	a.checkOwnUnits()
	a.checkFstab()
	a.checkMountUnits()
	a.checkUnassigned()
	a.checkMetadata()
	a.checkTLS(time.Now())
	a.checkSnapshots()
	a.checkBackups()
	a.checkCables()
	a.checkCron()
	for _, f := range a.filesystems {
		a.checkHiddenData(f)
		a.checkDamage(f)
	}
	for _, s := range a.services() {
		a.checkNotAtBoot(s)
		a.checkNotRunning(s)
		a.checkData(s)
		a.checkCertificates(s, time.Now())
		a.checkRenewal(s)
		a.checkTimers(s)
		a.checkRedis(s)
		a.checkMySQL(s)
		a.checkSafeguards(s)
		a.checkGuest(s)
	}
	if !h.InUse { // Provisioning tools check new files before they prepare the disks and the services.
		for i := range a.found {
			a.found[i].Level = min(a.found[i].Level, config.Warn)
		}
	}
	return a.found
}

// CheckData reports only the chosen services whose data would not fail over with them. It goes by their settings, because
// the daemon calls it, and compares two results.
func (h *Host) CheckData(c *config.Config, chosen func(config.Resource) bool) config.Findings {
	unobserved := *h
	unobserved.Observe = nil
	a := unobserved.newAudit(c)
	for _, s := range a.services() {
		if chosen(s.Resource) {
			a.checkData(s)
		}
	}
	return a.found
}

func (h *Host) newAudit(c *config.Config) *audit {
	a := &audit{Host: h, conf: c, groups: c.Resources.Groups}
	a.findMirrors()
	a.findFilesystems()
	return a
}

func (a *audit) add(level config.Level, pos config.Pos, remedy, format string, args ...any) {
	f := config.Finding{Level: level, Stage: config.StageCheck, Pos: pos, Text: fmt.Sprintf(format, args...), Remedy: remedy}
	if !slices.ContainsFunc(a.found, func(g config.Finding) bool { return g.Pos == f.Pos && g.Text == f.Text }) {
		a.found = append(a.found, f)
	}
}

// addLine is the remedy that consists of a line of haext.cf.
func addLine(line string) string { return `add "` + line + `" to haext.cf` }

// entry is a resource with its place in haresources.
type entry struct {
	config.Resource
	group, index int
}

func (a *audit) entries() (list []entry) {
	for g, group := range a.groups {
		for i, r := range group.Resources {
			list = append(list, entry{r, g, i})
		}
	}
	return list
}

// mirror is a DRBD resource of this node, with the first resource of haresources that depends on it.
type mirror struct {
	config.Mirror
	by entry
}

func (a *audit) findMirrors() {
	users := slices.DeleteFunc(a.entries(), func(e entry) bool { return !e.Spec().UsesDRBD() })
	if len(users) == 0 {
		return
	}
	for _, m := range a.Mirrors().List {
		i := slices.IndexFunc(users, func(e entry) bool {
			_, mounts := m.VolumeAt(e.Spec().FS.Device)
			return mounts || e.Spec().Promotes(m.Name)
		})
		if i >= 0 && m.Here {
			a.mirrors = append(a.mirrors, mirror{m, users[i]})
		}
	}
}
