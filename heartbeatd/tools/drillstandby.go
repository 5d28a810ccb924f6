package tools

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/sysenv"
	"example.org/classicha.git/heartbeatd/daemon/ctl"
	standbydrill "example.org/classicha.git/heartbeatd/internal/drill"
	"example.org/classicha.git/heartbeatd/internal/drill/drillstate"
	"example.org/classicha.git/heartbeatd/internal/scriptenv"
	"example.org/classicha.git/internal/wording"
)

var standbyDrillExits = map[drillstate.Outcome]int{
	drillstate.Passed: drillWell, drillstate.NotRun: drillNot, drillstate.Aborted: drillNot, drillstate.Failed: drillFailed, drillstate.Incomplete: drillIncomplete,
}

// onStandby is hb_drill --standby. Its last line is "OUTCOME: REASON", which the daemon reads after a scheduled drill.
func (d *drill) onStandby(v cluster.View, places CheckPlaces, forget bool) int {
	c, findings := config.Load(sysenv.Files(places.Conf), sysenv.Env(places.Conf))
	secrets := c.Secrets()
	clean := func(s string) string { return wording.Abridge(secrets.Output(wording.OneLine(s)), 500) }
	show := func(line string) { _, _ = fmt.Fprintln(d.stdout, clean(line)) }
	end := func(outcome drillstate.Outcome, reason string) int {
		_, _ = fmt.Fprintf(d.stdout, "%s: %s\n", outcome, clean(reason))
		return standbyDrillExits[outcome]
	}
	if os.Geteuid() != 0 {
		return end(drillstate.NotRun, "only root can run a standby drill")
	}
	if findings.Refused() || c.Resources == nil {
		return end(drillstate.NotRun, "the configuration in "+places.Conf+" has errors; run hb_check")
	}
	group, err := d.standbyGroup(v, c)
	if err != nil {
		return end(drillstate.NotRun, err.Error())
	}
	label, g := v.Groups[group].Label(), c.Resources.Groups[group]
	shown, stored := drillstate.FileOf(places.Run, g), drillstate.FileOf(places.State, g)
	if forget {
		if err := errors.Join(shown.Forget(), stored.Forget()); err != nil {
			return fail(d.stderr, "hb_drill", err)
		}
		show("The last result of " + label + " on " + v.Node + " is forgotten.")
		return drillWell
	}
	if why := drillstate.Obstacle(&v, group); why != "" {
		return end(drillstate.NotRun, why)
	}

	show(fmt.Sprintf("Standby drill of %s on %s; the service stays on %s.", label, v.Node, v.Groups[group].Owner))
	job := standbydrill.Plan(c, group)
	job.Lock, job.HaDir, job.Env = drillstate.LockIn(places.Run), places.Conf, scriptenv.Of(c, places.Conf, d.socket)
	r := standbydrill.Run(d.ctx, job, func(ctx context.Context) string { return d.standbyObstacle(ctx, group) }, show)
	r.Reason = strings.ReplaceAll(clean(r.Reason), "|", "/") // A bar would begin the performance data of hb_mon -s.
	if slices.Contains(drillstate.Verdicts, r.Outcome) {
		if err := errors.Join(shown.Save(r), stored.Save(r)); err != nil {
			return end(drillstate.NotRun, fmt.Sprintf("the result (%s) cannot be stored: %v", r.Outcome, err))
		}
	}
	if r.Outcome == drillstate.Passed {
		r.Reason = fmt.Sprintf("%s starts and is healthy on %s (%.1f s)", label, v.Node, float64(r.TookMS)/1000)
	}
	return end(r.Outcome, r.Reason)
}

// standbyGroup returns the index of the group, which is the same in the status and in the configuration.
func (d *drill) standbyGroup(v cluster.View, c *config.Config) (int, error) {
	secrets := c.Secrets()
	loaded := slices.EqualFunc(v.Groups, c.Resources.Groups, func(a cluster.GroupView, b config.Group) bool {
		return a.Home == b.Home && slices.EqualFunc(a.Resources, b.Resources, func(word string, r config.Resource) bool { return word == secrets.Text(r.Raw) })
	})
	switch {
	case !loaded:
		return 0, errors.New("haresources has changed since heartbeat loaded it; run systemctl reload heartbeat")
	case d.group == "" && len(v.Groups) == 1:
		return 0, nil
	case d.group == "":
		return 0, fmt.Errorf("name the group; the groups are %s", groupLabels(&v))
	}
	return c.FindGroup(d.group)
}

func (d *drill) standbyObstacle(ctx context.Context, group int) string {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	v, err := ctl.View(ctx, d.socket)
	if err != nil {
		return hbmonSentence(hbmonOptions{socket: d.socket}, err)
	}
	return drillstate.Obstacle(&v, group)
}
