package config

import (
	"errors"
	"io/fs"
	"net/netip"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/fence"
)

// ErrUnknownHost is what Env.Resolve returns (wrapped or not) for a name that
// has no address.
var ErrUnknownHost = errors.New("unknown host")

// FileKind is what Env.Stat sees at a path, links followed.
type FileKind uint8

// Kinds of file; NoFile is the zero value.
const (
	NoFile FileKind = iota
	Regular
	Directory
	CharDevice
	OtherFile
)

// FileInfo is the answer of Env.Stat.
type FileInfo struct {
	Kind   FileKind
	Mode   fs.FileMode // permission bits
	Memory bool        // a device of the kernel's memory driver, such as /dev/null
}

// Executable reports whether it is a regular file that somebody may execute.
func (f FileInfo) Executable() bool {
	return f.Kind == Regular && f.Mode.Perm()&0o111 != 0
}

// Interface is the answer of Env.Interface.
type Interface struct {
	Up          bool
	IPv4        bool // has an IPv4 address
	NoBroadcast bool // and none of its network for broadcasts
	Addrs       []netip.Prefix
}

// Late says what of the network may be missing now and come later, so that it is worth a
// warning and no refusal.
type Late uint8

// LateNothing is the original's way: a start without the network fails. LateAddress is for an
// interface without an address (DHCP, a slow switch), LateNetwork for a machine that boots: an
// interface or the name of a host may be missing, too. LateDevice is for a restart in place: so
// may a serial device.
const (
	LateNothing Late = iota
	LateAddress
	LateNetwork
	LateDevice
)

// Env answers what parsing must know about the machine. A nil function means
// "unknown": what depends on it is then not checked. package sysenv fills all of
// them from the running system.
type Env struct {
	// Hostname is uname -n or, where the file exists, the first line of
	// nodeinfo. It is our node name, compared in lower case.
	Hostname string
	// NodeinfoUsed says that Hostname came from nodeinfo.
	NodeinfoUsed bool

	Interface   func(name string) (Interface, bool)
	Late        Late
	LookupUser  func(name string) (uid int, ok bool)
	LookupGroup func(name string) (gid int, ok bool)
	// Service finds a port in the services file, ServiceAt the other way round.
	Service   func(name, proto string) (port int, ok bool)
	ServiceAt func(port int, proto string) (name string, ok bool)
	// Resolve finds the first address of a host; network is "ip4" or "ip6".
	Resolve  func(network, host string) (netip.Addr, error)
	Stat     func(path string) FileInfo
	ReadFile func(path string) ([]byte, error)
	// Script finds a resource script by its exact name in resource.d, init.d
	// or as a systemd unit; Scripts lists all names, resource.d first.
	Script  func(name string) (path string, ok bool)
	Scripts func() []string
	// ScriptDir is the resource.d that they look into; empty: that of HADir.
	ScriptDir string
	// StonithType reports whether a STONITH device type exists; StonithTypes
	// lists them.
	StonithType  func(name string) bool
	StonithTypes func() []string
	// StonithNames are the parameters of a type of cluster-glue in the order in which
	// it wants their values.
	StonithNames func(typ string) []string
	// StonithLacks names the program or plugin that a known device type needs and that is not installed, or returns "".
	StonithLacks func(typ string) string
	// FenceAgent asks an agent of fence-agents what it can do.
	FenceAgent func(name string) fence.Ability
	// UnitFiles lists the file of a systemd unit, followed by its drop-ins in the order in which they apply.
	UnitFiles func(unit string) []string
	// MirrorOf returns the resource of drbd.conf that has a device, or "".
	MirrorOf func(device string) string
	// RealPath follows symbolic links; a path that does not exist stays as it is.
	RealPath func(path string) string
	// Virtual reports whether this host is a virtual machine.
	Virtual func() bool
	// CorePattern and CoreUsesPID are the two files of /proc/sys/kernel without
	// newline; empty is unknown. The original warns about their defaults.
	CorePattern, CoreUsesPID string
}

// NIC is the interface of that name; without an answer there is one that is up.
func (e *Env) NIC(name string) (Interface, bool) {
	if e.Interface == nil {
		return Interface{Up: true, IPv4: true}, true
	}
	return e.Interface(name)
}

// NameInterface is what to write for an interface that does not exist: its name in
// lower case, if there is one of that name.
func (e *Env) NameInterface(name, otherwise string) string {
	if low := strings.ToLower(name); low != name {
		if _, ok := e.NIC(low); ok {
			return "write " + low
		}
	}
	return otherwise
}

func (e *Env) user(name string) (int, bool) {
	if e.LookupUser == nil {
		return 0, true
	}
	return e.LookupUser(name)
}

func (e *Env) group(name string) (int, bool) {
	if e.LookupGroup == nil {
		return 0, true
	}
	return e.LookupGroup(name)
}

// resolve takes a literal address of the right family as it is and asks the
// machine for names. Without a resolver a name stands for the zero address.
func (e *Env) resolve(network, host string) (netip.Addr, error) {
	if a, err := netip.ParseAddr(host); err == nil {
		if a = a.Unmap(); a.Is4() != (network == "ip4") {
			return netip.Addr{}, ErrUnknownHost
		}
		return a, nil
	}
	if host == "" {
		return netip.Addr{}, ErrUnknownHost
	}
	if a, ok := shortIPv4(host); ok && network == "ip4" {
		return a, nil
	}
	if e.Resolve == nil {
		return netip.Addr{}, nil
	}
	return e.Resolve(network, host)
}

// shortIPv4 reads the old forms of an address that C's resolver takes: fewer
// than four parts (10.1 is 10.0.0.1), octal ones.
func shortIPv4(s string) (netip.Addr, bool) {
	parts := strings.Split(s, ".")
	if len(parts) > 4 {
		return netip.Addr{}, false
	}
	var v uint64
	for i, part := range parts {
		bits := 8
		if i == len(parts)-1 {
			bits = 8 * (5 - len(parts))
		}
		n, err := strconv.ParseUint(part, 0, bits)
		if err != nil || strings.ContainsAny(part, "_bBoOxX+") {
			return netip.Addr{}, false
		}
		v = v<<bits | n
	}
	return netip.AddrFrom4([4]byte{byte(v >> 24), byte(v >> 16), byte(v >> 8), byte(v)}), true
}

func (e *Env) realPath(path string) string {
	if e.RealPath == nil {
		return path
	}
	return e.RealPath(path)
}

// FileAt is what stands at a path; without an answer it is what the caller hopes for.
func (e *Env) FileAt(path string, otherwise FileKind) FileInfo {
	if e.Stat == nil {
		return FileInfo{Kind: otherwise, Mode: 0o755}
	}
	return e.Stat(path)
}

func (e *Env) scripts() []string {
	if e.Scripts == nil {
		return nil
	}
	return e.Scripts()
}

// stonithNames knows the simple types by itself.
func (e *Env) stonithNames(typ string) []string {
	if e.StonithNames != nil && !fence.Agent(typ) {
		if names := e.StonithNames(typ); len(names) > 0 {
			return names
		}
	}
	switch typ {
	case "null", "ssh", "meatware", "external/ssh":
		return []string{"hostlist"}
	}
	return nil
}

// Node is our own name as the cluster knows it.
func (e *Env) Node() string { return strings.ToLower(e.Hostname) }
