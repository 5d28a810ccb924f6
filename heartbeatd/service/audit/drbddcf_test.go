package audit

import (
	"testing"

	"example.org/classicha.git/heartbeatd/config"
)

func TestSnapshotSettings(t *testing.T) {
	const store = "snapshot-store r0 /var/r0.snap 20G\n"
	for name, c := range map[string]struct {
		text string
		want []string
	}{
		"correct":          {text: "snapshot r0 every=1h keep=48h # hourly\r\n" + store},
		"unknown resource": {"snapshot-store ro /var/r0.snap 20G\n", []string{`FAIL has no resource "ro"`}},
		"invalid time":     {store + "snapshot r0 every=1hr keep=48h\n", []string{`FAIL "1hr" is not a time`}},
		"names differ":     {store + "snapshot ro every=1h keep=48h\n", []string{`FAIL has no resource "ro"`, "FAIL snapshot ro has no store on"}},
		"no store":         {"snapshot r0 every=1h keep=48h\n", []string{"FAIL has no store"}},
		"scrub":            {text: "scrub r0 every=30d\n"},
		"unknown scrub":    {"scrub ro every=30d\n", []string{`WARN has no resource "ro"`}},
		"invalid scrub":    {"scrub r0 30d\n", []string{"FAIL would not start"}},
		"two stores":       {store + store, []string{"WARN replaces an earlier"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := scenario{haresources: onMirror, files: tree{"/srv/": "", drbddCF: c.text}}
			h, conf := s.host(t)
			expect(t, h.Check(conf), c.want...)
		})
	}
}

func TestBackupNeedsAStore(t *testing.T) {
	for text, want := range map[string][]string{"snapshot-store r0 /var/r0.snap 20G\n": nil, "#\n": {"FAIL backup: r0 has no snapshot store"}} {
		s := scenario{haresources: onMirror, files: tree{"/srv/": "", drbddCF: text}}
		h, conf := s.host(t)
		conf.Backups = []config.Backup{{Mirror: "r0"}}
		expect(t, h.Check(conf), want...)
	}
}
