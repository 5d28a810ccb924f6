// Package catalog knows what the resources of haresources are. It has one row for each known script or OCF agent, and
// Describe turns any spelling of a resource into the same typed facts. It does no I/O.
package catalog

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

// row describes a script, and the OCF agent of the same name.
type row struct {
	name       string
	kind       Kind
	positional []string // These are the OCF names of the script's arguments. The first one identifies the resource.
}

var rows = []row{
	{"IPaddr", VirtualIP, []string{"ip"}},
	{"IPaddr2", VirtualIP, []string{"ip"}},
	{"IPv6addr", VirtualIP, []string{"ipv6addr"}},
	{"IPsrcaddr", Route, nil},
	{"Route", Route, nil},
	{"drbddisk", Mirror, []string{"drbd_resource"}},
	{"drbdupper", Mirror, []string{"drbd_resource"}},
	{"LVM", BlockLayer, []string{"volgrpname"}},
	{"LVM-activate", BlockLayer, []string{"vgname"}},
	{"Raid1", BlockLayer, nil},
	{"LinuxSCSI", BlockLayer, nil},
	{"ServeRAID", BlockLayer, nil},
	{"ICP", BlockLayer, nil},
	{"Filesystem", Mount, []string{"device", "directory", "fstype", "options"}},
	{"Compose", Service, []string{"project"}},
	{"AudibleAlarm", Stateless, nil},
	{"Delay", Stateless, nil},
	{"MailTo", Stateless, nil},
	{"portblock", Stateless, nil},
	{"SendArp", Stateless, nil},
	{"WakeOnLan", Stateless, nil},
	{"WinPopup", Stateless, nil},
}

// sharedFilesystems may be mounted on several nodes at once.
var sharedFilesystems = []string{"ceph", "cifs", "gfs", "gfs2", "glusterfs", "lustre", "nfs", "nfs4", "ocfs2", "smb3", "smbfs", "tmpfs"}
