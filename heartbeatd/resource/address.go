package resource

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"example.org/classicha.git/heartbeatd/internal/vip"
)

// Address returns the service address that a resource holds, if its script is one
// of the address scripts: IPaddr and IPaddr2 (address[/mask[/nic[:label]]]) and
// IPv6addr. nic is the configured interface without label, or empty.
func Address(res Resource) (addr netip.Addr, nic string, ok bool) {
	switch strings.ToLower(res.Script) {
	case "ipaddr", "ipaddr2", "ipv6addr":
	default:
		return netip.Addr{}, "", false
	}
	// A part of an IPv6 address may have been split at its "::".
	parts := strings.Split(strings.Join(res.Args, "::"), "/")
	addr, err := netip.ParseAddr(parts[0])
	if err != nil {
		return netip.Addr{}, "", false
	}
	if len(parts) > 2 && parts[2] != "" && (parts[2][0] < '0' || parts[2][0] > '9') {
		nic, _, _ = strings.Cut(parts[2], ":")
	}
	return addr.Unmap(), nic, true
}

// ensureAddressGone follows a successful stop of a virtual IP. A script or OCF agent that looks
// only at the configured interface leaves the address behind when that was renamed. The address
// is removed then, or the stop fails.
func (r *Runner) ensureAddressGone(res Resource, stop Result) Result {
	v, isVIP := vip.Parse(res.Word)
	if !isVIP || !stop.OK() || r.o.Addresses == nil {
		return stop
	}
	removed, err := r.o.Addresses.Remove(v.IP, v.Interface)
	for _, name := range removed {
		r.log(entityRM, "WARN", fmt.Sprintf("the stop of %s left %s on interface %s: it has been removed", res.Word, v.IP, name))
	}
	if err != nil {
		stop.Exit, stop.Err = 1, fmt.Errorf("%w: %w", errAddressLeft, err)
		r.log(entityRM, "ERROR", fmt.Sprintf("stop of %s: %v", res.Word, stop.Err))
	}
	return stop
}

var errAddressLeft = errors.New("the virtual IP may still be on this node")
