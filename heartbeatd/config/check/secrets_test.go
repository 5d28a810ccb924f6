package check

import (
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
)

func TestExposedSecretsArePointedOut(t *testing.T) {
	files := config.Files{
		HA:          config.File{Name: config.HACfName, Mode: 0o644, Data: []byte("bcast eth0\nnode a b\n#stonith_host * fence_x password=example\n")},
		Haresources: config.File{Name: config.HaresourcesName, Mode: 0o644, Data: []byte("a Share::password=s3cr3t Web\n")},
		Ext:         config.File{Name: config.ExtName, Mode: 0o600, Data: []byte("monitor Web http://u:s3cr3t@127.0.0.1/\n")},
	}
	c, _ := config.Load(files, config.Env{Hostname: "a"})
	found := exposedSecrets(files, c)
	if len(found) != 2 || found[0].Remedy != "chmod 600 haresources" || !strings.Contains(found[1].Text, "sent over the network") {
		t.Errorf("want the mode of haresources and the argument of Share, got %+v", found)
	}
}

func TestPublishedKeysAreWarnings(t *testing.T) {
	for keys, want := range map[string]int{
		"1 sha1 write-your-own-secret-here": 1, "1 sha1 ChangeThisSecret": 1, "1 sha1 HI!\n2 md5 Hello!": 2,
		"1 sha1 8d1f0c6be2a94477\n2 sha1 the-new-secret": 1, "1 sha1 8d1f0c6be2a94477": 0, "1 crc": 0,
	} {
		files := config.Files{Authkeys: config.File{Name: config.AuthkeysName, Mode: 0o600, Data: []byte("auth 1\n" + keys + "\n")}}
		got := 0
		for _, f := range Files(files, Env{}) {
			if f.Level == config.Warn && !f.Refuse && strings.Contains(f.Text, "published example") {
				got++
			}
		}
		if got != want {
			t.Errorf("%q: %d warnings, want %d", keys, got, want)
		}
	}
}

func TestReadablePasswordIsAWarning(t *testing.T) {
	for device, want := range map[string]config.Level{"fence_ipmilan ip=203.0.113.11 password=s3cr3t": config.Warn, "apcmaster 203.0.113.11 apc s3cr3t": config.Info} {
		files := config.Files{HA: config.File{Name: config.HACfName, Mode: 0o644, Data: []byte("stonith_host * " + device + "\n")}}
		if found := exposedSecrets(files, &config.Config{}); len(found) != 1 || found[0].Level != want {
			t.Errorf("%s: %+v, want the level %s", device, found, want)
		}
	}
}
