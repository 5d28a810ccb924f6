package config

import (
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/catalog"
)

func TestWhichDirectoriesNeedSynchronousWrites(t *testing.T) {
	const srv, www, db = "Filesystem::/dev/drbd0::/srv::ext4 ", "Filesystem::/srv/w::/var/www::none::bind ", "Filesystem::/srv/p::/var/lib/postgresql::none::bind "
	for line, want := range map[string]string{
		srv + "postgresql 192.0.2.10 job.timer":    "",
		srv + "smbd nmbd postfix slapd nfs-server": "",
		srv + "notes":                                    "yes /srv",
		srv + "Compose::/srv/app":                        "yes /srv",
		srv + www + db + "postgresql nginx":              "yes /var/www",
		"Filesystem::/dev/drbd0::/var::xfs nginx exim4":  "yes /var, no /var/spool/exim4",
		"Filesystem::/dev/drbd0::/srv::ext4::sync nginx": "",
		"Filesystem::/dev/sdc::/srv::ext4 nginx":         "",
	} {
		var specs []catalog.Spec
		for word := range strings.FieldsSeq(line) {
			specs = append(specs, catalog.DescribeWord(word))
		}
		var got []string
		for _, l := range WantedSyncDirs(specs) {
			got = append(got, l.Value())
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}

func TestSyncWritesLines(t *testing.T) {
	e, fs := ParseExt(ExtName, []byte("sync_writes YES /var/www/\nsync_writes\tno  '/srv/a #b' # why\n"))
	if want := []SyncDir{{"/var/www", true}, {"/srv/a #b", false}}; len(fs) > 0 || !slices.Equal(e.SyncWrites, want) {
		t.Errorf("got %v, %v", e.SyncWrites, fs)
	}
	for _, text := range []string{"", "yes", "/srv", "/srv yes", "yes srv", "yes /a /b", "yes /a\nsync_writes no /a/"} {
		if _, fs := ParseExt(ExtName, []byte("sync_writes "+text)); !fs.Refused() {
			t.Errorf("%q is accepted", text)
		}
	}
}
