package health

import (
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/cluster/problem"
)

func TestOutageStaysOpenWhileAServiceRecovers(t *testing.T) {
	starting, recovering := healthy(), healthy()
	starting.Groups[0].State = "starting"
	g := &recovering.Groups[0]
	g.Check, recovering.Troubles = model.CheckPending, []problem.Trouble{{Node: g.Owner, Kind: model.KindRecovering, Subject: g.Key, Text: "no clients"}}

	var history History
	var alerter Alerter
	now := starting.Now
	hold := func(seconds int, v cluster.View) (alerts string) {
		for range seconds {
			now = now.Add(time.Second)
			history = history.Observe(now, v)
			v.Health = new(Judge(v, history))
			history = history.After(*v.Health)
			for _, a := range alerter.Step(now, v) {
				alerts += a.Severity + " " + a.Reason + "\n"
			}
		}
		return alerts
	}
	hold(60, starting)
	if got := hold(120, recovering); strings.Count(got, "\n") != 1 || !strings.HasPrefix(got, Critical) || !strings.Contains(got, "is recovering") {
		t.Errorf("the alerts during the recovery are %q", got)
	}
	if got := hold(10, healthy()); !strings.Contains(got, "resolved: ") || !strings.Contains(got, "unavailable for 2 min 59 s") {
		t.Errorf("the alerts after the recovery are %q", got)
	}
}

func TestExpiryOfACertificateResolvesNothing(t *testing.T) {
	var alerter Alerter
	now, events := healthy().Now, ""
	for _, kind := range []string{"certificate_expiring", "certificate_invalid"} {
		v := with(problem.Trouble{Node: healthy().Node, Kind: kind, Subject: "web", Text: kind})
		for range 30 {
			now = now.Add(time.Second)
			for _, a := range alerter.Step(now, v) {
				events += a.Severity + " "
			}
		}
	}
	if events != "WARNING CRITICAL " {
		t.Errorf("the alerts are %s", events)
	}
}
