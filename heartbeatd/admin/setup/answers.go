// Package setup writes the first configuration of a cluster from a handful of answers.
//
// An answer is checked when it is given, and never becomes more than the word that it is: what a file would read as
// something else is refused with a sentence. The package is pure.
package setup

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/internal/filetext/typed"
)

// Node is a machine of the cluster.
type Node struct {
	Name string
	Addr netip.Addr

	Replication netip.Addr // for DRBD; not valid: Addr
	User        string     // for ssh; "": root
	Disk        string     // This name of Answers.Disk survives a reboot. It may be empty.
}

// Device resets a machine.
type Device struct {
	Node   string // "": it can reset any of them
	Type   string
	Params []string
}

// Answers are what must be known.
type Answers struct {
	Nodes    []Node // the first one serves when all is well
	Address  string // of the service: IP/MASK, or IP/MASK/NIC
	Services []string
	Disk     string // the same name on both nodes; "": none
	Size     int64  // Disk is created as a file of this size.
	Mount    string
	Binds    []string // the data directories, if there are several
	Local    []string // data directories that stay on each node's own disk
	Name     string   // of the first group; "": after its service
	FSType   string   // "": ext4
	Async    bool     // The operator declines sync_writes.
	Sync     bool     // The mirror is mounted with the option sync.
	Slot     storage.Slot
	Devices  []Device
	Witness  string
	Groups   []string // further lines of haresources
	Lines    []Line
	Slow     bool // --timings=slow
	Fast     bool // --timings=fast
	Peers    Peers
	ConfDir  string // This is where ha.cf will be. It is needed unless Peers is UnknownPeers.
	Virtual  bool   // The nodes are virtual machines.
	Pausable bool   // All groups have a mirror and can be paused, so a short stop time is enough.

	Gateway   netip.Addr // the ping node; not valid: none
	NoGateway bool       // the operator wants none, so none is detected
	Alerts    []string   // mail addresses and programs
	NoMailer  bool       // this machine cannot send mail

	// Layout examines a service on the node that has the data. If it is nil, the stock configuration is assumed.
	Layout func(word string) services.Layout
	Corrections
	// An existing cluster has these paths under same or per_node, and these virtual IPs.
	Listed, OtherVIPs []string

	Links  []string // interfaces on which the nodes can hear each other
	Links6 []string // those of Links that have only IPv6
	Keys   []byte   // an authkeys
	Secret string   // for the mirror

	Encrypt   bool // the mirror uses TLS
	NoEncrypt bool // the operator wants none, so support for it is not detected

	unicast map[string][]netip.Addr // These links reach the nodes only at these addresses.

	namedDirs bool // The operator has named the data directories.
	noAddress bool // The operator wants no virtual IP, so the cluster may begin without a group.
}

// odd are characters that a file of heartbeat or a shell would not leave alone.
func odd(r rune) bool {
	return r <= ' ' || r > '~' || strings.ContainsRune("#\\\"'`$;&|<>(){}*?!", r)
}

func word(what, s, instead string) error {
	if s == "" || strings.ContainsFunc(s, odd) {
		return fmt.Errorf("%q is not a valid %s, because it is empty or contains a space or a special character; use %s", s, what, instead)
	}
	return nil
}

// AddNode takes [USER@]NAME=ADDRESS.
func (a *Answers) AddNode(s string) error {
	name, addr, ok := strings.Cut(s, "=")
	if !ok {
		return fmt.Errorf("%q has no address; use %s=ADDRESS, with the node's own IP address", s, s)
	}
	user := ""
	if before, after, ok := strings.Cut(name, "@"); ok {
		user, name = before, after
		if word("", user, "") != nil || user[0] == '-' {
			return fmt.Errorf("%q is not a valid user name; use an account that has sudo without a password", user)
		}
	}
	name = strings.ToLower(strings.TrimSpace(name))
	if err := word("node name", name, "the name that uname -n prints on the node"); err != nil {
		return err
	}
	letter := func(r rune) bool { return r >= 'a' && r <= 'z' || r >= '0' && r <= '9' }
	if !letter(rune(name[0])) || strings.ContainsFunc(name, func(r rune) bool { return !letter(r) && !strings.ContainsRune("._-", r) }) {
		return fmt.Errorf("%q is not a valid node name; use the name that uname -n prints on the node", name)
	}
	ip, err := hostAddress(addr, "192.0.2.11")
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	if strings.HasPrefix(a.Address, ip.String()+"/") || strings.EqualFold(a.Witness, name) || a.Witness == ip.String() { // named first
		return fmt.Errorf("%s=%s: the virtual IP or the witness already has this name or address; use the node's own", name, ip)
	}
	for _, n := range a.Nodes {
		if n.Name == name || n.Addr == ip {
			return fmt.Errorf("%s=%s: the node %s already has this name or address", name, ip, n.Name)
		}
	}
	a.Nodes = append(a.Nodes, Node{Name: name, Addr: ip, User: user})
	return nil
}

