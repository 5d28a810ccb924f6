package change

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/run"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/status/stopnote"
	"example.org/classicha.git/heartbeatd/wire/manifest"
)

// This file handles changed addresses. heartbeat replaces a virtual IP and leaves the services running, so one that has bound
// the old address would stay there.

// listenTime is how long a restarted service may take to bind its address.
const listenTime = time.Minute

// rebind is a group that keeps a service and loses a virtual IP.
type rebind struct {
	group        config.Group // This is its new version.
	index        int
	resource     string // Only this group has it.
	lost, gained []netip.Addr
}

func virtualIPs(groups ...config.Group) (list []netip.Addr) {
	for _, g := range groups {
		for _, r := range g.Resources {
			if ip := r.Spec().VIP.IP; ip.IsValid() {
				list = append(list, ip)
			}
		}
	}
	return list
}

func (c *Change) rebinds(from, to files.Set) (list []rebind) {
	if from[config.HaresourcesName] == to[config.HaresourcesName] {
		return nil
	}
	old, err := from.Config(c.s.Env())
	next, nextErr := to.Config(c.s.Env())
	if err != nil || nextErr != nil {
		return nil
	}
	kept := virtualIPs(next.Resources.Groups...)
	for _, g := range old.Resources.Groups {
		lost := slices.DeleteFunc(virtualIPs(g), func(ip netip.Addr) bool { return slices.Contains(kept, ip) })
		for _, r := range g.Resources {
			if heirs := next.Resources.GroupsWith(r.Raw); len(lost) > 0 && r.Spec().RunsProgram() && len(heirs) == 1 {
				heir := next.Resources.Groups[heirs[0]]
				gained := slices.DeleteFunc(virtualIPs(heir), func(ip netip.Addr) bool { return slices.Contains(virtualIPs(g), ip) })
				list = append(list, rebind{heir, heirs[0], r.Raw, lost, gained})
				break
			}
		}
	}
	return list
}

func listensOn(listeners, addresses []netip.Addr) bool {
	return slices.ContainsFunc(addresses, func(ip netip.Addr) bool { return slices.Contains(listeners, ip) })
}

// planRebinds refuses if a file of the services still names an address that a service has bound and would lose.
func (c *Change) planRebinds(ctx context.Context) error {
	var lost []netip.Addr
	for _, r := range c.rebinds(c.old[c.s.Local], c.next[c.s.Local]) {
		if slices.ContainsFunc(c.nodes, func(n *node) bool { return listensOn(n.Listeners, r.lost) }) {
			c.Rebinds, lost = true, append(lost, r.lost...)
		} else if ip, _, err := c.namedByService(ctx, r.gained); err != nil {
			return err
		} else if ip.IsValid() { // The service may have been restarted with that file, and skipped the address.
			c.Rebinds, c.Bound = true, append(c.Bound, ip)
		}
	}
	c.Bound = append(c.Bound, lost...)
	if c.Options.KeepWarnings {
		return nil
	}
	ip, file, err := c.namedByService(ctx, lost)
	if ip.IsValid() {
		return fmt.Errorf("a service listens on %s, and %s still names that address; change it there too, or use --force if it does not matter", ip, file)
	}
	return err
}

// namedByService returns one of the addresses that a file of the services has.
func (c *Change) namedByService(ctx context.Context, addresses []netip.Addr) (ip netip.Addr, file string, err error) {
	if len(addresses) == 0 || c.scan == nil {
		return ip, "", nil
	}
	var paths []string
	for _, e := range c.scan.Entries {
		if e.Kind == manifest.File {
			paths = append(paths, e.Path)
		}
	}
	contents, err := c.s.Here.SaveFiles(ctx, slices.DeleteFunc(paths, c.writes))
	for _, f := range slices.Concat(contents, c.saving.wanted) {
		if ip = firstNamed(string(f.Data), addresses); ip.IsValid() {
			return ip, manifest.Printable(f.Path), nil
		}
	}
	return ip, "", err
}

// firstNamed returns the first of the addresses that a text has outside its comments.
func firstNamed(text string, addresses []netip.Addr) netip.Addr {
	for line := range strings.Lines(text) {
		line, _, _ = strings.Cut(line, "#")
		for _, ip := range addresses {
			digits := "0123456789."
			if ip.Is6() {
				digits = "0123456789abcdefABCDEF:"
			}
			for word := range strings.FieldsFuncSeq(line, func(r rune) bool { return !strings.ContainsRune(digits, r) }) {
				if named, _ := netip.ParseAddr(word); named == ip {
					return ip
				}
			}
		}
	}
	return netip.Addr{}
}

