package tools

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/tools/convert"
)

const smallCRM = "node 1: serv-a\nnode 2: serv-b\nprimitive ip IPaddr2 params ip=10.0.0.3 cidr_netmask=24\n"

// TestConvert calls hb_convert as people do, with their mistakes.
func TestConvert(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"a.crm": smallCRM, "empty": "", "cib.xml": "<cib/>", "notes": "buy milk\n",
		"keep.conf": "include conf.d/*.conf\ninclude none.conf\n", "conf.d/v.conf": "vrrp_instance V {\n interface eth0\n virtual_ipaddress {\n 10.0.0.9\n }\n}\n",
		"odd.crm": "\xef\xbb\xbf" + strings.ReplaceAll(strings.Replace(smallCRM, " params", "\u00a0params", 1), "\n", "\r\n"),
	} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	out := filepath.Join(dir, "out")
	for _, c := range []struct {
		args, stdin string
		code        int
		says        string
	}{
		{"-", smallCRM, 0, "serv-a IPaddr2::10.0.0.3/24 "},
		{"DIR/a.crm", "", 0, "# ==> ha.cf\n"},
		{"-d DIR/out DIR/a.crm", "", 0, "DIR/out/haresources  ha.cf  haext.cf: written\nnext: hb_keygen -o DIR/out/authkeys; hb check -C DIR/out\n"},
		{"-d DIR/out DIR/a.crm", "", 2, "hb convert: DIR/out/haresources already exists, so nothing was written; choose an empty directory\n"},
		{"DIR/keep.conf --node=x --node=y", "", 1, "x IPaddr2::10.0.0.9/32/eth0 "},
		{"DIR/keep.conf", "", 1, "# NOT CONVERTED: line 2: include none.conf: no file matches DIR/none.conf\n"},
		{"DIR/odd.crm", "", 0, "hb convert: DIR/odd.crm:1:1: starts with a byte-order mark, which was ignored\n"},
		{"DIR/odd.crm", "", 0, "serv-a IPaddr2::10.0.0.3/24 "},
		{"", "", 2, "hb convert: no input file was given; use - for standard input, as in: crm configure show | hb convert -\n"},
		{"DIR/none", "", 2, "hb convert: open DIR/none: no such file or directory\n"},
		{"DIR", "", 2, "hb convert: read DIR: is a directory\n"},
		{"DIR/empty", "", 2, "hb convert: DIR/empty: the file is empty\n"},
		{"DIR/notes", "", 2, "hb convert: DIR/notes: the format is not recognised; if it is a supported one, select it with -t crm|pcs|keepalived|corosync\n"},
		{"DIR/cib.xml", "", 2, "hb convert: DIR/cib.xml: XML is not supported; pass the output of \"crm configure show\" or \"pcs config\"\n"},
		{"-t heartbeat DIR/a.crm", "", 2, "hb convert: -t \"heartbeat\": the types are crm, pcs, keepalived, corosync\n"},
		{"--node=x DIR/a.crm", "", 2, "hb convert: the input already names the nodes serv-a and serv-b; leave out --node\n"},
		{"--node=a;b DIR/a.crm", "", 2, "hb convert: \"a;b\" is not a valid node name; use the name that uname -n prints on the node\n"},
		{"-x", "", 2, "Try 'hb convert --help'.\n"},
	} {
		var o bytes.Buffer
		m := convert.Machine{Name: "serv-a", Links: []convert.Interface{{Name: "eth0"}}}
		code := HbConvert(strings.Fields(strings.ReplaceAll(c.args, "DIR", dir)), m, strings.NewReader(c.stdin), &o, &o)
		if says := strings.ReplaceAll(c.says, "DIR", dir); code != c.code || !strings.Contains(o.String(), says) {
			t.Errorf("hb_convert %s: exit code %d, want %d and %q\n%s", c.args, code, c.code, says, o.String())
		}
	}
	if data, err := os.ReadFile(filepath.Join(out, "haresources")); err != nil || !strings.HasPrefix(string(data), "serv-a IPaddr2::10.0.0.3/24 ") {
		t.Errorf("%s %v", data, err)
	}
}

// TestConvertSecrets: passwords stand where they must, for root alone, and in no remark.
func TestConvertSecrets(t *testing.T) {
	const source = `node 1: a
node 2: b
primitive f1 stonith:fence_ipmilan params ip=10.9.0.1 username=admin password=hush1 pcmk_host_list=a
primitive f2 stonith:fence_ipmilan params ip=10.9.0.2 username=admin password="hush2 ä" pcmk_host_list=b
primitive f3 stonith:fence_ipmilan params ip=10.9.0.3 password=hush3 colour=hush3
primitive db ocf:heartbeat:mysql params test_passwd=hush4 binary=/usr/sbin/mysqld
unknown hush5
`
	dir := filepath.Join(t.TempDir(), "new")
	var o bytes.Buffer
	if code := HbConvert([]string{"-d", dir, "-"}, convert.Machine{}, strings.NewReader(source), &o, &o); code != 1 || strings.Contains(o.String(), "hush") {
		t.Errorf("exit code %d\n%s", code, o.String())
	}
	for _, c := range []struct {
		file string
		mode os.FileMode
		has  string
	}{{"haresources", 0o644, ""}, {"haext.cf", 0o644, ""}, {"ha.cf", 0o600, "hush1"}, {"conf/OCF/mysql/db", 0o600, "hush4"}} {
		path := filepath.Join(dir, c.file)
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		st, _ := os.Stat(path)
		if rest := strings.ReplaceAll(string(data), c.has, ""); st.Mode().Perm() != c.mode || len(rest) == len(data) && c.has != "" || strings.Contains(rest, "hush") {
			t.Errorf("%s, mode %o, want %o and only %q\n%s", c.file, st.Mode().Perm(), c.mode, c.has, data)
		}
	}
}

func TestConvertFindsSecretsInsideValues(t *testing.T) {
	const source = `node a
node b
primitive fs Filesystem params device="//nas/share" directory="/mnt" fstype=cifs options="username=u,password=hush"
primitive db pgsql params primary_conninfo_opt="password=hush"
primitive api ocf:local:api params api_key=hush
primitive web apache params configfile=/etc/apache2/apache2.conf statusurl="http://mon:hush@127.0.0.1/server-status" op monitor interval=10s
group g fs db api web
`
	dir := filepath.Join(t.TempDir(), "new")
	var o bytes.Buffer
	if code := HbConvert([]string{"-d", dir, "-"}, convert.Machine{}, strings.NewReader(source), &o, &o); code > 1 || strings.Contains(o.String(), "hush") {
		t.Errorf("exit code %d\n%s", code, &o)
	}
	for _, name := range []string{"haresources", "haext.cf", "conf/OCF/pgsql/db", "conf/OCF/api/api"} {
		if !strings.Contains(text(filepath.Join(dir, name)), "hush") {
			t.Errorf("%s has lost its secret", name)
		}
		wantMode(t, filepath.Join(dir, name), 0o600)
	}
}
