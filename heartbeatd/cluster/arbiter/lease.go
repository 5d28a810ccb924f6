package arbiter

import (
	"slices"
	"strings"
)

// MayFenceGuest reports whether a type of fence device is not known to be a BMC or a PDU. The clock of a paused virtual
// machine may stop, and its lease would then end too late.
func MayFenceGuest(device string) bool {
	hardware := []string{"ipmilan", "redfish", "idrac", "drac", "ilo", "imm", "amt", "apc", "eaton", "raritan", "wti"}
	return !slices.ContainsFunc(hardware, func(name string) bool { return strings.HasPrefix(device, "fence_"+name) })
}
