package change

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"example.org/classicha.git/heartbeatd/admin/host"
	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/drillstate"
	"example.org/classicha.git/heartbeatd/status/proof"
)

// drillStandbys tests the operator's edit of a service. It fails only if the drill has worked before, and the service's
// start or check now fails twice. After a rollback, it repeats the drills that the rejected files have made fail.
func (c *Change) drillStandbys(ctx context.Context) error {
	if c.Options.Services != allServices && c.Undoes == "" {
		return nil
	}
	edited := len(c.servicePaths())+len(c.editedHere()) > 0 || slices.Contains(changedNames(c.old[c.s.Local], c.next[c.s.Local]), config.HaresourcesName)
	for _, n := range c.nodes {
		if n.view == nil || len(n.view.Drills) == 0 {
			continue
		}
		drills, err := c.s.Drills(ctx, n.name, func(_ cluster.GroupView, last cluster.DrillView) bool {
			return edited && c.Phase == pending || last.Result == string(drillstate.Failed)
		})
		if errors.Is(err, host.ErrCut) || ctx.Err() != nil {
			return err
		} else if err != nil {
			c.s.Printf("Warning: the standby drill on %s has no result: %v", n.name, err)
		}
		for _, d := range drills {
			before := drillstate.Result{Outcome: drillstate.Outcome(n.view.DrillOf(d.Group).Result)}
			if proof.OtherVersion(n.view, d.Group, n.name) != "" { // The data may have been upgraded, so that the old files no longer fit it.
				continue
			}
			if before.Worked() && d.Outcome == drillstate.Failed && d.Fault == drillstate.Service && !c.Options.KeepWarnings && c.Undoes == "" {
				return fmt.Errorf("the %s\nIt has passed before this change; --force keeps the change anyway", d)
			}
		}
	}
	return nil
}
