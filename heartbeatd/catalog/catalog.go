// Package catalog knows what the resources of haresources are. It has one row for each known script, unit or OCF agent,
// and Describe turns any spelling of a resource into the same typed facts. It does no I/O.
package catalog

import (
	"path"
	"strings"
)

// Kind says what a resource does.
type Kind uint8

// The kinds of resources.
const (
	Service    Kind = iota // This is also the kind of every resource without a row.
	VirtualIP              // It adds an IP address.
	Route                  // It changes a route that depends on a virtual IP.
	Mirror                 // It promotes a DRBD resource.
	BlockLayer             // It activates block devices, such as a volume group.
	Mount                  // It mounts a file system.
	Stateless              // It runs no service, so it cannot have a second owner.
)

// IsStorage reports whether the later resources of a group may keep their data on a resource of this kind.
func (k Kind) IsStorage() bool { return k == Mirror || k == BlockLayer || k == Mount }

// These scripts are implied by the syntax of haresources, or have code of their own in heartbeatd.
const (
	IPaddr    = "IPaddr"
	IPv6addr  = "IPv6addr"
	DRBDDisk  = "drbddisk"
	Compose   = "Compose"
	OCF       = "OCF"
	WakeOnLan = "WakeOnLan"

	VirtualMachine = "VirtualMachine"
)

// Trait is a property that does not follow from the kind.
type Trait uint16

// The traits.
const (
	TakesAddress    Trait = 1 << iota // The script's first argument is an IP address.
	IdempotentStart                   // The start of our own script is harmless if the resource already runs.
	Stacked                           // It promotes a stacked DRBD resource.
	VolumeGroup                       // It activates an LVM volume group.
	ManagesDRBD                       // It reads drbd.conf, although it is not a Mirror.
	NoProgram                         // It is a Service, but runs no program and keeps no data.
	Program                           // It is not a Service, but a daemon or a unit that might start at boot.
	ExportsNFS                        // It serves the directories of /etc/exports.
	Guest                             // It runs the libvirt guest whose files are in the directory that its argument names.
	HelpersOnly                       // The status of our own script calls no program that checks a service.
)

// row describes scripts, and the units and OCF agents of the same names. Parameters have their OCF names.
type row struct {
	names    string // These names or lower-case patterns are separated by spaces.
	kind     Kind
	traits   Trait
	args     string // These are the parameters that the script takes as arguments.
	subject  string // This parameter identifies the resource.
	provides string // The subject is a device, or a directory of devices, in this directory.
	data     string // This parameter is the data directory.
	needsIP  string // This parameter is an address that the node must have.
	unit     string // This unit of the distribution runs the same service.
	needs    string // These units must keep running at a shutdown until the resource has stopped.
	noDrill  string // This is why no namespace contains its work.
}

const (
	hostDevices = "it would use the host's block devices"
	hostKernel  = "its server is part of the host's kernel"
	hostRoutes  = "it needs the host's routes"
	guests      = "containers and virtual machines cannot run in the drill"
	otherHosts  = "it acts on other hosts"
)

// libvirtUnits has the target because systemd stops the scope of each guest after it.
const libvirtUnits = "libvirtd.service virtqemud.service virtlogd.service libvirt-guests.service virt-guest-shutdown.target"

