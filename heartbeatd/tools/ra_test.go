package tools

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"
)

// TestHbRa: where a name was found, what to write, and what is in use.
func TestHbRa(t *testing.T) {
	dir := t.TempDir()
	write(t, filepath.Join(dir, "resource.d", "Zebra"), "#!/bin/sh\n# Zebra: stripes.\n#\n# haresources: Zebra::COUNT\n#   node1 Zebra::3\n\nexit 1\n")
	write(t, filepath.Join(dir, "resource.d", "README"), "no script\n")
	write(t, filepath.Join(dir, "ha.cf"), pairHA)
	write(t, filepath.Join(dir, "nodeinfo"), "serv-a\n")
	write(t, filepath.Join(dir, "haresources"), "serv-a 10.0.0.3 IPaddr2::10.0.0.4 Zebra::2\nserv-b Zebra::3\n")
	before := ocfDir
	ocfDir = filepath.Join(dir, "ocf")
	defer func() { ocfDir = before }()
	write(t, filepath.Join(ocfDir, "mine", "Herd"), "#!/bin/sh\n[ \"$1\" = meta-data ] || exit 1\ncat <<E\n<resource-agent><shortdesc>A herd</shortdesc><parameters>"+
		"<parameter name=\"size\" required=\"1\"><shortdesc>How\n many</shortdesc><content type=\"integer\"/></parameter>"+
		"<parameter name=\"where\"><shortdesc>Place</shortdesc><content default=\"here\"/></parameter></parameters></resource-agent>\nE\n")
	write(t, filepath.Join(ocfDir, "mine", "Broken"), "#!/bin/sh\nexit 3\n")
	for _, c := range []struct {
		args string
		code int
		want string
	}{
		{"list resource.d", 0, "resource.d:Zebra\n"},
		{"list ocf", 0, "ocf:mine:Broken\nocf:mine:Herd\n"},
		{"info Zebra", 0, "resource.d:Zebra  DIR/resource.d/Zebra  Zebra::COUNT\n    Zebra: stripes.\n\n      node1 Zebra::3\n"},
		{"info ocf:mine:Herd", 0, "ocf:mine:Herd  DIR/ocf/mine/Herd  OCF::mine:Herd::ID::NAME=VALUE...\n    A herd\n    size                     How many (required)\n    where                    Place [here]\n"},
		{"info Broken", 0, "ocf:mine:Broken  DIR/ocf/mine/Broken  OCF::mine:Broken::ID::NAME=VALUE...\n    its meta-data cannot be read: exit status 3\n"},
		{"info Zebr", 1, "hb ra: \"Zebr\" was not found on this machine; \"hb ra list\" shows what is available\n"},
		{"managed", 0, "Zebra\n"},
		{"list windows", 2, "hb ra: unknown class \"windows\"; the classes are resource.d, lsb, systemd, ocf, stonith\n"},
		{"", 2, "hb ra: use hb ra list, hb ra info NAME or hb ra managed\n"},
	} {
		var out bytes.Buffer
		if code := HbRa(strings.Fields(c.args), dir, &out, &out); code != c.code || strings.ReplaceAll(out.String(), dir, "DIR") != c.want {
			t.Errorf("hb_ra %s: exit code %d, want %d\n%s\nwant\n%s", c.args, code, c.code, out.String(), c.want)
		}
	}
}
