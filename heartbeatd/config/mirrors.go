package config

import (
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Mirrors is what drbd.conf says, as far as haresources depends on it.
type Mirrors struct {
	File    string // the one that was read, or where it was looked for
	Missing bool   // there is none
	Problem string // why it cannot be used; empty: it can
	List    []Mirror
	// Findings are what drbdadm accepts and attach or connect refuses, with their
	// places in drbd.conf.
	Findings Findings
}

// Mirror is one resource of drbd.conf.
type Mirror struct {
	Name    string
	Stacked bool
	// Hosts are those that the resource is for; Here says that this machine is
	// one of them. Devices and Disks are then those of this machine, else those
	// of the first host: what is mounted, and what lies below (metadata devices
	// included).
	Hosts          []string
	Here           bool
	Devices, Disks []string
	// Volumes belong to the same host as Devices.
	Volumes []MirrorVolume
	// Local and Peer are the ends of the connection. Both are valid, or neither is.
	Local, Peer netip.Addr
	// Alone says that drbd.conf itself makes it Primary here (become-primary-on):
	// then no drbddisk is needed.
	Alone bool
	// TwoPrimaries says that allow-two-primaries is set.
	TwoPrimaries bool
	// Freezes says that its option fencing lets writes wait for the handler fence-peer (resource-and-stonith).
	Freezes bool
	// Unfenced says that no fence-peer handler is called: there is none, or all volumes have fencing dont-care.
	Unfenced bool
	// Outdater says that its handler fence-peer is drbd-peer-outdater.
	Outdater bool
	// FenceHandler is its handler fence-peer if that cannot fence anybody in a cluster of Heartbeat: its program is not
	// there, or it asks another cluster manager. Empty if the option fencing does not call it.
	FenceHandler string
	// OutdaterTime is how long that waits for the answer.
	OutdaterTime time.Duration
	// BootTimeout is true if wfc-timeout limits the wait for the peer at boot.
	BootTimeout bool
	// Floating says that a host has no name, only an address.
	Floating bool
	// Metadata has an entry for each volume that has a disk.
	Metadata []MetadataArea
	// TLS is nil unless the resource has tls yes.
	TLS *MirrorTLS
}

// MirrorVolume is one volume of a DRBD resource.
type MirrorVolume struct {
	Number, Minor int
	Device        string // This is its name in drbd.conf, or /dev/drbdMINOR.
	Disk          string // This is the backing disk, with symbolic links resolved.
}

// VolumeAt returns the volume that a device path means, under any of its names.
func (m Mirror) VolumeAt(device string) (MirrorVolume, bool) {
	device = path.Clean(device)
	byName := "/dev/drbd/by-res/" + m.Name
	for _, v := range m.Volumes {
		names := []string{v.Device, "/dev/drbd" + strconv.Itoa(v.Minor), byName + "/" + strconv.Itoa(v.Number), "/dev/drbd/by-disk" + strings.TrimPrefix(v.Disk, "/dev")}
		if slices.Contains(names, device) || device == byName && len(m.Volumes) == 1 {
			return v, true
		}
	}
	return MirrorVolume{}, false
}

// ByDevice returns the resource and the volume that a device path means. It prefers the resources of this host, because
// other hosts may use the same minors.
func (m Mirrors) ByDevice(device string) (mirror Mirror, volume MirrorVolume, found bool) {
	for _, r := range m.List {
		if v, ok := r.VolumeAt(device); ok && (!found || r.Here && !mirror.Here) {
			mirror, volume, found = r, v, true
		}
	}
	return mirror, volume, found
}

// MirrorTLS is what drbd.conf contributes to the keys of an encrypted mirror.
type MirrorTLS struct{ Name, PeerName, Secret string }

// MetadataArea is where a volume keeps its DRBD metadata.
type MetadataArea struct {
	Device string
	Index  string // as drbdmeta takes it: "internal", "flex-external" or the number of a slot
}

// AsksFirst reports whether a Primary that has lost its peer lets the cluster decide before it writes alone. That is
// assumed for a handler of the operator's own, and for a stacked resource.
func (m *Mirror) AsksFirst() bool {
	return m.Stacked || m.Freezes && m.Outdater || m.FenceHandler != ""
}
