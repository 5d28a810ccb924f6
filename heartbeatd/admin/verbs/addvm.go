package verbs

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/change"
	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/admin/setup"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/vm"
	"example.org/classicha.git/internal/wording"
)

// "hb add vm NAME" is "hb add" for the resource of that guest, with its own steps to stop the service and to copy the data.

func guestWord(name string) string { return catalog.VirtualMachine + "::" + vm.Dir(name) }

// guestName is the inverse of guestWord. It returns "" for any other resource.
func guestName(word string) string {
	if name := path.Base(word); word == guestWord(name) {
		return name
	}
	return ""
}

// readGuestOperands replaces the operands "vm NAME" by the resource.
func (c *call) readGuestOperands() error {
	switch {
	case len(c.Args) == 0 || c.Args[0] != "vm" || len(c.Args) == 1 && (!c.has("disk") || strings.Contains(c.value("disk"), ":/")): // A service may be called vm.
		return nil
	case len(c.Args) != 2:
		return usageError(`name one guest, as in "hb add vm web --disk=/dev/sdc"; for a service that is called vm, write vm.service`)
	case c.has("vip"):
		return usageError("a guest takes its own addresses along, so it needs no --vip")
	}
	if err := vm.CheckName(c.Args[1]); err != nil {
		return usageError("%v", err)
	}
	c.Title, c.Args = c.Title+" "+c.Args[1], []string{guestWord(c.Args[1])}
	return nil
}

// guestSource returns the node on which a guest runs, or else the only one that has it.
func (c *call) guestSource(ctx context.Context, name string) (string, error) {
	var having []string
	for _, node := range c.Reached() {
		if known, active, err := c.On(node).HasGuest(ctx, name); err != nil || active {
			return node, err
		} else if known {
			having = append(having, node)
		}
	}
	if len(having) > 1 {
		return "", fmt.Errorf("guest %s is defined on %s; say whose disks the cluster is to use, with --from=NODE", name, change.List(having))
	}
	return append(having, c.Local)[0], nil
}

// guestAddition is the part of an addition that is special for a guest. A nil one stands for any other service.
type guestAddition struct {
	*host.Adoption
	c      *call
	name   string
	paused bool // This process has shut the guest down, and libvirt still has it.
}

func (c *call) adoptGuest(ctx context.Context, a *addition, resume bool, conf *config.Config) (*guestAddition, error) {
	name := a.guest()
	switch {
	case name == "":
		return nil, nil
	case a.Job.Mount != vm.Dir(name) || len(a.Job.Services) > 1:
		return nil, usageError(`a guest needs a mirror of its own; name an empty disk without a directory, as in "hb add vm %s --disk=/dev/sdc"`, name)
	}
	var peers []host.Host
	for _, node := range c.Reached()[1:] {
		peers = append(peers, c.On(node))
	}
	adoption, err := c.Here.AdoptGuest(ctx, name, resume, peers)
	if err != nil {
		return nil, err
	}
	if adoption.Defined && a.Progress.Stage >= storage.Released {
		return nil, fmt.Errorf("guest %s has been defined again since it was copied, so its original disks may have changed.\n"+
			`To use the mirror, shut it down and run "virsh undefine --keep-nvram --keep-tpm %[1]s". To use the original, run "hb remove %[1]s --revert"`, name)
	}
	a.Autostart = a.Autostart || adoption.Autostart
	if !conf.GroupsMoveAlone() {
		c.Printf(`Note: add "failover per-group" to haext.cf, so that each guest can move by itself.`)
	}
	return &guestAddition{Adoption: adoption, c: c, name: name}, nil
}

// guestMonitor returns a line for haext.cf, unless "monitor all" covers the guest.
func guestMonitor(word string, conf *config.Config) []setup.File {
	if guestName(word) == "" || slices.ContainsFunc(conf.Ext.Monitors, func(l config.MonitorLine) bool { return l.All() }) {
		return nil
	}
	return []setup.File{{Name: config.ExtName, Text: "monitor " + word + "\n"}}
}

// examine completes the facts, which describe only the empty mount point, and returns why the guest could not fail over.
func (g *guestAddition) examine(ctx context.Context, s *storage.State) (list []storage.Refusal) {
	if g == nil || s.Progress.Stage >= storage.Released {
		return nil
	}
	data := &s.Facts[0].Data
	if data.Files > 0 {
		list = append(list, storage.Refusal{Problem: s.Job.Mount + " is not empty, and the mirror would hide its files", Remedy: "move them elsewhere, and correct the guest's definition if it uses them"})
	}
	data.Demand.Bytes += g.Bytes + g.Memory
	if g.Defined { // The guest may have run since an earlier attempt has copied it.
		s.Progress.Original = "unknown"
	}
	for _, p := range g.Problems(ctx) {
		if p.Severity == vm.Risk {
			g.c.Printf("Warning: %v.", p)
		} else {
			list = append(list, storage.Refusal{Problem: p.Text, Remedy: p.Remedy})
		}
	}
	return list
}

// describe replaces the texts of the steps.
func (g *guestAddition) describe(steps []storage.Step, job *storage.Job) {
	if g == nil {
		return
	}
	for i, step := range steps {
		switch step.Kind {
		case storage.Precopy:
			steps[i].Text = ""
		case storage.Pause:
			steps[i].Text = fmt.Sprintf("SHUT DOWN guest %s, and remove it from libvirt on %s, which ends its autostart. It is down until the cluster has started it.", g.name, change.List(g.c.Reached()))
		case storage.Copy:
			steps[i].Text = fmt.Sprintf("Copy the guest's definition, TPM state and files (%s, %s) onto the mirror, and verify the copy.", strings.Join(g.Files, ", "), wording.Size(g.Bytes))
		case storage.Retire:
			steps[i].Text = "Create the mount point " + job.Mount + ". The original files stay; delete them when the guest works."
		}
	}
}

// perform reports whether a guest needs its own step, and carries that out. The local libvirt keeps the guest until the
// copy is complete, so that it starts again after a power cut.
func (g *guestAddition) perform(ctx context.Context, kind storage.Kind, s *storage.State) (own bool, err error) {
	if g == nil {
		return false, nil
	}
	here := g.c.Here
	switch kind {
	case storage.Precopy: // A guest that runs changes all its files.
		return true, nil
	case storage.Pause:
		for _, peer := range g.c.Reached()[1:] {
			if err := g.c.On(peer).RetireGuest(ctx, g.name); err != nil {
				return true, err
			}
		}
		if _, g.paused, err = here.HasGuest(ctx, g.name); err != nil {
			return true, err
		}
		return true, here.ShutDownGuest(ctx, g.name)
	case storage.Copy:
		s.Progress.Original = s.Facts[0].Data.Fingerprint
		if err := here.Mount(ctx, host.FileSystem{Device: s.Job.Device()}, storage.Scratch); err != nil {
			return true, err
		}
		return true, g.Copy(ctx)
	case storage.StopServices:
		if err := g.Unchanged(ctx); err != nil {
			return true, err
		}
		g.paused = false
		return true, here.RetireGuest(ctx, g.name)
	}
	return kind == storage.Unchanged, nil
}

// resume is provision.Cluster.Resume for a guest.
func (g *guestAddition) resume(ctx context.Context) (bool, error) {
	if !g.paused {
		return false, nil
	}
	err := g.c.Here.ReinstateGuest(ctx, g.name, g.Autostart)
	return err == nil, err
}
