package tools

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/ctl"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	"example.org/classicha.git/heartbeatd/service/audit"
	"example.org/classicha.git/heartbeatd/service/drillstate"
	"example.org/classicha.git/heartbeatd/status/proof"
	standbydrill "example.org/classicha.git/heartbeatd/tools/drill"
	"example.org/classicha.git/internal/wording"
)

var standbyDrillExits = map[drillstate.Outcome]int{
	drillstate.Passed: drillWell, drillstate.NotRun: drillNot, drillstate.Aborted: drillNot, drillstate.Failed: drillFailed, drillstate.Incomplete: drillIncomplete,
}

// standbyDrill is hb_drill --standby.
type standbyDrill struct {
	*drill
	view     cluster.View
	places   CheckPlaces
	options  []string
	conf     *config.Config
	findings config.Findings
}

func (d *drill) onStandby(v cluster.View, places CheckPlaces, options []string) int {
	s := standbyDrill{drill: d, view: v, places: places, options: options}
	s.conf, s.findings = config.Load(sysenv.Files(places.Conf), sysenv.Env(places.Conf))
	group, err := s.findGroup()
	if err != nil {
		return s.end(drillstate.Result{Outcome: drillstate.NotRun, Reason: err.Error()})
	}
	g := config.Group{Home: v.Groups[group].Home, Key: s.conf.Secrets().Resolve(v.Groups[group].Key)}
	label, shown, stored := v.Groups[group].Label(), drillstate.FileOf(places.Run, g), drillstate.FileOf(places.State, g)
	if s.has("forget") {
		if err := errors.Join(shown.Forget(), stored.Forget()); err != nil {
			return fail(d.stderr, "hb drill", err)
		}
		s.show("The last result of " + label + " on " + v.Node + " is forgotten.")
		return drillWell
	}
	if why := drillstate.Obstacle(&v, group); why != "" {
		return s.end(drillstate.Result{Outcome: drillstate.NotRun, Reason: why})
	}
	_ = ctl.Do(d.ctx, d.socket, nil, "yield-drill")
	s.show(fmt.Sprintf("Standby drill of %s on %s; the service stays on %s.", label, v.Node, v.Groups[group].Owner))
	previous, _ := shown.Load()
	r := s.perform(group, previous)
	r.Reason = strings.ReplaceAll(s.clean(r.Reason), "|", "/") // A bar would begin the performance data of hb_mon -s.
	if why := proof.OtherVersion(&v, v.Groups[group], v.Node); why != "" {
		s.show("WARN  " + why)
	}
	if s.has("before") {
		s.show("The copy is discarded, and the result is not stored.")
	} else if slices.Contains(drillstate.Verdicts, r.Outcome) {
		if err := errors.Join(shown.Save(r), stored.Save(r)); err != nil {
			r.Outcome, r.Reason = drillstate.NotRun, fmt.Sprintf("the result (%s) cannot be stored: %v", r.Outcome, err)
		}
		_ = ctl.Do(d.ctx, d.socket, nil, "read-drills")
	}
	if r.Outcome == drillstate.Passed {
		r.Reason = fmt.Sprintf("%s starts and is healthy on %s (%.1f s)", label, v.Node, float64(r.TookMS)/1000)
	}
	return s.end(r)
}

// perform is never quick after errors in a file system, because it would replace that result.
func (s standbyDrill) perform(group int, previous drillstate.Result) (r drillstate.Result) {
	if why := s.refusal(); why != "" {
		return drillstate.Result{Outcome: drillstate.Failed, Reason: "heartbeat would not start: " + why, Ended: time.Now()}
	}
	job := standbydrill.Plan(s.conf, group)
	job.Lock, job.HaDir, job.Env = drillstate.LockIn(s.places.Run), s.places.Conf, sysenv.ScriptEnv(s.conf, s.places.Conf, s.socket)
	job.Quick = s.has("quick") && previous.Fault != drillstate.FileSystem
	if job.Before, job.RunDir = s.before, s.places.Run; s.has("before") {
		job.Before.Dir, _ = os.Getwd()
		job.Timeout = 0 // Nothing says how long the command may take, and its operator can interrupt it.
	}
	for _, p := range s.view.Groups[group].Proofs {
		job.OwnerData = cmp.Or(job.OwnerData, p.Data)
	}
	job.OwnerSockets = drillstate.ActiveSockets(&s.view, group)
	run := func() drillstate.Result {
		return standbydrill.Run(s.ctx, job, func(ctx context.Context) string { return s.standbyObstacle(ctx, group) }, s.show)
	}
	if s.has("confirm") {
		r = standbydrill.Confirm(run, standbydrill.ReadConditions)
	} else {
		r = run()
	}
	if r.Worked() {
		r.Uncompared = s.clean(audit.System(s.view.Node, s.places.Conf, nil).Uncompared(s.conf, group))
	}
	if r.Uncompared != "" {
		s.show("WARN  " + r.Uncompared + `, so the failover counts as untested; see "hb check"`)
	}
	if job.Quick {
		return r.QuickAfter(previous)
	}
	return r
}

// refusal returns why a new daemon would not run as this node, or "".
func (s standbyDrill) refusal() string {
	if ha := s.conf.HA; ha != nil && ha.Node != "" && ha.Node != s.view.Node {
		return fmt.Sprintf("the host name has changed to %q", ha.Node)
	}
	if i := slices.IndexFunc(s.findings, func(f config.Finding) bool { return f.Refuse }); i >= 0 {
		return s.findings[i].Sentence()
	}
	if s.conf.Resources == nil {
		return "haresources cannot be read"
	}
	return ""
}

// findGroup falls back on the status if the files have errors.
func (s standbyDrill) findGroup() (int, error) {
	if os.Geteuid() != 0 {
		return 0, errors.New("only root can run a standby drill")
	}
	if s.refusal() == "" {
		return s.standbyGroup(s.view, s.conf)
	}
	for i, g := range s.view.Groups {
		if s.group == "" && len(s.view.Groups) == 1 || slices.Contains(append([]string{g.Label(), g.Home + "/" + g.Key}, g.Resources...), s.group) {
			return i, nil
		}
	}
	return 0, fmt.Errorf("name the group; the groups are %s", groupLabels(&s.view))
}

func (s standbyDrill) has(option string) bool { return slices.Contains(s.options, option) }

func (s standbyDrill) clean(text string) string {
	return wording.Abridge(s.conf.Secrets().Output(wording.OneLine(text)), 500)
}

func (s standbyDrill) show(line string) { _, _ = fmt.Fprintln(s.stdout, s.clean(line)) }

func (s standbyDrill) end(r drillstate.Result) int {
	if r.Reason, r.Ended = s.clean(r.Reason), cmp.Or(r.Ended, time.Now()); s.has("json") {
		_ = json.NewEncoder(s.stdout).Encode(r)
	} else {
		_, _ = fmt.Fprintf(s.stdout, "%s: %s\n", r.Outcome, r.Reason)
	}
	return standbyDrillExits[r.Outcome]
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
