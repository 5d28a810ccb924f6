package vm

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

// This file finds the parts of a definition that name something of one host.

// missingParts returns those that a node lacks.
func (g *Guest) missingParts(ctx context.Context, n Node) (list []Problem) {
	lacks := func(what, remedy string) {
		list = append(list, Problem{Defect, fmt.Sprintf("guest %s needs %s, which is missing on %s", g.def.name, what, n.Name), remedy})
	}
	for _, path := range g.def.hostPaths() {
		if within(path, g.dir) {
			continue
		}
		if !n.has(ctx, path) {
			lacks(path, "provide it on all nodes, or remove it from the definition")
		}
	}
	for _, filter := range g.def.all("devices/interface/filterref") {
		if _, err := n.virsh(ctx, "nwfilter-dumpxml", "--nwfilter="+filter.attr("filter")); err != nil {
			lacks("the network filter "+filter.attr("filter"), "define it on all nodes with virsh nwfilter-define")
		}
	}
	if n.Name == g.holder.Name {
		return list
	}
	for _, console := range g.def.all("devices/graphics") {
		if address := cmp.Or(console.first("listen").attr("address"), console.attr("listen")); g.holder.owns(ctx, address) && !n.owns(ctx, address) {
			lacks("the address "+address+" for its console", "let <graphics> listen on 127.0.0.1 or 0.0.0.0")
		}
		if port := console.attr("port"); console.attr("autoport") != "yes" && port != "" && port != "-1" {
			if used, err := n.Run(ctx, "ss", "-Hltn", "sport = :"+port); err == nil && strings.TrimSpace(used) != "" {
				list = append(list, Problem{Defect, fmt.Sprintf("the console of guest %s has the fixed port %s, which is in use on %s", g.def.name, port, n.Name), "set autoport='yes' in <graphics>"})
			}
		}
	}
	return list
}

// owns reports whether an address or a name belongs to the node itself. A virtual IP is normally a secondary address.
func (n Node) owns(ctx context.Context, address string) bool {
	ip, err := netip.ParseAddr(address)
	if err != nil || ip.IsUnspecified() {
		return strings.EqualFold(strings.Split(address, ".")[0], strings.Split(n.Name, ".")[0])
	}
	out, err := n.Run(ctx, "ip", "-o", "address", "show", "primary", "to", ip.String())
	return err == nil && strings.TrimSpace(out) != ""
}

// hostPaths returns the files, devices, CPUs and NUMA nodes that a start needs, apart from the images.
func (d *definition) hostPaths() (paths []string) {
	for _, kind := range []string{"serial", "parallel", "channel"} {
		for _, e := range d.all("devices/" + kind) {
			if e.attr("type") == "dev" {
				paths = append(paths, e.first("source").attr("path"))
			}
		}
	}
	for _, e := range d.all("sysinfo/entry") {
		paths = append(paths, e.attr("file"))
	}
	for _, e := range d.all("os/acpi/table") {
		paths = append(paths, e.value())
	}
	numbers := regexp.MustCompile(`(?:^|[,-]) *(\d+)`) // This leaves out an exclusion, which begins with ^.
	for _, place := range []string{"vcpu", "cputune/vcpupin", "cputune/emulatorpin", "cputune/iothreadpin", "numatune/memory", "numatune/memnode"} {
		for _, e := range d.all(place) {
			for _, kind := range []string{"cpu", "node"} {
				for _, m := range numbers.FindAllStringSubmatch(e.attr(kind+"set"), -1) {
					paths = append(paths, "/sys/devices/system/"+kind+"/"+kind+m[1])
				}
			}
		}
	}
	slices.Sort(paths)
	return slices.DeleteFunc(slices.Compact(paths), func(path string) bool { return path == "" })
}

// behindNAT returns a problem if all interfaces are on networks whose addresses each host translates to its own.
func (n Node) behindNAT(ctx context.Context, def *definition) []Problem {
	var name string
	for _, nic := range def.all("devices/interface") {
		if name = nic.first("source").attr("network"); nic.attr("type") != "network" {
			return nil
		}
		text, _ := n.virsh(ctx, "net-dumpxml", "--network="+name) // missingNetworks reports a network that does not exist.
		if network, err := parseXML(text); err != nil || network.first("forward") == nil || cmp.Or(network.first("forward").attr("mode"), "nat") != "nat" {
			return nil
		}
	}
	if name == "" {
		return nil
	}
	return []Problem{{Risk, fmt.Sprintf("guest %s is only on the NAT network %s, so it is behind another address after a failover", def.name, name),
		"connect it to a bridge, or forward the same ports of a virtual IP on all nodes"}}
}

// hostOnly returns the parts that no other node can provide, or that cannot be examined.
func (d *definition) hostOnly() (list []Problem) {
	if slices.ContainsFunc(d.all("devices/interface"), func(e *element) bool { return e.attr("type") == "hostdev" }) {
		list = append(list, Problem{Defect, "guest " + d.name + " uses a network card of the host, which cannot fail over", "replace <interface type='hostdev'> by a bridge"})
	}
	if slices.ContainsFunc(d.children, func(e *element) bool { return strings.HasSuffix(e.name, "commandline") }) {
		list = append(list, Problem{Risk, "guest " + d.name + " has its own arguments for QEMU, so it is not known whether it can start on another node", `test that with "hb move"`})
	}
	return list
}
