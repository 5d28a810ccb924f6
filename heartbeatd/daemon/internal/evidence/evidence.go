// Package evidence runs the probes that package proof asks for. It decides nothing.
package evidence

import (
	"context"
	"os/exec"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/network/tickle"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/heartbeatd/node/resource/systemd"
	"example.org/classicha.git/heartbeatd/node/writes"
	"example.org/classicha.git/heartbeatd/status/proof"
)

// Units finds the systemd units of resources. *resource.Runner implements it.
type Units interface {
	Question(ctx context.Context, r resource.Resource) (resource.Question, error)
	InspectUnit(ctx context.Context, unit string) (resource.Word, string, []systemd.Unit, error)
	Writers(ctx context.Context, g resource.Group) ([]writes.Service, error)
}

// Settings are what the probes need besides the plan.
type Settings struct {
	ConfDir, RunDir string
	ShutdownNotes   string           // This is the directory of fsdamage.Note.
	URLs            map[int][]string // The monitors of each group fetch these.
	Media           []config.MediaSpec
	Compared        []string // These are the paths of same and per_node.

	// Spawn runs a function in a goroutine for which the daemon waits, with a context that ends with the daemon. It may be nil.
	Spawn func(func(context.Context))
}

// Host is this node. Its methods may be called from any goroutine.
type Host struct {
	Settings // They must be set before the first probe.
	Strays   Strays

	plan   proof.Plan
	groups []resource.Group
	units  Units
	start  func(*exec.Cmd) error
	mounts map[string]*mount
	owners []ownerCache // by group

	observers []observer // by group
}

// New returns the Host for the groups of a plan. start is exec.Cmd.Start or a wrapper of it.
func New(plan proof.Plan, groups []resource.Group, units Units, start func(*exec.Cmd) error) *Host {
	h := &Host{plan: plan, groups: groups, units: units, start: start, mounts: map[string]*mount{}, owners: make([]ownerCache, len(groups))}
	h.observers = make([]observer, len(groups))
	for _, g := range plan.Groups {
		for _, fs := range g.Mounts {
			h.mounts[fs.Dir] = &mount{children: map[string]*child{}}
		}
	}
	return h
}

// Probe examines a target. It returns soon after ctx has ended, even if a file system hangs.
func (h *Host) Probe(ctx context.Context, t proof.Target) proof.Result {
	switch {
	case t.Aspect == proof.OfData:
		return h.data(ctx, t)
	case t.Aspect == proof.OfRoutes:
		return routes(h.plan.Groups[t.Group].VIPs)
	case t.Aspect == proof.OfCertificates:
		return h.certificates(ctx, t.Group, &h.observers[t.Group].ports)
	case t.Aspect == proof.OfDatabases:
		return h.databases(ctx, t.Group)
	case t.Aspect == proof.OfSoftware:
		return h.software(ctx, t.Group)
	case t.Aspect == proof.OfOwners:
		return h.dataOwners(ctx, t.Group)
	case t.Aspect == proof.OfAccounts:
		return compareAccounts(ctx, t.Owners)
	case t.Dir != "":
		return h.space(ctx, t.Dir)
	case !t.Port.IsValid():
		found := h.listeners(ctx, t.Group)
		found.Own = h.ownAddress(t.Group).Addr()
		return found
	case t.Peer.IsValid():
		return h.firewall(ctx, t)
	}
	if err := tickle.Knock(ctx, t.Port); err != nil {
		return proof.Reach{Error: err.Error()}
	}
	return proof.Reach{Taken: h.taken(ctx, t)}
}

// unitsOf returns the unit of a resource, after its parts and the services that it triggers, or nothing if a script runs it.
func (h *Host) unitsOf(ctx context.Context, r resource.Resource) (names []string, err error) {
	how, _ := h.units.Question(ctx, r) // A missing script is reported elsewhere.
	if how.Unit == "" {
		return nil, nil
	}
	_, _, units, err := h.units.InspectUnit(ctx, how.Unit)
	for _, u := range units {
		names = append(append(names, u.Triggers...), u.ID)
	}
	return names, err
}

// Stopped describes the unit of a resource if that does not run, and otherwise returns "".
func (h *Host) Stopped(ctx context.Context, r resource.Resource) string {
	how, _ := h.units.Question(ctx, r)
	if how.Unit == "" {
		return ""
	}
	if word, text, _, err := h.units.InspectUnit(ctx, how.Unit); err == nil && word == resource.Stopped {
		return how.Unit + " is " + text
	}
	return ""
}
