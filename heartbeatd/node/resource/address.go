package resource

import (
	"errors"
	"fmt"
	"net/netip"
)

// Address returns the virtual IP that a resource holds, as a script or as an OCF agent. nic is the configured
// interface without label, or empty.
func Address(res Resource) (addr netip.Addr, nic string, ok bool) {
	v := res.Spec().VIP
	return v.IP, v.Interface, v.IP.IsValid()
}

// ensureAddressGone follows a successful stop of a virtual IP. A script or OCF agent that looks
// only at the configured interface leaves the address behind when that was renamed. The address
// is removed then, or the stop fails.
func (r *Runner) ensureAddressGone(res Resource, stop Result) Result {
	v := res.Spec().VIP
	if !v.IP.IsValid() || !stop.OK() || r.o.Addresses == nil {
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
