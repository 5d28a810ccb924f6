package convert

import "cmp"

// This file reports the protections of keepalived that only matter together with other settings.

// protections runs after the whole file of a machine has been read.
func (m *vrrpMachine) protections() {
	if m.scriptSecurity > 0 && len(m.checks)+len(m.alerts) > m.processChecks {
		m.leave(m.scriptSecurity, "global_defs enable_script_security",
			"checks and alert programs run as root, even if other users can change them; make sure that only root can write to them and to their directories")
	}
	const addressOwner = 255 // the priority of the node to which the virtual IP belongs
	for _, i := range m.instances {
		mode := i.acceptMode
		if strict := cmp.Or(i.strict, m.strict); mode.Name == "" && strict.On() {
			mode = strict
		}
		if mode.Name != "" && mode.Name != "accept" && i.priority != addressOwner {
			m.leave(mode.At.Line, mode.Name, "keepalived drops packets that are addressed to the virtual IP, and the active node now accepts them; to drop them, add a firewall rule")
		}
	}
}
