package plan

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/wire/message"
	"example.org/classicha.git/internal/redact"
)

// ErrUnheard is a refusal that ends by itself.
var ErrUnheard = errors.New("has not reported since the last reload, so the change cannot be checked yet; try again in a moment")

// refusal returns what the change would newly break, or nil.
func refusal(old, next Model, s State) error {
	known := map[string]bool{}
	for _, f := range old.Faults {
		known[f.ID] = true
	}
	for _, f := range next.Faults {
		if !known[f.ID] {
			return errors.New(f.Text)
		}
	}
	if len(next.Lines) == 0 && len(s.Served) > 0 {
		return errors.New(`haresources has no group, so all services would stop; if you mean that, stop them first with "hb stop"`)
	}
	if err := cmp.Or(checkIdentities(old.Lines, next.Lines, s), checkMounts(old.Lines, next.Lines, s)); err != nil {
		return err
	}
	for _, ip := range next.VIPs {
		if host := s.Hosts[ip]; host != "" && !slices.Contains(old.VIPs, ip) {
			return fmt.Errorf("the new virtual IP %s is the address of %s; use an unused address", ip, host)
		}
	}
	sameContact := slices.Equal(old.Links, next.Links) && slices.Equal(old.Nodes, next.Nodes) && old.Keys.Seal("") == next.Keys.Seal("") &&
		slices.Equal(Fingerprints(old.Keys), Fingerprints(next.Keys))
	if len(s.Unheard) > 0 && !sameContact {
		return fmt.Errorf("%s %w", s.Unheard[0], ErrUnheard)
	}
	for _, p := range s.Peers {
		if err := cmp.Or(p.checkLinks(old, next), p.checkKeys(old.Keys, next.Keys)); err != nil {
			return err
		}
	}
	return nil
}

// checkMounts refuses a running line that keeps its mirror and a service, but loses its last file system.
func checkMounts(old, next []Line, s State) error {
	has := func(l Line, kind catalog.Kind) bool {
		return slices.ContainsFunc(l.Resources, func(r Resource) bool { return r.Kind == kind })
	}
	for i, from := range lineage(old, next) {
		if l := next[i]; slices.Contains(s.Served, from) && has(old[from], catalog.Mount) && !has(l, catalog.Mount) && has(l, catalog.Mirror) && has(l, catalog.Service) {
			return fmt.Errorf("group %s no longer mounts its mirror, so its services would restart without their data; if you mean that, stop the group first", redact.Word(l.Key()))
		}
	}
	return nil
}

// checkIdentities refuses a parameter file or mount unit that now names something else than what is running. The script
// reads that file too, so it could no longer stop the old address or file system.
func checkIdentities(old, next []Line, s State) error {
	started, _ := survey(old, s)
	ids := map[string]string{}
	for _, r := range slices.Concat(started...) {
		ids[r.call()] = r.ID
	}
	for _, l := range next {
		for _, r := range l.Resources {
			if was := ids[r.call()]; was != "" && r.ID != "" && was != r.ID {
				return fmt.Errorf("the file with the parameters of %s names another address or device than the one that runs; restore it, and add the new one under another name", redact.Word(r.Word))
			}
		}
	}
	return nil
}

func (p *Peer) checkLinks(old, next Model) error {
	if !slices.Contains(next.Nodes, p.Name) {
		return fmt.Errorf("ha.cf no longer has the node %s, which is alive and would take over the groups; stop heartbeat on it first", p.Name)
	}
	if len(p.Paths) == 0 || slices.ContainsFunc(p.Paths, func(path Path) bool { return path.survives(old.Links, next.Links) }) {
		return nil
	}
	return fmt.Errorf("ha.cf keeps none of the links on which %s is heard, so the nodes would lose contact; check the interfaces, addresses and udpport, "+
		"add a new link on all nodes before you remove the old one, or stop heartbeat on %[1]s first", p.Name)
}

// survives reports whether the new links are certain to reach the peer that is heard on this path.
func (p Path) survives(old, next []Link) bool {
	unchanged := true
	for _, was := range old {
		if was.Name != p.Link {
			continue
		}
		unchanged = unchanged && slices.ContainsFunc(next, func(l Link) bool { l.Name = was.Name; return l == was })
		if slices.ContainsFunc(next, func(l Link) bool { return p.replaces(l, was) }) {
			return true
		}
	}
	return unchanged
}

// replaces knows that broadcast and unicast links receive each other's packets.
func (p Path) replaces(l, was Link) bool {
	switch {
	case l.Device != was.Device || l.Port != was.Port:
		return false
	case strings.HasPrefix(l.Kind, "mcast") || strings.HasPrefix(was.Kind, "mcast"):
		return l.Target == was.Target
	case strings.HasPrefix(l.Kind, "ucast"):
		return l.Target == p.From || !p.From.IsValid()
	}
	return !p.From.Is6()
}

func fingerprint(keys *message.Keys, number int) string {
	return (&message.Keys{Current: number, ByNum: keys.ByNum}).Seal("authkeys")
}

// Fingerprints lets a peer that has one of the keys recognize it.
func Fingerprints(keys *message.Keys) (list []string) {
	if keys == nil {
		return nil
	}
	for _, number := range slices.Sorted(maps.Keys(keys.ByNum)) {
		list = append(list, fingerprint(keys, number))
	}
	return list
}

const rotation = "add the new key under a new number and reload all nodes, then sign with it and reload all nodes, then remove the old key"

func (p *Peer) checkKeys(old, next *message.Keys) error {
	if old == nil || next == nil {
		return nil
	}
	if !slices.Contains(Fingerprints(next), fingerprint(old, p.SigningKey)) {
		return fmt.Errorf("authkeys no longer has key %d, with which %s signs, so the nodes would lose contact; %s", p.SigningKey, p.Name, rotation)
	}
	known := p.Keys
	if known == nil { // The best evidence is that the first step has been made on this node.
		known = Fingerprints(old)
	}
	if signing := fingerprint(next, next.Current); signing != fingerprint(old, old.Current) && !slices.Contains(known, signing) {
		return fmt.Errorf("authkeys signs with key %d, which %s has not loaded with the same secret, so the nodes would lose contact; %s", next.Current, p.Name, rotation)
	}
	return nil
}
