package fence

import "slices"

// The agents for IPMI pass the password to ipmitool as an argument, which every user can read. They therefore get a
// placeholder, and a helper in place of ipmitool that makes it take the password from the environment.

const (
	// IPMIHelper is the name of that helper, which is a link to heartbeatd.
	IPMIHelper = "hb_ipmitool"
	// IPMITool is the program that the agents run by default.
	IPMITool = "/usr/bin/ipmitool"

	ipmiPlaceholder = "in-the-environment"
)

var (
	ipmiAgents = []string{"fence_ipmilan", "fence_ipmilanplus", "fence_idrac", "fence_ilo3", "fence_ilo4", "fence_ilo5", "fence_imm"}
	// ipmiConflicts are the parameters with which the agent runs another program, loses the environment, or has another password.
	ipmiConflicts = []string{"ipmitool_path", "ipmitool-path", "use_sudo", "use-sudo", "sudo", "password_script", "password-script", "passwd_script"}
)

// WithIPMIHelper returns the device as its agent must see it to use the helper at that path, and the variables that the agent
// must pass on. A device to which the helper does not apply stays as it is.
func (d Device) WithIPMIHelper(path string) (_ Device, env []string) {
	if !slices.Contains(ipmiAgents, d.Type) || slices.ContainsFunc(d.Params, func(p Param) bool { return slices.Contains(ipmiConflicts, p.Name) }) {
		return d, nil
	}
	d.Params = slices.Clone(d.Params)
	for i, p := range d.Params {
		if (p.Name == "password" || p.Name == "passwd") && p.Value != "" {
			d.Params[i].Value, env = ipmiPlaceholder, []string{"IPMITOOL_PASSWORD=" + p.Value}
		}
	}
	if env != nil {
		d.Params = append(d.Params, Param{"ipmitool_path", path})
	}
	return d, env
}

// IPMIToolCommand returns the command that the helper runs for its arguments.
func IPMIToolCommand(args []string) []string {
	command := append([]string{IPMITool}, args...)
	if i := slices.Index(command, ipmiPlaceholder); i > 0 && command[i-1] == "-P" {
		return slices.Replace(command, i-1, i+1, "-E")
	}
	return command
}