// withRebinds puts the restarts between the reloads and the last step. In that time no client reaches the service, and no
// monitor notices it. So if the verb ends there, the daemons must report it, and hb-resume.service on any node finishes the change.
func (c *Change) withRebinds(steps []run.Step, last run.Step, from, to map[string]files.Set) []run.Step {
	if !c.Rebinds {
		return append(steps, last)
	}
	list := c.rebinds(from[c.s.Local], to[c.s.Local])
	if len(list) > 0 && len(steps) > 0 {
		note := stopnote.Note{Name: list[0].group.Label(), Lost: list[0].lost[0].String(), Finish: "hb apply", GiveUp: "hb undo"}
		steps[0] = steps[0].After(func(ctx context.Context) error {
			if err := c.armResume(ctx); err != nil {
				return err
			}
			return c.unlessStopped(ctx, func(ctx context.Context) error { return c.s.NoteStop(ctx, note) })
		})
	}
	for _, r := range list {
		text := fmt.Sprintf("Restart group %s if a service still listens on %s.", r.group.Label(), r.lost[0])
		if c.Phase == restoring {
			text = "Restart group " + r.group.Label() + " unless it listens on its previous address."
		} else if listensOn(c.Bound, r.gained) {
			text = "Restart group " + r.group.Label() + " unless a service has bound its new address."
		}
		steps = append(steps, run.Step{Text: text, Run: func(ctx context.Context) error {
			for _, n := range c.nodes {
				if err := c.restartIfBound(ctx, n, r); err != nil {
					return err
				}
			}
			return nil
		}})
	}
	return append(steps, last.After(func(ctx context.Context) error { return c.unlessStopped(ctx, c.s.ForgetStop) }))
}

// unlessStopped changes the note, unless it is about a service that hb add or hb remove has left stopped.
func (c *Change) unlessStopped(ctx context.Context, change func(context.Context) error) error {
	var note stopnote.Note
	if found, err := c.s.Recall(ctx, stopnote.Record, &note); err != nil || found && note.Lost == "" {
		return err
	}
	return change(ctx)
}

func (c *Change) restartIfBound(ctx context.Context, n *node, r rebind) error {
	if n.view == nil {
		return nil
	}
	runs := false
	err := c.s.AwaitView(ctx, n.name, 30*time.Minute, func(v cluster.View) (string, error) {
		if r.index >= len(v.Groups) {
			return "", nil
		}
		g := v.Groups[r.index]
		runs = g.Owner == n.name && g.State == "running"
		if g.State == "starting" || g.State == "stopping" {
			return "group " + g.Label() + " is " + g.State, nil
		}
		return "", nil
	})
	if err != nil || !runs {
		return err
	}
	use, err := c.s.On(n.name).InUse(ctx)
	// A failover may have started the service with one file old and another one new, and then it listens on neither address.
	binds := c.Bound == nil || listensOn(c.Bound, append(virtualIPs(r.group), r.lost...))
	missing := binds && !listensOn(use.Listeners, virtualIPs(r.group))
	if err != nil || !listensOn(use.Listeners, r.lost) && !missing {
		return err
	}
	if err := c.s.On(n.name).StartGroup(ctx, r.resource, true); err != nil {
		return fmt.Errorf("group %s does not start with its new address (the reason is in the log of heartbeat on %s): %w", r.group.Label(), n.name, err)
	}
	if c.Phase == restoring {
		return nil
	}
	return c.awaitListener(ctx, n, r)
}

// awaitListener waits until a restarted service has bound the address that its file names.
func (c *Change) awaitListener(ctx context.Context, n *node, r rebind) error {
	ip, file, err := c.namedByService(ctx, virtualIPs(r.group))
	if !ip.IsValid() {
		return err
	}
	missing := func() (string, error) {
		if use, err := c.s.On(n.name).InUse(ctx); err != nil || listensOn(use.Listeners, virtualIPs(r.group)) {
			return "", err
		}
		return fmt.Sprintf("nothing on %s listens on %s, which %s names", n.name, ip, file), nil
	}
	// A service that had not bound the old address may listen on all addresses, so a missing listener proves no failure.
	if c.Options.KeepWarnings || c.Bound != nil && !listensOn(c.Bound, r.lost) {
		text, err := missing()
		if text != "" {
			c.s.Printf("    Warning: %s. The service may still be starting, or listen on all addresses. Test it from a client.", text)
		}
		return err
	}
	return c.s.Await(ctx, listenTime, func() (string, error) {
		text, err := missing()
		if text != "" {
			text += "; use --force if the service needs longer"
		}
		return text, err
	})
}

// checkAddresses refuses a new address of a mirror that its node does not have. DRBD would give up its connection for it.
func (c *Change) checkAddresses(n *node) error {
	old, _ := c.old[n.name].DRBD(c.s.Env(), n.name)
	next, _ := c.next[n.name].DRBD(c.s.Env(), n.name)
	for _, r := range next.Resources {
		was := old.Resource(r.Name)
		if r.Me == nil || r.Stacked || was == nil || was.Me == nil || was.Me.Address == nil || r.Me.Address == nil || was.Me.Address.IP == r.Me.Address.IP {
			continue
		}
		if ip, err := netip.ParseAddr(r.Me.Address.IP); err == nil && !ip.IsLoopback() && n.Addresses != nil && !slices.Contains(n.Addresses, ip.WithZone("")) {
			return fmt.Errorf("%s does not have the address %s, which the mirror %s is to use; add it to an interface first", n.name, ip, r.Name)
		}
	}
	return nil
}
