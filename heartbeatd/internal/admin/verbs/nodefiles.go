package verbs

import (
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/admin/edit"
	"example.org/classicha.git/heartbeatd/internal/admin/files"
	"example.org/classicha.git/heartbeatd/internal/admin/storage"
	"example.org/classicha.git/heartbeatd/internal/admin/storage/disks"
)

// This file edits the configuration for a new node or disk. An edit changes nothing when it is repeated.

// server is a node with the addresses of each of its interfaces.
type server struct {
	name      string // as uname -n prints it
	addresses map[string][]netip.Prefix
}

// withNode returns the files with a further node, or with the addresses of a replaced one. replication may be unset.
func withNode(files files.Set, env files.Env, peer, node server, replication netip.Addr) (files.Set, error) {
	mirrors, err := files.DRBD(env, peer.name)
	if err != nil {
		return nil, err
	}
	files = maps.Clone(files)
	ha, name := files[config.HACfName], strings.ToLower(node.name)
	if !slices.Contains(slices.Concat(edit.Find(strings.ToLower(ha), "node")...), name) {
		ha = edit.Add(ha, "node "+name)
	}
	files[config.HACfName] = withUcast(withUcast(ha, peer), node)
	for _, r := range mirrors.Resources {
		if r.Me == nil || r.Me.Address == nil {
			continue
		}
		own, address := storage.HostOf(r, name), replication
		switch {
		case own == nil && len(r.Hosts) > 1, own != nil && (!address.IsValid() || own.Address.IP == address.String()):
			continue
		case !address.IsValid():
			if address = node.neighborOf(r.Me.Address.IP); !address.IsValid() {
				return nil, fmt.Errorf("%s replicates over %s; give the address of %s on that link with --replication", r.Name, r.Me.Address.IP, name)
			}
		}
		if address.Is6() != (r.Me.Address.Family == "ipv6") || address.String() == r.Me.Address.IP {
			return nil, usageError("%s cannot be the peer of %s; give the address of %s on the replication link", address, r.Me.Address.IP, name)
		}
		file, err := files.FileOf(r.Name)
		if err != nil {
			return nil, err
		}
		files[file] = withHostSection(files[file], r, node.name, address)
	}
	return files, nil
}

// neighborOf returns the server's address in the network of ip, if it has exactly one.
func (s server) neighborOf(ip string) netip.Addr {
	peer, _ := netip.ParseAddr(ip)
	found := slices.DeleteFunc(slices.Concat(slices.Collect(maps.Values(s.addresses))...), func(p netip.Prefix) bool { return !p.Contains(peer) })
	if len(found) != 1 {
		return netip.Addr{}
	}
	return found[0].Addr()
}

// withUcast makes each unicast link reach a server. A node ignores the line with its own address.
func withUcast(ha string, s server) string {
	for _, kind := range []string{"ucast", "ucast6"} {
		for _, link := range slices.Sorted(maps.Keys(s.addresses)) {
			own := slices.DeleteFunc(slices.Clone(s.addresses[link]), func(p netip.Prefix) bool { return p.Addr().Is6() != (kind == "ucast6") })
			listed := func(word string) bool {
				return strings.EqualFold(word, s.name) || slices.ContainsFunc(own, func(p netip.Prefix) bool { return p.Addr().String() == word })
			}
			if words := slices.Concat(edit.Find(ha, kind, link)...); len(words) > 0 && len(own) > 0 && !slices.ContainsFunc(words, listed) {
				ha = edit.Add(ha, kind+" "+link+" "+own[0].Addr().String())
			}
		}
	}
	return ha
}

// withHostSection sets the address of a node. A new section gets what the peer's section says about the volumes.
func withHostSection(text string, r *drbd.Resource, node string, ip netip.Addr) string {
	own := storage.HostOf(r, node)
	if own == nil {
		own = &drbd.Host{Names: []string{node}, Address: r.Me.Address}
		for _, v := range r.Me.Volumes {
			for _, keyword := range []string{"device", "disk", "meta-disk", "flexible-meta-disk"} {
				if value := edit.Option(text, keyword, volumePath(r, r.Me, *v)...); value != "" {
					text = edit.SetOption(text, keyword+" "+drbdValue(value), volumePath(r, own, *v)...)
				}
			}
		}
	}
	address := ip.String()
	if ip.Is6() {
		address = "ipv6 [" + address + "]"
	}
	return edit.SetOption(text, "address "+address+":"+own.Address.Port, volumePath(r, own, drbd.Volume{Implicit: true})...)
}

func volumePath(r *drbd.Resource, h *drbd.Host, v drbd.Volume) []string {
	path := []string{"resource " + r.Name, "on " + strings.Join(h.Names, " ")}
	if v.Implicit {
		return path
	}
	return append(path, "volume "+strconv.Itoa(v.Number))
}

func drbdValue(s string) string {
	if strings.ContainsAny(s, ":,=+@") {
		return `"` + s + `"`
	}
	return s
}

var diskOption = regexp.MustCompile(`^(?:([^/=][^=]*)=)?(/[\w./:,=+@-]+)$`)

// withDisks returns the files with the disks of a node that the values of --disk name.
func withDisks(files files.Set, env files.Env, mirrors []disks.Mirror, node string, values []string) (files.Set, error) {
	conf, err := files.DRBD(env, node)
	if err != nil {
		return nil, err
	}
	files = maps.Clone(files)
	copies := slices.DeleteFunc(slices.Concat(mirrors...), func(c disks.Copy) bool { return c.Node != node })
	var names []string
	for _, c := range copies {
		names = append(names, c.Name())
	}
	for _, value := range values {
		parts := diskOption.FindStringSubmatch(value)
		if parts == nil || !slices.Contains(names, parts[1]) && (parts[1] != "" || len(names) != 1) {
			return nil, usageError("--disk=%q must name a mirror and the path of its disk, as in r0=/dev/sdb; the mirrors are %q", value, names)
		}
		own := copies[max(slices.Index(names, parts[1]), 0)]
		if own.Volume.Disk == parts[2] {
			continue
		} else if own.Attached() {
			return nil, fmt.Errorf(`%s is still attached on %s; if the peer's disk is UpToDate, first run "drbdadm detach %s" on %[2]s`, own.Volume.Disk, node, own.Name())
		}
		file, err := files.FileOf(own.Resource)
		if err != nil {
			return nil, err
		}
		r := conf.Resource(own.Resource)
		files[file] = edit.SetOption(files[file], "disk "+drbdValue(parts[2]), volumePath(r, storage.HostOf(r, node), own.Volume)...)
	}
	return files, nil
}
