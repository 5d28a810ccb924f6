package probe

import (
	"testing"

	"example.org/classicha.git/heartbeatd/node/resource/systemd"
)

func TestStoppedInstance(t *testing.T) {
	for _, c := range []struct {
		service, runs, ended, result string
		tolerated                    bool
	}{
		{"postgresql", "15-main", "15-reports", "exit-code", true},
		{"postgresql", "15-main", "16-main", "success", true},
		{"postgresql", "15-main", "15-reports", "signal", false},
		{"postgresql", "15-reports", "15-main", "success", false},
		{"openvpn", "office", "home", "success", false},
	} {
		if _, got := stoppedInstance([]systemd.Unit{
			{ID: c.service + "@" + c.runs + ".service", Active: "active"},
			{ID: c.service + "@" + c.ended + ".service", Active: "inactive", Result: c.result},
			{ID: c.service + ".service", Active: "active"},
		}); got != c.tolerated {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

func TestKilledInstanceWasNotStoppedOnPurpose(t *testing.T) {
	for code, want := range map[string]bool{"1": true, "2": false} {
		units := systemd.ParseShow("Id=postgresql@15-reports.service\nActiveState=failed\nResult=exit-code\nExecMainCode=" + code +
			"\n\nId=postgresql@15-main.service\nActiveState=active\n\nId=postgresql.service\nActiveState=active\n")
		if _, got := stoppedInstance(units); got != want {
			t.Errorf("ExecMainCode=%s is tolerated: %t", code, got)
		}
	}
}
