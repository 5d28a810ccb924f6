package config_test

import (
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
)

func TestSamePaths(t *testing.T) {
	text := "same /etc/nginx/ '/etc/my site/#1' /etc/exports.d/*.exports # comment\nSAME /etc//a\"b c\"\nper_node /etc/nginx/local.conf\n"
	e, found := config.ParseExt("haext.cf", []byte(text))
	var got []string
	for _, w := range slices.Concat(e.Same, e.PerNode) {
		got = append(got, w.Text)
	}
	want := []string{"/etc/nginx", "/etc/my site/#1", "/etc/exports.d/*.exports", "/etc/ab c", "/etc/nginx/local.conf"}
	if !slices.Equal(got, want) || len(e.PerNode) != 1 || len(found) > 0 {
		t.Errorf("got %q and the findings %q, want %q", got, sentences(found), want)
	}
	sameExt(t, []byte(text))
}

func TestGroupNames(t *testing.T) {
	const three = "serv-a serv-b serv-c"
	named, found := placed(three, "prefer web serv-c\ngroup web 130.66.201.3\ngroup mysql mysql\ngroup ldap serv-c/slapd\nsame /etc/nginx\n")
	var labels []string
	for _, g := range named.Resources.Groups {
		labels = append(labels, g.Label())
	}
	if want := []string{"web", "mysql", "slapd", "ldap"}; !slices.Equal(labels, want) || len(found) > 0 {
		t.Errorf("the groups are called %q with the findings %q, want %q", labels, sentences(found), want)
	}
	if len(named.Prefer) != 1 || named.Prefer[0].Group != 0 {
		t.Errorf("prefer did not accept the name: %+v", named.Prefer)
	}
	unnamed, _ := placed(three, "prefer 130.66.201.3 serv-c\n")
	if a, b := named.Ext.Shared(), unnamed.Ext.Shared(); !slices.Equal(a, b) {
		t.Errorf("a node with names reports the settings %q, and a node without names %q", a, b)
	}
}

func TestSameAndGroupMistakes(t *testing.T) {
	for _, c := range []struct{ ext, want string }{
		{"same", ":1:5: same: the path is missing"},
		{"same etc/nginx", `:1:6: same: "etc/nginx" is not an absolute path`},
		{"same /etc/my site", `:1:14: same: "site" is not an absolute path; start the path with /, and put a path that contains spaces in quotes`},
		{"same '/etc/x", ":1:6: same: the quote ' is not closed"},
		{"same /etc/a,/etc/b", ":1:6: same: the , in this path has no special meaning"},
		{"same /etc/nginx/../x", `:1:6: same: "/etc/nginx/../x" contains ".."; write /etc/x`},
		{"same /etc/", ":1:6: same: /etc contains files that must differ between the nodes"},
		{"same /proc/sys", ":1:6: same: /proc/sys is runtime state"},
		{"per_node x", `:1:10: per_node: "x" is not an absolute path`},
		{"group web", ":1:7: group: a name and a key are required"},
		{"group web 130.66.201.3 apache2", `:1:24: group: unexpected "apache2" after the key`},
		{"group 130.66.201.3 web", `:1:7: group: "130.66.201.3" is not a valid group name; put the name first: group web 130.66.201.3`},
		{"group a/b 130.66.201.3", `:1:7: group: "a/b" is not a valid group name; use up to 63`},
		{"group All mysql", `:1:7: group: "All" is a keyword`},
		{"group web apache2", `:1:11: group: no line of haresources has "apache2" as its first resource; write group web 130.66.201.3`},
		{"group ldap slapd", `:1:12: group: 2 lines of haresources have "slapd" as their first resource; add the preferred node: write serv-b/slapd or serv-c/slapd`},
		{"group web 130.66.201.3\nmonitor web", `:2:9: monitor: "web" is not a resource in haresources; that is the name of a group`},
		{"group a mysql\ngroup A 130.66.201.3", ":2:7: group: the name A is already used in line 1"},
		{"group a mysql\ngroup b serv-b/mysql", ":2:9: group: line 1 already names this group a"},
		{"group serv-a mysql", ":1:7: group: serv-a is the name of a node"},
		{"group mysql 130.66.201.3", ":1:7: group: mysql is the key of another group"},
	} {
		_, found := placed("serv-a serv-b serv-c", c.ext+"\n")
		if len(found) != 1 || !found[0].Refuse || !strings.HasPrefix(found[0].Sentence(), "haext.cf"+c.want) {
			t.Errorf("%q: got %q, want %q", c.ext, sentences(found), c.want)
		}
	}
}

func TestFilesBelongToTheGroupOfTheirResource(t *testing.T) {
	const text = "same for=slapd /etc/ldap '/etc/a b' /etc/site/key\nsame for=mysql /etc/mysql\nsame FOR=serv-a/apache2\nsame /etc/site\nsame for=gone /etc/gone\n"
	c, found := monitors(t, text, monitorHares)
	if len(found) != 1 || found.Refused() || !strings.Contains(found[0].Text, `"gone" is not a resource`) || len(c.Ext.Same) != 6 {
		t.Errorf("got the paths %v and the findings %q", c.Ext.Same, sentences(found))
	}
	for group, want := range [][]string{{"/etc/ldap", "/etc/a b"}, {"/etc/mysql"}} {
		if got := c.ForeignFiles(group); !slices.Equal(got, want) {
			t.Errorf("group %d does not use %q, want %q", group, got, want)
		}
	}
	if !c.DeclaresFiles(0, 3) || c.DeclaresFiles(1, 1) {
		t.Error("a line without paths must count for its resource, and for no other")
	}
	sameExt(t, []byte(text))
}
