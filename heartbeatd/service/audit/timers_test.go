package audit

import "testing"

func TestPersistentTimerNeedsAMirror(t *testing.T) {
	for line, want := range map[string][]string{
		onMirror + "daily.timer": nil,
		"serv-a interval.timer":  nil,
		onMirror + "ended.timer": {"WARN has no next run"},
		"serv-a hourly.timer":    nil,
		"serv-a daily.timer":     {"WARN can run again"},
		"serv-a jobs.target":     {"WARN daily.timer has Persistent=true"},
		"serv-a daily.timer Filesystem::/dev/drbd0::/srv::ext4": {"WARN put the timer after"},
	} {
		h, c := scenario{haresources: line, units: map[string]Unit{
			"ended.timer": {"SubState": "elapsed", "TimersMonotonic": "{ OnUnitActiveUSec=2s ; next_elapse=0 }"}, "interval.timer": {"Persistent": "yes"},
			"daily.timer": {"Persistent": "yes", "TimersCalendar": "{ OnCalendar=daily }"}, "hourly.timer": {"Persistent": "no"}, "jobs.target": {"ConsistsOf": "hourly.timer daily.timer"},
		}}.host(t)
		a := h.newAudit(c)
		for _, s := range a.services() {
			a.checkTimers(s)
		}
		expect(t, a.found, want...)
	}
}