var rows = []row{
	{names: "IPaddr IPaddr2", kind: VirtualIP, traits: TakesAddress | HelpersOnly, args: "ip", subject: "ip"},
	{names: IPv6addr, kind: VirtualIP, traits: TakesAddress | HelpersOnly, args: "ipv6addr", subject: "ipv6addr"},
	{names: "IPsrcaddr", kind: Route, traits: TakesAddress | HelpersOnly, args: "ipaddress", needsIP: "ipaddress", noDrill: hostRoutes},
	{names: "Route", kind: Route, needsIP: "source", noDrill: hostRoutes},

	{names: DRBDDisk, kind: Mirror, traits: IdempotentStart, args: "drbd_resource", subject: "drbd_resource"},
	{names: "drbdupper", kind: Mirror, traits: Stacked, args: "drbd_resource", subject: "drbd_resource", noDrill: hostDevices},
	{names: "drbd", kind: BlockLayer, traits: ManagesDRBD, subject: "drbd_resource", noDrill: hostDevices},
	{names: "LVM", kind: BlockLayer, traits: VolumeGroup | IdempotentStart, args: "volgrpname", subject: "volgrpname", provides: "/dev", noDrill: hostDevices},
	{names: "LVM-activate", kind: BlockLayer, traits: VolumeGroup, subject: "vgname", provides: "/dev", noDrill: hostDevices},
	{names: "Raid1", kind: BlockLayer, args: "raidconf raiddev", subject: "raiddev", provides: "/dev", noDrill: hostDevices},
	{names: "mdraid", kind: BlockLayer, subject: "md_dev", provides: "/dev", noDrill: hostDevices},
	{names: "crypt", kind: BlockLayer, subject: "crypt_dev", provides: "/dev/mapper", noDrill: hostDevices},
	{names: "systemd-cryptsetup", kind: BlockLayer, traits: Program, args: "crypt_dev", subject: "crypt_dev", provides: "/dev/mapper", noDrill: hostDevices},
	{names: "ZFS", kind: BlockLayer, subject: "pool", provides: "/dev/zvol", noDrill: hostDevices},
	{names: "LinuxSCSI ServeRAID ICP sfex sg_persist mpathpersist evms*", kind: BlockLayer, noDrill: hostDevices},
	{names: "cryptdisks iscsi iscsid open-iscsi multipathd *.swap", kind: BlockLayer, traits: Program, noDrill: hostDevices},
	{names: "Filesystem", kind: Mount, traits: IdempotentStart | HelpersOnly, args: "device directory fstype options"},
	{names: "*.mount *.automount", kind: Mount, noDrill: hostDevices},

	{names: "Delay portblock", kind: Stateless, traits: HelpersOnly},
	{names: "SendArp", kind: Stateless, args: "ip", needsIP: "ip"},
	{names: "AudibleAlarm MailTo WakeOnLan WinPopup", kind: Stateless, noDrill: otherHosts},

	{names: "Dummy ethmonitor symlink", traits: NoProgram},
	{names: "apache", traits: HelpersOnly, args: "configfile", subject: "configfile", unit: "apache2"},
	{names: "pgsql", subject: "pgdata", data: "pgdata", unit: "postgresql"},
	{names: "mysql", subject: "datadir", data: "datadir"},
	{names: "exportfs", data: "directory", noDrill: hostKernel},
	{names: "nfs nfs-server nfs-kernel-server nfsserver", traits: ExportsNFS, noDrill: hostKernel},
	{names: "nfs-* nfsnotify nfslock rpc-statd iSCSITarget iSCSILogicalUnit target rtslib-fb-targetctl scst nvmet*", noDrill: hostKernel},
	{names: Compose, args: "project engine", subject: "project"},
	{names: VirtualMachine, traits: Guest, args: "directory", subject: "directory", needs: libvirtUnits, noDrill: guests},
	{names: "VirtualDomain", subject: "config", noDrill: guests},
	{names: "docker docker-compose* podman* containerd lxc lxd libvirtd libvirt-guests Xen xendomains systemd-nspawn", noDrill: guests},
	{names: "awsvip awseip aws-vpc-* azure-events* gcp-* aliyun-* openstack-* dnsupdate", noDrill: otherHosts},
}

// Classic returns the names of scripts that are common in Heartbeat clusters, for suggestions after a typing error.
func Classic() []string {
	return strings.Fields("drbddisk drbdupper Filesystem IPaddr IPaddr2 IPv6addr IPsrcaddr MailTo LVM Raid1 apache SendArp portblock Delay db2 WAS Xinetd ldirectord")
}

// byName and byPattern have a copy of each row for each of its names.
var byName, byPattern = index()

func index() (names map[string]row, patterns []row) {
	names = map[string]row{}
	for _, r := range rows {
		for name := range strings.FieldsSeq(r.names) {
			if r.names = name; strings.Contains(name, "*") {
				patterns = append(patterns, r)
			} else {
				names[strings.ToLower(name)] = r
			}
		}
	}
	return names, patterns
}

// find returns the row for a name in any letter case. The row has only that one name.
func find(name string) row {
	lower := strings.ToLower(name)
	if r, ok := byName[lower]; ok {
		return r
	}
	for _, r := range byPattern {
		if ok, _ := path.Match(r.names, lower); ok {
			r.names = name
			return r
		}
	}
	return row{names: name}
}
