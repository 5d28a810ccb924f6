// Package setup writes the first configuration of a cluster from a handful of answers.
//
// An answer is checked when it is given, and never becomes more than the word that it is: what a file would read as
// something else is refused with a sentence. The package is pure.
package setup

import (
	"errors"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strings"
)

// Node is a machine of the cluster.
type Node struct {
	Name string
	Addr netip.Addr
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
	Mount    string
	Devices  []Device
	Witness  string
	Groups   []string // further lines of haresources
	Lines    []Line

	Links  []string // interfaces on which the nodes can hear each other
	Keys   []byte   // an authkeys
	Secret string   // for the mirror
}

// odd are characters that a file of heartbeat or a shell would not leave alone.
func odd(r rune) bool {
	return r <= ' ' || r > '~' || strings.ContainsRune("#\\\"'`$;&|<>(){}*?!", r)
}

func word(what, s, instead string) error {
	if s == "" || strings.ContainsFunc(s, odd) {
		return fmt.Errorf("%q is no %s: the files take one word of letters, digits and simple signs; write %s", s, what, instead)
	}
	return nil
}

// AddNode takes NAME=ADDRESS.
func (a *Answers) AddNode(s string) error {
	name, addr, ok := strings.Cut(s, "=")
	if !ok {
		return fmt.Errorf("%q: the address is missing; write %s=10.0.0.1", s, s)
	}
	name = strings.ToLower(strings.TrimSpace(name))
	if err := word("name of a machine", name, "what uname -n prints there"); err != nil {
		return err
	}
	letter := func(r rune) bool { return r >= 'a' && r <= 'z' || r >= '0' && r <= '9' }
	if !letter(rune(name[0])) || strings.ContainsFunc(name, func(r rune) bool { return !letter(r) && !strings.ContainsRune("._-", r) }) {
		return fmt.Errorf("%q is no name of a machine; write what uname -n prints there", name)
	}
	ip, err := netip.ParseAddr(strings.TrimSpace(addr))
	if err != nil || ip.IsLoopback() || ip.IsUnspecified() || ip.IsMulticast() {
		return fmt.Errorf("%s: %q is no address of a machine; write one such as 10.0.0.1", name, addr)
	}
	if strings.HasPrefix(a.Address, ip.String()+"/") || strings.EqualFold(a.Witness, name) || a.Witness == ip.String() { // named first
		return fmt.Errorf("%s=%s: the service or the witness has that already; write the machine's own name and address", name, ip)
	}
	for _, n := range a.Nodes {
		if n.Name == name || n.Addr == ip {
			return fmt.Errorf("%s=%s: %s has that already", name, ip, n.Name)
		}
	}
	a.Nodes = append(a.Nodes, Node{name, ip})
	return nil
}

// SetAddress takes IP/MASK[/NIC].
func (a *Answers) SetAddress(s string) error {
	parts := strings.Split(s, "/")
	if len(parts) < 2 || len(parts) > 3 {
		return fmt.Errorf("%q is no address with its mask; write 10.0.0.3/24, or 10.0.0.3/24/eth0", s)
	}
	p, err := netip.ParsePrefix(parts[0] + "/" + parts[1])
	if err != nil || !p.Addr().Is4() && len(parts) > 2 {
		return fmt.Errorf("%q is no address with its mask; write 10.0.0.3/24, or 10.0.0.3/24/eth0", s)
	}
	if len(parts) > 2 {
		if err := word("interface", parts[2], "eth0"); err != nil {
			return err
		}
	}
	for _, n := range a.Nodes {
		if n.Addr == p.Addr() {
			return fmt.Errorf("%s is the address of %s itself; the service needs a free one, which moves", p.Addr(), n.Name)
		}
	}
	a.Address = s
	return nil
}

