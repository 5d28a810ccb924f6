package standalone

import (
	"fmt"
	"slices"
	"strings"
)

// StateScript prints the connection state, the roles and the disk states of a volume.
func (v Volume) StateScript() string {
	return fmt.Sprintf(`echo $(for what in cstate role dstate; do drbdsetup $what %d 2>/dev/null || echo Unconfigured; done)`, v.Minor)
}

// CheckCurrent returns why the copy of a node may lack data that another node has, or nil. states has the output of
// StateScript for each node that has the volume. If stopped is set, no node may be Primary.
func (v Volume) CheckCurrent(keeper string, states map[string]string, stopped bool) error {
	own := states[keeper]
	if !strings.Contains(own, " UpToDate/") {
		return fmt.Errorf("the copy of %s on %s is not up to date (%s); repair the mirror, or choose another node with --keep", v.Resource, keeper, own)
	}
	connected := slices.Contains([]string{"Connected", "SyncSource", "PausedSyncS", "VerifyS", "VerifyT"}, strings.Fields(own)[0])
	for node, state := range states {
		switch {
		case stopped && strings.Contains(state, " Primary/"):
			return fmt.Errorf("%s is still Primary on %s; stop what uses it there", v.Resource, node)
		case node != keeper && !connected && !strings.Contains(state, " Outdated/") && !strings.Contains(state, " Inconsistent/"):
			return fmt.Errorf("%s is not connected, and %s (%s) may have data that %s lacks; repair the mirror first", v.Resource, node, state, keeper)
		}
	}
	return nil
}