func hostAddress(s, example string) (netip.Addr, error) {
	ip, err := netip.ParseAddr(strings.TrimSpace(s))
	if err != nil || ip.IsLoopback() || ip.IsUnspecified() || ip.IsMulticast() || strings.ContainsFunc(ip.Zone(), odd) {
		return ip, fmt.Errorf("%q is not a valid host address; use one such as %s, without a prefix length", s, example)
	}
	return ip, nil
}

// node returns the index of the node of that name, or -1.
func (a *Answers) node(name string) int {
	return slices.IndexFunc(a.Nodes, func(n Node) bool { return strings.EqualFold(n.Name, name) })
}

// Names returns the names of the nodes.
func (a *Answers) Names() (names []string) {
	for _, n := range a.Nodes {
		names = append(names, n.Name)
	}
	return names
}

func (a *Answers) unknownNode(name string) error {
	if len(a.Nodes) == 0 {
		return fmt.Errorf("unknown node %q; name the nodes with --node", name)
	}
	return fmt.Errorf("unknown node %q; the nodes are %s", name, strings.Join(a.Names(), " and "))
}

// taken reports that a node or the virtual IP has the address.
func (a *Answers) taken(ip netip.Addr) bool {
	return strings.HasPrefix(a.Address, ip.String()+"/") || slices.ContainsFunc(a.Nodes, func(n Node) bool { return n.Addr == ip || n.Replication == ip })
}

// SetReplication takes NAME=ADDRESS, the address that a node uses for DRBD.
func (a *Answers) SetReplication(s string) error {
	name, addr, ok := strings.Cut(s, "=")
	if !ok {
		return fmt.Errorf("%q does not name a node; use NODE=ADDRESS, as in serv-a=198.51.100.11", s)
	}
	n := a.node(name)
	if n < 0 {
		return a.unknownNode(name)
	}
	ip, err := hostAddress(addr, "198.51.100.11")
	switch {
	case err != nil:
		return fmt.Errorf("%s: %w", name, err)
	case a.Nodes[n].Replication.IsValid():
		return fmt.Errorf("%s already has a replication address; give one for each node", name)
	case ip != a.Nodes[n].Addr && a.taken(ip):
		return fmt.Errorf("%s is already used by another node or as the virtual IP; use the address of %s on the replication link", ip, name)
	}
	a.Nodes = slices.Clone(a.Nodes) // A copy of the answers must not change.
	a.Nodes[n].Replication = ip
	return nil
}

// SetGateway takes the address of a router that the nodes ping, or "none".
func (a *Answers) SetGateway(s string) error {
	if typed.IsNone(s) {
		a.Gateway, a.NoGateway = netip.Addr{}, true
		return nil
	}
	ip, err := hostAddress(s, "192.0.2.1")
	switch {
	case err != nil:
		return err
	case ip.Is6() && ip.IsLinkLocalUnicast():
		return fmt.Errorf("%s is a link-local address, which cannot be a ping node; use the router's address on the clients' network, or none", ip)
	case a.taken(ip):
		return fmt.Errorf("%s belongs to the cluster itself; use the address of the router on the clients' network, or none", ip)
	}
	a.Gateway = ip
	return nil
}

// SetEncrypt takes yes or no.
func (a *Answers) SetEncrypt(s string) error {
	answer := typed.Keyword(s, "yes", "no")
	if answer == "" {
		return fmt.Errorf("%q is neither yes nor no", s)
	}
	a.Encrypt, a.NoEncrypt = answer == "yes", answer == "no"
	return nil
}

// AddAlert takes a mail address, or the path of a program with its arguments.
func (a *Answers) AddAlert(s string) error {
	const instead = "a mail address such as root@example.org, or the absolute path of a program"
	if err := oneLine(s, instead); err != nil {
		return err
	}
	if s = strings.TrimSpace(s); !path.IsAbs(s) {
		if err := word("alert target", s, instead); err != nil {
			return err
		}
	}
	a.Alerts = append(a.Alerts, s)
	return nil
}

