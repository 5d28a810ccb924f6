package proof

import (
	"net/netip"
	"path"
	"slices"
	"strconv"

	"example.org/classicha.git/heartbeatd/catalog"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
)

// Plan is what the files ask for.
type Plan struct {
	Enabled bool     // Without "proofs yes", only the free space of monitored file systems, and the status of unmonitored resources, are read.
	Exclude []string // These are the words of proofs_exclude.
	Groups  []Group  // They are in the order of haresources.

	AddsRoutes bool // A resource adds a route, which may be the default route.

	Moving []string // These are the mount points of the devices that follow their groups.

	// Status is where a load balancer checks this node. Its address is not valid if the port is open at the node's own.
	Status netip.AddrPort

	SyncWrites []config.SyncDir
	Synced     map[string][]config.SyncDir // By mount point, these of SyncWrites are about its group.
	Unchosen   []config.SyncDir            // The groups need these lines, and haext.cf has none for their directories.

	Gap           config.Gap
	WitnessOnNode string // It is the result of config.Config.WitnessOnNode.
}

// Group is what can be probed of one group.
type Group struct {
	VIPs   []netip.Addr
	AtNode bool // It has no virtual IP, and its clients use the address of the active node.
	Mounts []catalog.FS

	Unmonitored []int // The resources with these indexes are asked for their status.

	Services bool // It runs a program.
	Mirrored bool // It has a mirror, on which its data belongs.

	Unfenced  bool // The cluster arbitrates, but a mirror of the group would write alone without asking it.
	Databases bool // It runs a database whose versions are compared.

	UsesAccounts bool // Its files belong to accounts of the host, and not to those of containers, guests or NFS clients.
}

// AddGroup appends a group. monitored reports whether the resource with an index has a monitor.
func (p *Plan) AddGroup(resources []catalog.Spec, monitored func(int) bool) {
	var g Group
	var dirs []string
	data := config.MirroredDirs(resources)
	lines := slices.DeleteFunc(slices.Clone(p.SyncWrites), func(l config.SyncDir) bool { return !services.Within(l.Dir, data...) })
	for i, s := range resources {
		if ip := s.VIP.IP; ip.IsValid() && !ip.IsLinkLocalUnicast() && p.Enabled && !slices.Contains(p.Exclude, ip.String()) {
			g.VIPs = append(g.VIPs, ip)
		}
		if !monitored(i) && p.needsStatus(s) {
			g.Unmonitored = append(g.Unmonitored, i)
		}
		g.Services = g.Services || s.Kind == catalog.Service && s.RunsProgram()
		p.AddsRoutes = p.AddsRoutes || s.Kind == catalog.Route && !s.Has(catalog.TakesAddress)
		g.Databases = g.Databases || services.HasMajor(s.Name)
		g.Mirrored = g.Mirrored || s.Kind == catalog.Mirror || catalog.IsDRBDDevice(s.FS.Device)
		fs := s.FS
		if fs.OwnsDevice() && path.IsAbs(fs.Dir) {
			p.Moving = append(p.Moving, path.Clean(fs.Dir))
		}
		if !path.IsAbs(fs.Dir) || fs.IsBind() && services.Within(fs.Device, dirs...) {
			continue
		}
		fs.Dir = path.Clean(fs.Dir)
		dirs = append(dirs, fs.Dir)
		synced := len(lines) > 0 && catalog.IsDRBDDevice(fs.Device)
		if synced {
			if p.Synced == nil {
				p.Synced = map[string][]config.SyncDir{}
			}
			p.Synced[fs.Dir] = lines
		}
		if synced || (p.Enabled || monitored(i)) && !fs.HasOption("ro") && !fs.IsShared() && !services.Within(fs.Dir, p.Exclude...) {
			g.Mounts = append(g.Mounts, fs)
		}
	}
	g.UsesAccounts = !slices.ContainsFunc(resources, func(s catalog.Spec) bool {
		return s.Name == catalog.Compose || s.Has(catalog.Guest) || s.Has(catalog.ExportsNFS)
	})
	p.Groups = append(p.Groups, g)
}

// ReachAtNode applies reachable_at_node to a group.
func (p *Plan) ReachAtNode(g int) { p.Groups[g].AtNode = p.Enabled && len(p.Groups[g].VIPs) == 0 }

// hasClients reports whether it is known where the clients connect.
func (g Group) hasClients() bool { return g.AtNode || len(g.VIPs) > 0 }

func (p *Plan) excludes(at netip.AddrPort) bool {
	return slices.Contains(p.Exclude, at.String()) || slices.Contains(p.Exclude, strconv.Itoa(int(at.Port())))
}
