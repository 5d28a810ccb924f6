package audit

import (
	"testing"

	"example.org/classicha.git/tests/kit/spellings"
)

func TestSpellings(t *testing.T) {
	const db = " OCF::mysql::db::datadir=/srv/data/db"
	h, _ := scenario{}.host(t)
	h.Mirrors = spellings.Mirrors
	for _, s := range spellings.Mounts(spellings.Devices...) {
		expect(t, h.ForeseeData(s.Load("node1 WORD"+db, "")))
		expect(t, h.ForeseeData(s.Load("node1 WORD\nnode1"+db, "")), "WARN mounted by another group")
		expect(t, h.ForeseeData(s.Load("node1 WORD\nnode1"+db, "failover per-group")), "FAIL mounted by another group")
		if len(h.newAudit(s.Load("node1 WORD", "")).mirrors) != 1 {
			t.Errorf("%s: its mirror is not audited", s.Name)
		}
	}
}

func TestServiceThatRunsWithoutItsMount(t *testing.T) {
	units := func(heartbeat string) map[string]Unit {
		return map[string]Unit{"nginx.service": {"ActiveState": "active"}, "heartbeat.service": {"ActiveState": heartbeat, "UnitFileState": "enabled"}}
	}
	run(t, []scenario{
		{"new node", onMirror + "nginx", nil, nil, units("inactive"), []string{"WARN systemctl disable --now nginx.service"}},
		{"active node in maintenance", onMirror + "nginx", nil, active, units("inactive"), nil},
		{"active node before a reload", onMirror + "nginx", nil, nil, units("active"), nil},
	})
}