// SetAddress takes IP/MASK[/NIC], or "none".
func (a *Answers) SetAddress(s string) error {
	if typed.IsNone(s) {
		a.Address, a.noAddress = "", true
		return nil
	}
	parts := strings.Split(s, "/")
	if len(parts) < 2 || len(parts) > 3 {
		return fmt.Errorf("%q is not a valid virtual IP; give the address with its prefix length, as in 192.0.2.10/24 or 192.0.2.10/24/eth0", s)
	}
	p, err := netip.ParsePrefix(parts[0] + "/" + parts[1])
	if err != nil || !p.Addr().Is4() && len(parts) > 2 {
		return fmt.Errorf("%q is not a valid virtual IP; give the address with its prefix length, as in 192.0.2.10/24 or 192.0.2.10/24/eth0", s)
	}
	if len(parts) > 2 {
		if err := word("interface name", parts[2], "a name such as eth0"); err != nil {
			return err
		}
	}
	for _, n := range a.Nodes {
		if n.Addr == p.Addr() {
			return fmt.Errorf("%s is the address of the node %s; the virtual IP must be an unused address", p.Addr(), n.Name)
		}
	}
	a.Address = s
	return nil
}

// AddService takes the name of a script or unit, perhaps with arguments behind ::.
func (a *Answers) AddService(s string) error {
	s = strings.TrimSuffix(s, ".service")
	if err := word("service name", s, "the name of its unit or resource script, such as postgresql"); err != nil {
		return err
	}
	if strings.Contains(strings.SplitN(s, "::", 2)[0], "/") {
		return fmt.Errorf("%q is a path, but a service is looked up by name in /etc/ha.d/resource.d, in /etc/init.d and among the systemd units; use %s", s, path.Base(s))
	}
	if why := a.layout(s).Refusal; why != "" {
		return errors.New(why)
	}
	for _, service := range append(slices.Clone(a.layout(s).With), s) {
		if !slices.Contains(a.Services, service) {
			a.Services = append(a.Services, service)
		}
	}
	return nil
}

func (a *Answers) layout(word string) services.Layout {
	if a.Layout == nil {
		return services.StockLayout(word)
	}
	return a.Layout(word)
}

// Unknowns returns a warning for each service whose data, configuration or health check is unknown.
func (a *Answers) Unknowns() (list []string) {
	for _, word := range a.Services {
		gaps := a.correctedLayout(word).Gaps
		gaps.Data, gaps.MoreData = gaps.Data && !a.namedDirs, gaps.MoreData && !a.namedDirs
		gaps.Config = gaps.Config && !a.sets("same", "")
		gaps.Check = gaps.Check && !slices.ContainsFunc(a.Lines, func(l Line) bool {
			words := strings.Fields(l.Text)
			return len(words) > 2 && words[0] == "monitor" && words[1] == word
		})
		if text := gaps.Explain(word); text != "" {
			list = append(list, text)
		}
	}
	return list
}

// DataDir returns the known data directories of all services, separated by commas.
func (a *Answers) DataDir() string {
	var dirs []string
	for _, name := range a.Services {
		dirs = append(dirs, a.layout(name).Data...)
	}
	dirs = slices.DeleteFunc(dirs, func(dir string) bool { return services.Within(dir, a.Local...) })
	return strings.Join(outermost(dirs), ",")
}

// AddLocal takes directories or files whose data need not fail over, separated by commas. It must precede SetDisk.
func (a *Answers) AddLocal(s string) error {
	for dir := range strings.SplitSeq(s, ",") {
		if err := word("path", dir, "a directory such as /var/lib/app/index"); err != nil {
			return err
		}
		if !path.IsAbs(dir) {
			return fmt.Errorf("%q is not an absolute path; use a directory such as /var/lib/app/index", dir)
		}
		a.Local = append(a.Local, path.Clean(dir))
	}
	return nil
}

// outermost leaves out the directories that are repeated or lie inside another one.
func outermost(dirs []string) (list []string) {
	for _, dir := range dirs {
		if !slices.Contains(list, dir) && !slices.ContainsFunc(dirs, func(outer string) bool { return strings.HasPrefix(dir, outer+"/") }) {
			list = append(list, dir)
		}
	}
	return list
}

