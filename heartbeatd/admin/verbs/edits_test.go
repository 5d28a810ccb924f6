package verbs

import (
	"path"
	"strings"
	"testing"
	"testing/synctest"

	"example.org/classicha.git/heartbeatd/admin/files"
	"example.org/classicha.git/heartbeatd/admin/setup"
)

var plainEnv = files.Env{Dir: "/etc/ha.d"}

func TestRemoveDeletesOnlyItsOwnGroupAfterAForgottenBackslash(t *testing.T) {
	const database = "a drbddisk::data Filesystem::/dev/drbd0::/var/lib/postgresql::ext4\n   192.0.2.10/24 postgresql\n"
	set := filesWithOneGroup()
	set["haresources"] = database + "a 192.0.2.20/24 mailer\n"
	conf, _ := parseGroupFiles(t, set)
	for group, want := range []string{"a 192.0.2.20/24 mailer\n", database} {
		next, err := withoutGroup(set, plainEnv, conf, group, nil)
		if err != nil || next["haresources"] != want {
			t.Errorf("without group %d: %q, %v; want %q", group, next["haresources"], err, want)
		}
	}
}

func TestAddDoesNotContinueALastLineThatEndsInABackslash(t *testing.T) {
	set := filesWithOneGroup()
	set["haresources"] = strings.TrimSpace(set["haresources"]) + ` \`
	next, _, err := withAddition(set, plainEnv, []setup.File{{Name: "haresources", Text: "b 192.0.2.20/24 mailer\n"}})
	if err != nil {
		t.Fatal(err)
	}
	if conf, _ := parseGroupFiles(t, next); len(conf.Resources.Groups) != 2 {
		t.Errorf("the result is %q", conf.Resources.Format())
	}
}

func TestStopNeverNamesAnotherGroup(t *testing.T) {
	set := filesWithOneGroup()
	set["haresources"], set["haext.cf"] = "a Delay one\na Delay two\nb Delay three\n", ""
	conf, _ := parseGroupFiles(t, set)
	for group, want := range []string{"stopped a/Delay\n", "", "stopped b/Delay\n"} {
		next, err := withStopped(set, plainEnv, conf, group, true)
		if next["haext.cf"] != want || (err != nil) != (want == "") {
			t.Errorf("group %d: %q, %v; want %q", group, next["haext.cf"], err, want)
		}
	}
}

func TestRekeyEditsTheFileThatDRBDIncludes(t *testing.T) {
	for _, file := range []string{"/etc/drbd.d/mirrors.res", "/opt/site/mirrors.res"} {
		synctest.Test(t, func(t *testing.T) {
			const unused = "/etc/drbd.d/mirrors-old.conf"
			w := pair(t)
			old := w.Nodes["a"].Files["/etc/drbd.conf"]
			for _, n := range w.Nodes {
				n.Files["/etc/drbd.conf"], n.Files[file], n.Files[unused] = `include "`+path.Dir(file)+`/*.res";`+"\n", old, old
			}
			hb(t, w, "a", "rekey -y")
			for _, n := range w.Nodes {
				if text := n.Files[file]; strings.Count(text, "shared-secret") != 2 || strings.Contains(text, `"first"`) || n.Files[unused] != old {
					t.Errorf("%s has\n%s\nand in the unused file\n%s", n.Name, text, n.Files[unused])
				}
			}
		})
	}
}
