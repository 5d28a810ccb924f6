package verbs

import (
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	drbd "example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/admin/storage/disks"
	"example.org/classicha.git/heartbeatd/config"
)

// This file edits the configuration for a new node or disk. An edit changes nothing when it is repeated.

// server is a node with the addresses of each of its interfaces.
type server struct {
	name      string // as uname -n prints it
	addresses map[string][]netip.Prefix
}

// withNode returns the files with a further node, or with the addresses of a replaced one. replication may be unset.
func withNode(set files.Set, env files.Env, peer, node server, replication netip.Addr) (files.Set, error) {
	mirrors, err := set.DRBD(env, peer.name)
	if err != nil {
		return nil, err
	}
	e, name := set.Edit(env), strings.ToLower(node.name)
	if !hasNode(set[config.HACfName], name) {
		e.Add(config.HACfName, "node "+name)
	}
	addUcast(e, peer)
	addUcast(e, node)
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
		end := drbd.Address{Family: r.Me.Address.Family, IP: address.String(), Port: r.Me.Address.Port}
		if own == nil {
			e.AddHost(r.Name, peer.name, node.name, end)
			continue
		}
		end.Port = own.Address.Port
		e.SetAddress(r.Name, name, end)
	}
	return e.Done()
}

// hasNode reports whether ha.cf names a node, which is given in lower case.
func hasNode(ha, name string) bool {
	parsed, _ := config.ParseHA(config.HACfName, []byte(ha), config.Env{})
	return slices.Contains(parsed.Nodes, name)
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

// addUcast makes each unicast link reach a server. A node ignores the line with its own address.
func addUcast(e *files.Editor, s server) {
	for _, kind := range []string{"ucast", "ucast6"} {
		for _, link := range slices.Sorted(maps.Keys(s.addresses)) {
			own := slices.DeleteFunc(slices.Clone(s.addresses[link]), func(p netip.Prefix) bool { return p.Addr().Is6() != (kind == "ucast6") })
			listed := func(word string) bool {
				return strings.EqualFold(word, s.name) || slices.ContainsFunc(own, func(p netip.Prefix) bool { return p.Addr().String() == word })
			}
			if words := slices.Concat(e.Find(config.HACfName, kind, link)...); len(words) > 0 && len(own) > 0 && !slices.ContainsFunc(words, listed) {
				e.Add(config.HACfName, kind+" "+link+" "+own[0].Addr().String())
			}
		}
	}
}

var diskOption = regexp.MustCompile(`^(?:([^/=][^=]*)=)?(/[\w./:,=+@-]+)$`)

// withDisks returns the files with the disks of a node that the values of --disk name.
func withDisks(set files.Set, env files.Env, mirrors []disks.Mirror, node string, values []string) (files.Set, error) {
	e := set.Edit(env)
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
		e.SetDisk(own.Resource, node, own.Volume.Number, parts[2])
	}
	return e.Done()
}