// mirrorsDir has the mount points of the mirrors that hold several directories.
const mirrorsDir = "/var/lib/mirrors"

// systemDirs cannot be replaced by a mount that comes and goes.
var systemDirs = []string{
	"/", "/bin", "/boot", "/dev", "/etc", "/etc/ha.d", "/lib", "/lib64", "/proc", "/root", "/run", "/sbin", "/sys", "/tmp",
	"/usr", "/usr/bin", "/usr/lib", "/usr/libexec", "/usr/sbin", "/usr/share", "/var", "/var/lib", "/var/lib/heartbeat", "/var/log", "/var/run", "/var/tmp", mirrorsDir,
}

// SetDisk takes DISK:DIR[,DIR]..., or DISK alone if DataDir knows the directories.
func (a *Answers) SetDisk(s string) error {
	disk, mount := s, a.DataDir()
	if mount == "" && path.IsAbs(s) && len(a.Services) > 0 && (!strings.Contains(s, ":") || strings.HasPrefix(s, "/dev/disk/") && !strings.Contains(s, ":/")) {
		return fmt.Errorf("the data directories of %s are unknown; check its spelling, start it so that they can be observed, or name them after the disk, as in --disk=%s:/srv/data; a service without data needs neither --disk nor --size", a.Services[len(a.Services)-1], s)
	}
	if i := strings.Index(s, ":/"); i >= 0 { // The names in /dev/disk/by-path contain colons.
		disk, mount = s[:i], s[i+1:]
	} else if strings.Contains(s, ":") && !strings.HasPrefix(s, "/dev/disk/") {
		mount = ""
	}
	if !path.IsAbs(disk) || mount == "" {
		return fmt.Errorf("%q does not give the disk and the mount point as absolute paths; use DISK:MOUNT, as in /dev/sdb:/srv/data", s)
	}
	for _, f := range []string{disk, mount} {
		if err := word("path", f, "paths such as /dev/sdb:/srv/data"); err != nil {
			return err
		}
	}
	var dirs []string
	for dir := range strings.SplitSeq(mount, ",") {
		if !path.IsAbs(dir) || strings.Contains(dir+":", "::") {
			return fmt.Errorf("%q is not a valid data directory; use absolute paths, as in /dev/sdb:/srv/data,/srv/logs", dir)
		}
		if dir = path.Clean(dir); slices.Contains(systemDirs, dir) || strings.HasPrefix(dir, "/dev/") {
			return fmt.Errorf("%s is a system directory and cannot be the mount point; use the service's data directory, such as /srv/data", dir)
		}
		if err := refuseIdentity(dir); err != nil {
			return err
		}
		if services.Within(dir, a.Local...) {
			return fmt.Errorf("%s is to be mirrored, but --unmirrored covers it; name only what stays on each node's own disk", dir)
		}
		dirs = append(dirs, dir)
	}
	a.namedDirs = disk != s
	if dirs = outermost(dirs); len(dirs) == 1 {
		a.Disk, a.Mount, a.Binds = disk, dirs[0], nil
	} else {
		a.Disk, a.Mount, a.Binds = disk, mirrorsDir+"/"+a.Slot.Resource(), dirs
	}
	return nil
}

// DefaultFile returns the file for the mirror of a group with these services.
func DefaultFile(services []string) string {
	return storage.FileDir + "/" + cmp.Or(serviceName(services), "mirror") + ".img"
}

// SetSize takes the size of the file that is to be the disk. Unless SetDisk has preceded it, it also chooses that file.
func (a *Answers) SetSize(s string) (err error) {
	if a.Size, err = storage.ParseSize(s); err == nil && a.Disk == "" {
		err = a.SetDisk(DefaultFile(a.Services))
	}
	return err
}

// SetName takes the name of the first group, or "".
func (a *Answers) SetName(s string) error {
	if a.Name = s; s == "" {
		return nil
	}
	return word("group name", s, "a name such as wiki")
}

// SetFSType takes ext4, xfs or "".
func (a *Answers) SetFSType(s string) error {
	switch typed.Keyword(cmp.Or(s, "ext4"), "ext4", storage.XFS) {
	case "ext4":
		a.FSType = ""
	case storage.XFS:
		a.FSType = storage.XFS
	default:
		return fmt.Errorf("the file system %q cannot be created; use ext4 or xfs", s)
	}
	return nil
}

