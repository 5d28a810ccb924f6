package verbs

import (
	"fmt"
	"maps"
	"net/netip"
	"reflect"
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
	"example.org/classicha.git/heartbeatd/setup"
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

// withFenceDevices returns the files with the devices that the values of --fence describe. A cluster that had none also
// gets the settings that hb init writes for them.
func withFenceDevices(files files.Set, conf *config.Config, mirrors *drbd.Config, values []string) (files.Set, error) {
	if len(values) == 0 {
		return files, nil
	}
	outdated := slices.DeleteFunc(slices.Clone(mirrors.Resources), func(r *drbd.Resource) bool {
		handler, _ := mirrors.Handler(r, "fence-peer")
		return !strings.Contains(handler, "drbd-peer-outdater")
	})
	model, err := fencedModel(files, conf, len(outdated) > 0, values)
	if err != nil {
		return nil, usageError("--fence: %v", err)
	}
	files = maps.Clone(files)
	hadNone := len(edit.Find(files[config.HACfName], "stonith_host"))+len(edit.Find(files[config.HACfName], "stonith")) == 0
	for _, user := range append([]string{"*"}, conf.HA.Nodes...) {
		ha, want := files[config.HACfName], edit.Find(model[config.HACfName], "stonith_host", user)
		if len(want) > 0 && !reflect.DeepEqual(want, edit.Find(ha, "stonith_host", user)) {
			files[config.HACfName] = copyLines(edit.Remove(ha, "stonith_host", user), model[config.HACfName], edit.Add, "stonith_host "+user+" ")
		}
	}
	if !hadNone {
		return files, nil
	}
	files[config.ExtName] = copyLines(files[config.ExtName], model[config.ExtName], edit.Default, "stonith_", "track_copies", "failover_lease")
	for _, r := range outdated {
		file, err := files.FileOf(r.Name)
		if err != nil {
			return nil, err
		}
		files[file] = edit.SetOption(files[file], "fencing resource-and-stonith", "resource "+r.Name, "disk")
	}
	return files, nil
}

// fencedModel returns what hb init would write for these fence devices, with the cluster's nodes and timings.
func fencedModel(current files.Set, conf *config.Config, mirrored bool, devices []string) (files.Set, error) {
	if len(conf.HA.Nodes) != 2 {
		return nil, fmt.Errorf(`with %d nodes, edit the stonith_host lines in ha.cf and run "hb apply"`, len(conf.HA.Nodes))
	}
	a := setup.Answers{Nodes: []setup.Node{{Name: conf.HA.Nodes[0]}, {Name: conf.HA.Nodes[1]}}, Witness: conf.Ext.Quorum.Witness}
	if mirrored {
		a.Disk = "any"
	}
	_ = a.Set(fmt.Sprintf("deadtime %dms", conf.HA.Deadtime.Milliseconds()))
	_ = a.Set(fmt.Sprintf("keepalive %dms", conf.HA.Keepalive.Milliseconds()))
	for _, words := range append(edit.Find(current[config.ExtName], "stonith_delay"), edit.Find(current[config.ExtName], "track_copies")...) {
		_ = a.Set(strings.Join(words, " "))
	}
	for _, device := range devices {
		if err := a.AddDevice(device); err != nil {
			return nil, err
		}
	}
	model := files.Set{}
	for _, f := range a.Files() {
		model[f.Name] = f.Text
	}
	return model, nil
}

// copyLines adds the lines of model that begin with one of the prefixes.
func copyLines(text, model string, add func(text, line string) string, prefixes ...string) string {
	for line := range strings.SplitSeq(model, "\n") {
		if slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(line, p) }) {
			text = add(text, line)
		}
	}
	return text
}
