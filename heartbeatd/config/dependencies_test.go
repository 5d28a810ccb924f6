package config_test

import (
	"fmt"
	"strings"
	"testing"

	"example.org/classicha.git/tests/kit/spellings"
)

func TestDependencies(t *testing.T) {
	for groups, want := range map[string]string{
		"10.0.0.1 Svc::web|10.0.0.2 Svc@web":                          "1>0",
		"10.0.0.1 Svc::a MailTo::x|10.0.0.2 Svc::b MailTo::x":         "",
		"10.0.0.1 cron|10.0.0.2 cron":                                 "",
		"drbddisk::pg|LVM::vg|Filesystem::/dev/mapper/vg-data::/a":    "1>0 2>1",
		"drbddisk::r0 Filesystem::/dev/drbd7::/a|LVM::san":            "",
		"drbddisk::r0|drbddisk::r1|Filesystem::/dev/drbd_data::/a":    "2>0",
		"drbddisk::r1|Filesystem::/dev/drbd1::/a":                     "1>0",
		"drbddisk::r1|drbddisk":                                       "0>1",
		"OCF::nfsserver::n::nfs_shared_infodir=/a/nfs|a.mount":        "0>1",
		"a.mount|a-b.mount|Compose::/a/b/c|Compose::/ab":              "1>0 2>1",
		"a.mount|Filesystem::/a/etc::/etc/app::none::bind":            "1>0",
		"var-lib-mysql.mount|mariadb":                                 "1>0",
		"var-lib-mysql.mount mariadb|a.mount mariadb@two":             "",
		"10.0.0.1|IPsrcaddr::10.0.0.1|Client::10.0.0.1":               "1>0",
		"10.0.0.1 Db::password=hunter2|10.0.0.2 Db::password=hunter2": "1>0",
	} {
		var got []string
		c := spellings.Spelling{}.Load("node1 "+strings.ReplaceAll(groups, "|", "\nnode1 ")+"\nnode2 cron", "runs_everywhere cron")
		for _, d := range c.Dependencies() {
			if got = append(got, fmt.Sprintf("%d>%d", d.Group, d.Other)); strings.Contains(d.Reason, "hunter2") {
				t.Errorf("the reason has a secret: %s", d.Reason)
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %v, want %s", groups, c.Dependencies(), want)
		}
	}
}

func TestDependenciesGrowLinearly(t *testing.T) {
	var text strings.Builder
	for i := range 1000 {
		fmt.Fprintf(&text, "node1 Svc::%d web\n", i)
	}
	list := spellings.Spelling{}.Load(text.String(), "").Dependencies()
	if len(list) != 999 || list[0].Reason != "both have web" {
		t.Errorf("got %d dependencies, want one for each group but the first", len(list))
	}
}