// SetWitness takes the name or address of a third machine, or a bucket with its options as haext.cf has them, or "none".
func (a *Answers) SetWitness(s string) error {
	if typed.IsNone(s) {
		a.Witness = ""
		return nil
	}
	if config.IsBucket(s) {
		words, err := config.BucketWords(s)
		if err == nil {
			a.Witness = words
		}
		return err
	}
	if err := word("host name", s, "the name or address of the witness host"); err != nil {
		return err
	}
	if slices.ContainsFunc(a.Nodes, func(n Node) bool { return strings.EqualFold(n.Name, s) || n.Addr.String() == s }) {
		return fmt.Errorf("%s is a node of the cluster and cannot be its tie-breaker; name a third host", s)
	}
	a.Witness = s
	return nil
}

// Incomplete: a machine is missing, or something to serve.
func (a *Answers) Incomplete() bool {
	return len(a.Nodes) == 0 || !a.noAddress && a.Address == "" && len(a.Services) == 0 && a.Disk == "" && len(a.Groups) == 0
}

// Check looks at what belongs together.
func (a *Answers) Check() error {
	switch {
	case len(a.Nodes) == 0:
		return errors.New("the cluster has no node; name each one, as in --node=serv-a=192.0.2.11 --node=serv-b=192.0.2.12")
	case a.Incomplete():
		return errors.New("the cluster has no resource; give a virtual IP (--vip=192.0.2.10/24) or a service (--service=postgresql), or begin without one (--vip=none)")
	case len(a.Nodes) == 1 && (a.arbitrated() || a.Gateway.IsValid()):
		return errors.New("a single node uses no fence device, witness or gateway; name the second node too, or add them later with hb node add and hb witness")
	case a.Disk == "" && (a.Sync || a.FSType != ""):
		return errors.New("--sync and --fstype apply to a mirror; name its disk with --disk")
	case a.Async && (a.Sync || a.Disk == ""):
		return errors.New("--async applies to a mirror that does not have --sync; omit it")
	case a.Size > 0 && strings.HasPrefix(a.Disk, "/dev/"):
		return errors.New("--size is for a mirror in a file; omit it, or omit the disk")
	case a.Disk != "" && services.Within(a.Disk, append(slices.Clone(a.Binds), a.Mount)...):
		return fmt.Errorf("%s would be hidden by the mirror that it holds; name a file outside the data directories", a.Disk)
	case a.Name != "" && len(a.resources()) == 0:
		return errors.New("--name needs a group; give a service, a disk or a virtual IP")
	case a.Disk != "" && len(a.Nodes) > 2:
		return errors.New("a DRBD mirror has at most two nodes; remove --disk or the third node")
	case a.Witness != "" && len(a.Nodes) > 2:
		return errors.New("three or more nodes decide by majority and use no witness; remove --witness")
	case a.Gateway.IsValid() && len(a.Nodes) > 2:
		return errors.New("failover on a lost gateway works only with two nodes; remove --gateway")
	}
	for _, n := range a.Nodes {
		switch first := a.Nodes[0]; {
		case n.Replication.IsValid() != first.Replication.IsValid():
			return errors.New("only one node has a replication address; give --replication=NODE=ADDRESS for each node")
		case a.Disk != "" && n.drbdAddress().Is4() != first.drbdAddress().Is4():
			return errors.New("DRBD cannot connect an IPv4 address with an IPv6 address; give addresses of one kind with --replication")
		}
	}
	for _, d := range a.Devices {
		if d.Node == "" && len(a.Devices) > 1 {
			return fmt.Errorf("there are several fence devices, so %s must name the node that it fences; use --fence=%s=%s:PARAMETERS", d.Type, a.Nodes[0].Name, d.Type)
		}
	}
	return a.checkCorrections()
}

func (n Node) drbdAddress() netip.Addr {
	if n.Replication.IsValid() {
		return n.Replication
	}
	return n.Addr
}

// Peers says what is known about the programs of the nodes that get the files.
type Peers int

// The files of UnknownPeers may be for a running cluster, and for tools that install only the classic ones.
const (
	UnknownPeers Peers = iota // The files are written to another directory.
	AssumedPeers              // The nodes were not reached, and may have the kernel's DRBD.
	OlderPeers                // A node runs 0.6.0, which lacks sync_writes, files for secrets, and no_quorum freeze without a witness.
	CurrentPeers
)

func (p Peers) readSecretFiles() bool { return p == AssumedPeers || p == CurrentPeers }
