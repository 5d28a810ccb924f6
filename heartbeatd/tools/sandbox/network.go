package sandbox

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// Interface is a network interface of the host. The sandbox gets an unconnected one like it, so that a service can bind
// the same addresses, and a virtual IP finds its subnet.
type Interface struct {
	Name      string
	Addresses []string // with their prefix lengths
}

// Network is what the sandbox copies of the host's network.
type Network struct {
	Interfaces []Interface
	Settings   map[string][]byte // by file name
}

// copiedSettings decide which addresses and ports a service can bind, and limit its IPC objects. New namespaces do not
// inherit them.
var copiedSettings = []string{
	"net/ipv4/ip_nonlocal_bind", "net/ipv6/ip_nonlocal_bind", "net/ipv6/bindv6only", "net/ipv4/ip_unprivileged_port_start",
	"kernel/shmmax", "kernel/shmall", "kernel/shmmni", "kernel/sem", "kernel/msgmax", "kernel/msgmnb", "kernel/msgmni",
}

func (n Network) copySetting(name string) {
	if value, err := os.ReadFile("/proc/sys/" + name); err == nil {
		n.Settings["/proc/sys/"+name] = value
	}
}

// HostNetwork describes the network of the calling process.
func HostNetwork() (Network, error) {
	n := Network{Settings: map[string][]byte{}}
	for _, name := range copiedSettings {
		n.copySetting(name)
	}
	nics, err := net.Interfaces()
	if err != nil {
		return n, err
	}
	for _, nic := range nics {
		if nic.Flags&net.FlagUp == 0 {
			continue
		}
		addresses, err := nic.Addrs()
		if err != nil {
			return n, err
		}
		n.copySetting("net/ipv6/conf/" + nic.Name + "/disable_ipv6")
		copied := Interface{Name: nic.Name}
		for _, a := range addresses {
			copied.Addresses = append(copied.Addresses, a.String())
		}
		n.Interfaces = append(n.Interfaces, copied)
	}
	return n, nil
}

func (n Network) create() error {
	for i, nic := range n.Interfaces {
		if err := nic.create("sandbox" + strconv.Itoa(i)); err != nil {
			return fmt.Errorf("create a stand-in for the interface %s: %w", nic.Name, err)
		}
	}
	for file, value := range n.Settings {
		// In a container, only the settings of the network may be writable.
		if err := os.WriteFile(file, value, 0); err != nil && strings.HasPrefix(file, "/proc/sys/net/") {
			return err
		}
	}
	return nil
}

func (nic Interface) create(peer string) error {
	link, err := netlink.LinkByName(nic.Name) // The loopback interface exists already.
	if err != nil {
		link = &netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: nic.Name, TxQLen: -1}, PeerName: peer}
		if err := netlink.LinkAdd(link); err != nil {
			return err
		}
		// The other end only provides the carrier. If it answered ARP, it would look like a second holder of each address.
		end := &netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: peer}}
		if err := errors.Join(netlink.LinkSetARPOff(end), netlink.LinkSetUp(end)); err != nil {
			return err
		}
	}
	if err := netlink.LinkSetUp(link); err != nil {
		return err
	}
	for _, text := range nic.Addresses {
		address, err := netlink.ParseAddr(text)
		if err != nil {
			return err
		}
		address.Flags = unix.IFA_F_NODAD
		if err := netlink.AddrAdd(link, address); err != nil && !errors.Is(err, unix.EEXIST) {
			return fmt.Errorf("add %s: %w", text, err)
		}
	}
	return nil
}
