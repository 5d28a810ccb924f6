package hbservice

import (
	"path/filepath"
	"testing"

	"example.org/classicha.git/heartbeatd/service/audit"
)

func TestUnitsAreShownAgainWhenAServerChanges(t *testing.T) {
	file := filepath.Join(t.TempDir(), "units")
	for i, c := range []struct {
		state   string
		servers []process
		asks    bool
	}{
		{"activating", []process{{pid: 7}}, true},
		{"active", []process{{pid: 7}}, true},
		{"active", []process{{pid: 7, state: "R"}}, false},
		{"active", []process{{pid: 7}, {pid: 9}}, true},
		{"inactive", nil, true},
	} {
		asked := false
		host := audit.Host{Show: func(string) audit.Unit { asked = true; return audit.Unit{"ActiveState": c.state} }}
		if got := rememberUnits(host, file, c.servers).Show("postgresql.service"); asked != c.asks || got["ActiveState"] != c.state {
			t.Errorf("check %d: got %v, and systemd was asked: %v", i, got, asked)
		}
	}
}
