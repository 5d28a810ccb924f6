package audit

import (
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/writes"
)

func TestMariaDBIsAskedForItsDefault(t *testing.T) {
	h, conf := scenario{haresources: "serv-a drbddisk::r0 Filesystem::/dev/drbd0::/var/lib/mysql::ext4 mariadb", files: tree{"/etc/mysql/my.cnf": ""}}.host(t)
	h.AskAsNobody = func(string, ...string) (string, error) {
		return "  -h, --datadir=name  Path to the database root directory\ndatadir      /var/lib/mariadb/\ndate-format  %Y\n", nil
	}
	if got := h.Layout("mariadb").Data; strings.Join(got, " ") != "/var/lib/mariadb" {
		t.Errorf("the data directories are %q", got)
	}
	expect(t, h.ForeseeData(conf), "FAIL name /var/lib/mariadb after the disk")
}

func TestDataOfAServiceOfOnesOwn(t *testing.T) {
	file := func(dir string) writes.File { return writes.File{Path: dir + "/app.db", Dir: dir} }
	for _, c := range []struct {
		name          string
		unit          Unit
		open          []writes.File
		exclude, data string
		setup, check  []string
	}{
		{"a state directory", Unit{"StateDirectory": "app:link"}, nil, "", "/var/lib/app", []string{"FAIL --unmirrored=/var/lib/app"}, []string{"WARN /var/lib/app (StateDirectory"}},
		{"a dynamic user", Unit{"StateDirectory": "app", "DynamicUser": "yes"}, nil, "", "/var/lib/private/app", []string{"FAIL /var/lib/private/app"}, []string{"WARN /var/lib/private/app"}},
		{"an exclusion", Unit{"StateDirectory": "app"}, nil, "/var/lib/app", "/var/lib/app", nil, nil},
		{"an open file", Unit{}, []writes.File{file("/opt/app")}, "", "/opt/app", []string{"FAIL /opt/app (it writes there now)"}, []string{"WARN /opt/app", "INFO cannot tell"}},
		{"one of two", Unit{}, []writes.File{file("/opt/app"), file("/srv/app")}, "", "/opt/app /srv/app", []string{"FAIL /opt/app"}, []string{"INFO cannot tell"}},
		{"a system directory", Unit{}, []writes.File{file("/var/lib")}, "", "", []string{"FAIL move the data below /srv"}, []string{"WARN /var/lib/app.db", "INFO cannot tell"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			h, conf := scenario{haresources: onMirror + "app", mounted: active, units: map[string]Unit{"app.service": c.unit}}.host(t)
			h.Observe = func(writes.Query) []writes.Usage { return []writes.Usage{{Running: true, Local: c.open}} }
			conf.Ext = &config.Ext{ProofsExclude: strings.Fields(c.exclude)}
			if got := h.Layout("app"); strings.Join(got.Data, " ") != c.data || got.Gaps.Data != (c.data == "") {
				t.Errorf("the layout is %+v, want the data %q", got, c.data)
			}
			expect(t, slices.DeleteFunc(h.ForeseeData(conf), func(f config.Finding) bool { return f.Level == config.Info }), c.setup...)
			a := h.newAudit(conf)
			a.checkData(a.services()[0])
			expect(t, a.found, c.check...)
		})
	}
}

func TestErrorsOfAFileSystemAreReported(t *testing.T) {
	h, conf := scenario{haresources: onMirror, mounted: active}.host(t)
	h.Damage = func(dir string) string { return "ext4 has recorded 1 error in " + dir }
	expect(t, h.Check(conf), "WARN run fsck")

	dir := t.TempDir()
	h, conf = scenario{haresources: "serv-a Filesystem::/dev/drbd0::" + dir + " app"}.host(t)
	node := fakeNode(t, "serv-a", dir, "")
	run := node.Run
	node.Run = func(script string) (string, error) {
		return run(`timeout() { echo "find: '/srv/old': Structure needs cleaning" >&2; echo "find: '/srv/x': No such file or directory" >&2; }` + "\n" + script)
	}
	expect(t, h.CompareOwners(conf, [2]Node{node, fakeNode(t, "serv-b", "/other", "")}), "WARN '/srv/old': Structure needs cleaning")
}
