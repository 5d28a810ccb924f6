package config

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// This file assigns the announce lines of haext.cf to the groups of haresources.

// Announcement is something that has to point to the active node of a group.
type Announcement struct {
	AnnounceLine // the first of its lines
	GroupIndex   int
	// Targets has one entry for each of its lines. Only a DNS name can have several.
	Targets []AnnounceTarget
}

// AnnounceTarget is the address of one announce line.
type AnnounceTarget struct {
	Address   netip.Addr
	Node      string // from node=
	VirtualIP bool   // The address is a resource of the group.
}

func resolveAnnouncements(e *Ext, h *Haresources, nodes []string) (list []Announcement, found Findings) {
	for _, l := range e.Announces {
		fail := func(text, remedy string) {
			found = append(found, Finding{Level: Fail, Refuse: true, Stage: StageResources, Pos: l.Pos, Text: "announce: " + text, Remedy: remedy})
		}
		group, isVirtual, wrong, remedy := h.announcedGroup(&l)
		target := AnnounceTarget{Address: l.Address, Node: l.Node, VirtualIP: isVirtual}
		i := slices.IndexFunc(list, func(a Announcement) bool { return a.Method == l.Method && a.Subject() == l.Subject() })
		switch {
		case wrong != "":
			fail(wrong, remedy)
		case l.Node != "" && !slices.Contains(nodes, l.Node):
			fail(fmt.Sprintf("unknown node %q", l.Node), "the nodes are "+strings.Join(nodes, ", "))
		case i < 0:
			list = append(list, Announcement{AnnounceLine: l, GroupIndex: group, Targets: []AnnounceTarget{target}})
		case slices.ContainsFunc(list[i].Targets, func(t AnnounceTarget) bool { return t.Address == l.Address }):
			fail(fmt.Sprintf("%s is already announced in this way (see line %d)", l.Address, list[i].Pos.Line), "remove one of the lines")
		case list[i].GroupIndex != group || list[i].AnnounceSettings != l.AnnounceSettings:
			fail(fmt.Sprintf("line %d has another group or other options for %s", list[i].Pos.Line, l.Name), "let the lines for one name differ only in the address and in node=")
		default:
			list[i].Targets = append(list[i].Targets, target)
		}
	}
	return list, found
}

// announcedGroup finds the group of a line. Only dns may default to the only group: with the other methods, an address that
// is not in haresources is usually a typing error, and announcing it could take it from another host.
func (h *Haresources) announcedGroup(l *AnnounceLine) (group int, isVirtual bool, wrong, remedy string) {
	holder := slices.IndexFunc(h.Groups, func(g Group) bool {
		return slices.ContainsFunc(g.Resources, func(r Resource) bool { return r.Spec().VIP.IP == l.Address })
	})
	switch {
	case l.Group != "":
		named, err := h.GroupCalled(l.Group)
		if err != nil {
			return 0, false, "group=: " + err.Error(), ""
		}
		if holder >= 0 && holder != named {
			return 0, false, fmt.Sprintf("%s is a virtual IP of group %s", l.Address, h.Groups[holder].Label()), "remove group="
		}
		return named, holder >= 0, "", ""
	case holder >= 0:
		return holder, true, "", ""
	case l.Method == AnnounceDNS && len(h.Groups) == 1:
		return 0, false, "", ""
	}
	return 0, false, fmt.Sprintf("%s is not a virtual IP in haresources", l.Address), "correct the address, or add group=GROUP to say which group it follows"
}
