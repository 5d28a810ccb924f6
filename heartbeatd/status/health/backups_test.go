package health

import (
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/cluster"
)

func TestOverdueBackupIsNotResolvedWhenThePeerReportsIt(t *testing.T) {
	var a Alerter
	var sent []cluster.Alert
	for second := range int64(60) {
		p := cluster.Problem{Severity: Warning, Kind: cluster.KindBackupOverdue, Subject: "shop", Node: "b"}
		if second > 30 {
			p.Node, p.Relayed = "a", true
		}
		sent = append(sent, a.Step(time.Unix(second, 0), cluster.View{Node: "b", Health: &cluster.Health{Problems: []cluster.Problem{p}}})...)
	}
	if len(sent) != 1 || sent[0].Event != EventProblem {
		t.Errorf("sent %+v", sent)
	}
}
