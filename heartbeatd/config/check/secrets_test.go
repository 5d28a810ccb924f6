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
