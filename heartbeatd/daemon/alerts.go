package daemon

import (
	"cmp"
	"slices"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/problem"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/daemon/alert"
	"example.org/classicha.git/heartbeatd/node/sysenv"
	"example.org/classicha.git/heartbeatd/status/health"
	"example.org/classicha.git/internal/pace"
)

// startAlerts makes what tells people of changes, if somebody is to be told.
func (d *Daemon) startAlerts(env []string) {
	o := alert.Options{
		Lines: extOf(d.conf).Alerts, Node: d.conf.HA.Node, Env: env, Log: d.log, Start: d.launcher.Script,
		Mail: config.MailProgram(sysenv.Executable), MailGroup: alert.FindMailGroup(d.conf, d.status.Load),
	}
	if h := d.opt.handover; h != nil {
		o.Saved = h.Alerts
	}
	if d.alerts = alert.New(o); d.alerts != nil {
		d.onExit(exitAlerts, "alerts", func() {
			if d.restartsInPlace() {
				d.loop.Go(d.alerts.Suspend)
			} else {
				d.loop.Go(d.alerts.Close)
			}
		})
		go d.watchAlertPrograms(o) // The daemon's end does not wait for it, since a program may be on a file system that hangs.
	}
}

const alertProgramsEvery = 2 * time.Second

// watchAlertPrograms reports alert programs that fail, or could not be run.
func (d *Daemon) watchAlertPrograms(o alert.Options) {
	for last := []problem.Trouble(nil); d.loop.Context().Err() == nil; pace.Sleep(d.loop.Context(), pace.Aligned(alertProgramsEvery)) {
		backlogs := d.alerts.Unsent()
		failure := func(line int) string { return d.cleanOutput(backlogs[line].Failure) }
		if list := alertTroubles(o, sysenv.Executable, failure); !slices.Equal(list, last) {
			last = list
			d.loop.Post(cluster.HostTroubles{Source: "alerts", List: list})
		}
	}
}

func alertTroubles(o alert.Options, executable func(path string) bool, failure func(line int) string) (list []problem.Trouble) {
	for i, l := range o.Lines {
		t := problem.Trouble{Kind: health.KindAlertsBroken, Subject: cmp.Or(l.Address, l.Program), Text: o.Node + " cannot send alerts"}
		switch {
		case l.Address == "" && !executable(l.Program):
			t = t.Quote(": ", l.Program+" is missing or not executable")
		case l.UsesSendmail() && !executable(o.Mail):
			t = t.Quote(": ", "it has neither sendmail nor mail (install one, then restart heartbeat)")
		case failure(i) != "":
			t = t.Quote(": ", failure(i))
		default:
			continue
		}
		list = append(list, t)
	}
	return list
}
