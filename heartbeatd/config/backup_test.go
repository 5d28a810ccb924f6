package config_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/config/configtest"
)

func loadBackups(haext string) (*config.Config, config.Findings) {
	files := configtest.Files("bcast eth0\nnode node1 node2\nauto_failback off\n", "auth 1\n1 sha1 secret\n",
		"node1 10.0.0.1\nnode1 drbddisk::r0 db\nnode2 drbddisk::r1 drbddisk::r2\n")
	files.Ext = configtest.Present("haext.cf", haext+"\ngroup shop drbddisk::r0\n", 0o644)
	return config.Load(files, config.Env{Hostname: "node1"})
}

func TestBackupLine(t *testing.T) {
	c, found := loadBackups(`backup shop every=1h /bin/save 'a #b' . # hourly`)
	if found.Refused() {
		t.Fatal(configtest.Sentences(found))
	}
	if b := c.Backups[0]; b.Group != 1 || b.Mirror != "r0" || b.Every != time.Hour || b.Timeout != 12*time.Hour || !slices.Equal(b.Program, []string{"/bin/save", "a #b", "."}) {
		t.Errorf("got %+v", b)
	}
}

func TestScheduleInMonthsIsReported(t *testing.T) {
	for line, want := range map[string]bool{"backup shop every=1M /x": true, "backup shop EVERY=90M /x": true, "backup shop every=1m timeout=5M /x every=1M": false, "backup shop every=1H /x": false} {
		_, found := loadBackups(line)
		reported := slices.ContainsFunc(found, func(f config.Finding) bool { return f.Level == config.Fail && strings.Contains(f.Text, "months") })
		if reported != want || want && found.Refused() {
			t.Errorf("%s: %s", line, configtest.Sentences(found))
		}
	}
}

var wrongBackups = map[string]string{
	"backup":                                           "are required",
	"backup shop every=1h restic backup .":             "absolute path",
	"backup shop every=1h hunter2 /x":                  "neither an option",
	"backup shop /x":                                   "every= is required",
	"backup shop every=5 /x":                           "too short",
	"backup shop every=1h every=2h /x":                 "already set",
	"backup shop every=1h /x timeout=1h":               "would be an argument",
	"backup shop every=1h /x | gzip":                   "no shell",
	"backup shop every=1h /x hunter2; /y":              "no shell",
	"backup all every=1h /x":                           "neither the name",
	"backup 10.0.0.1 every=1h /x":                      "names no mirror",
	"backup drbddisk::r1 every=1h /x":                  "several mirrors",
	"backup shop every=1h /x\nbackup shop every=1d /y": "already has a backup in line 1",
}

func TestBackupMistakes(t *testing.T) {
	for text, want := range wrongBackups {
		_, found := loadBackups(text)
		if got := strings.Join(configtest.Sentences(found), "\n"); !found.Refused() || !strings.Contains(got, want) || strings.Contains(got, "hunter2") {
			t.Errorf("%s: want %q, got %s", text, want, got)
		}
	}
}

func TestBackupSecrets(t *testing.T) {
	for _, command := range []string{
		"/usr/bin/env RESTIC_PASSWORD=hunter2 restic", "/usr/bin/env 'BORG_PASSPHRASE=my hunter2' borg", "/bin/save --password 'my hunter2'",
		"/bin/restic -r rest:https://me:hunter2@example.org/", `/bin/sh -c "AWS_SECRET_ACCESS_KEY='my hunter2' restic"`,
		`/bin/sh -c 'export RESTIC_PASSWORD=hunter2; restic'`, `/bin/sh -c 'RESTIC_PASSWORD=hunter2 restic backup .'`,
	} {
		line := "backup shop every=1h " + command
		c, _ := loadBackups(line)
		if got := c.Secrets().Output("cannot use my hunter2 here\n") + config.RedactFile(config.ExtName, line); strings.Contains(got, "hunter2") {
			t.Errorf("%s: %s", command, got)
		}
	}
}

func FuzzBackup(f *testing.F) {
	f.Add("backup shop every=1h timeout=5m /bin/save 'a b'")
	for text := range wrongBackups {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		c, _ := loadBackups(text)
		for _, b := range c.Backups {
			if b.Every < time.Minute || b.Timeout <= 0 || b.Mirror != "r0" || !strings.HasPrefix(b.Program[0], "/") {
				t.Errorf("accepted %+v", b)
			}
		}
	})
}
