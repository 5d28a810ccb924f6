package audit

import (
	"path"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/service/backup/demand"
)

func TestBackupThatWouldNotFit(t *testing.T) {
	for _, c := range []struct {
		members, restic string
		mounted         []Mount
		want            []string
	}{
		{`"bytes":500,"holes":400`, "--verify", nil, nil},
		{`"bytes":500,"holes":600`, "--verify", nil, []string{"WARN this restic fills the holes"}},
		{`"bytes":500,"holes":600`, "--sparse", nil, []string{"INFO extract with --sparse"}},
		{`"bytes":1500`, "--sparse", nil, []string{"WARN larger disks"}},
		{`"bytes":1500`, "--sparse", active, nil},
	} {
		files := tree{"/srv/": "", path.Join(config.HADir, demand.RecordName("r0")): `{"version":1,"volumes":{".":{"size":1000,` + c.members + `}}}`}
		h, conf := scenario{haresources: onMirror, files: files, mounted: c.mounted}.host(t)
		conf.Backups = []config.Backup{{Mirror: "r0"}}
		h.Ask = func(string, ...string) (string, error) { return c.restic, nil }
		a := h.newAudit(conf)
		a.checkBackups()
		expect(t, a.found, c.want...)
	}
}
