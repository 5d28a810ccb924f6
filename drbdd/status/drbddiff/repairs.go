package drbddiff

import (
	"example.org/classicha.git/drbdd/config"
	"example.org/classicha.git/drbdd/control"
)

// Repairs reports whether applying the disk options would enable or disable the repair of bad sectors on a minor.
// Options cannot tell, because DRBD does not show an explicit on-io-error detach.
func Repairs(conf []config.Option, state control.Resource, minor int) (enable, disable bool) {
	_, explicit := config.Last(conf, "on-io-error")
	for i, v := range state.View.Volumes {
		if v.Minor == minor && i < len(state.Volumes) {
			return !explicit && state.Volumes[i].Options["on-io-error"] != "", explicit && v.Options.RepairErrors
		}
	}
	return false, false
}