// AddService takes the name of a script or unit, perhaps with arguments behind ::.
func (a *Answers) AddService(s string) error {
	s = strings.TrimSuffix(s, ".service")
	if err := word("service", s, "the name of its script or unit, such as apache2"); err != nil {
		return err
	}
	if strings.Contains(strings.SplitN(s, "::", 2)[0], "/") {
		return fmt.Errorf("%q: a service is named, and found in /etc/ha.d/resource.d, /etc/init.d or among the units; write %s", s, path.Base(s))
	}
	a.Services = append(a.Services, s)
	return nil
}

// SetDisk takes DISK:MOUNT.
func (a *Answers) SetDisk(s string) error {
	disk, mount, ok := strings.Cut(s, ":")
	if !ok || !path.IsAbs(disk) || !path.IsAbs(mount) {
		return fmt.Errorf("%q: which disk, and where is it mounted? write /dev/sdb1:/data", s)
	}
	for _, f := range []string{disk, mount} {
		if err := word("path", f, "/dev/sdb1:/data"); err != nil {
			return err
		}
	}
	if mount = path.Clean(mount); mount == "/" || strings.HasPrefix(mount, "/dev") {
		return fmt.Errorf("%s: nothing can be mounted there; write a directory such as /data", mount)
	}
	a.Disk, a.Mount = disk, mount
	return nil
}

// AddDevice takes TYPE:PARAMETERS, or NODE=TYPE:PARAMETERS for the board of one machine.
func (a *Answers) AddDevice(s string) error {
	kind, params, _ := strings.Cut(s, ":")
	d := Device{Type: kind, Params: strings.FieldsFunc(params, func(r rune) bool { return r == ' ' || r == ',' })}
	if node, t, ok := strings.Cut(kind, "="); ok {
		d.Node, d.Type = strings.ToLower(node), t
		if !slices.ContainsFunc(a.Nodes, func(n Node) bool { return n.Name == d.Node }) {
			return fmt.Errorf("%q is no node: whose board is it?", node)
		}
	}
	if err := word("type of a STONITH device", d.Type, "one such as fence_ipmilan; stonith -L lists them"); err != nil {
		return err
	}
	for _, p := range d.Params {
		if strings.ContainsFunc(p, func(r rune) bool { return r < ' ' || r > '~' || r == '#' }) {
			return fmt.Errorf("%q cannot stand in ha.cf: it has a # or a character that is not seen", p)
		}
	}
	a.Devices = append(a.Devices, d)
	return nil
}

// SetWitness takes the name or address of a third machine.
func (a *Answers) SetWitness(s string) error {
	if err := word("machine", s, "its name or address"); err != nil {
		return err
	}
	if slices.ContainsFunc(a.Nodes, func(n Node) bool { return strings.EqualFold(n.Name, s) || n.Addr.String() == s }) {
		return fmt.Errorf("%s is a node of the cluster: its vote is lost with it; name a third machine", s)
	}
	a.Witness = s
	return nil
}

// Incomplete: a machine is missing, or something to serve.
func (a *Answers) Incomplete() bool {
	return len(a.Nodes) < 2 || a.Address == "" && len(a.Services) == 0 && a.Disk == "" && len(a.Groups) == 0
}

// Check looks at what belongs together.
func (a *Answers) Check() error {
	switch {
	case len(a.Nodes) < 2:
		return errors.New("a cluster has two machines; name both: --node serv-a=10.0.0.1 --node serv-b=10.0.0.2")
	case a.Incomplete():
		return errors.New("there is nothing to serve; give it an address, --vip 10.0.0.3/24, or a service, --service apache2")
	case a.Disk != "" && len(a.Nodes) > 2:
		return errors.New("a mirrored disk has two machines; leave out --drbd, or the third node")
	case a.Witness != "" && len(a.Nodes) > 2:
		return errors.New("three nodes decide by majority; leave out --witness")
	}
	for _, d := range a.Devices {
		if d.Node == "" && len(a.Devices) > 1 {
			return fmt.Errorf("there are several STONITH devices: whose is %s? write --fence %s=%s:PARAMETERS", d.Type, a.Nodes[0].Name, d.Type)
		}
	}
	return nil
}
