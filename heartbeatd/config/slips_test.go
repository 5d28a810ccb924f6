package config_test

import (
	"encoding/binary"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"example.org/classicha.git/heartbeatd/config"
)

// TestSlipsOfHACf: what people write around a value is read right, or its place
// and what to write instead are named. The line is line 5.
func TestSlipsOfHACf(t *testing.T) {
	for _, c := range []struct{ line, want string }{
		{"deadtime 7,5", `WARN 5:10: deadtime: "7,5" was read as 7.5; write deadtime 7.5`},
		{"conn_logd_time 1,5", `WARN 5:16: conn_logd_time: "1,5" was read as 1.5`},
		{"initdead 1,000", `FAIL 5:10: initdead: "1,000" could mean 1.000 or 1000; write the value without a comma`},
		{"memreserve 6,500", `WARN 5:14: memreserve takes one value; the last one, 500, is used; write one number without a comma`},
		{"cluster my own", `WARN 5:12: cluster takes one value; the last one, own, is used; remove the other values`},
		{"deadtime 10;", `FAIL 5:10: deadtime: "10;" is not a valid time; write 10, without`},
		{`deadtime "10"`, `write 10, without`},
		{"deadtime = 10", `FAIL 5:10: deadtime: "=" is not a valid time; remove the = after deadtime`},
		{"deadtime=10", `FAIL 5:1: unknown directive "deadtime=10"; put only a space after deadtime`},
		{"deadtime 10 at least", `FAIL 5:13: deadtime: "at" is not a valid time; write a number of seconds (2, 1.5) or a number followed by ms (500ms); if this is part of a comment, start the comment with #`},
		{"node node3 <== spare", `FAIL 5:12: node: "<==" is not a valid host name`},
		{"node node3 (spare)", `if this is part of a comment, start the comment with #`},
		{"node node3 -- x", `FAIL 5:12: node: "--" is not a valid host name`},
		{"node = node3", `remove the = after node`},
		{"node node3 \\", `ha.cf has no line continuation`},
		{"node n\u043ede3", `WARN 5:7: letter о (U+043E) of a non-Latin alphabet is part of the word`},
		{"bcast ETH1", `FAIL 5:7: bcast: there is no interface "ETH1"; write eth1`},
		{"ucast eth1, 10.0.0.2", `write eth1: this directive does not use commas as separators`},
		{"logfile /var/log/ha-log;", `WARN 5:9: logfile: /var/log/ha-log; was read literally; write /var/log/ha-log, without`},
		{`"deadtime 10"`, `FAIL 5:1: unknown directive "\"deadtime"; write deadtime, without the surrounding characters`},
		{"12 deadtime 10", `FAIL 5:1: unknown directive "12"; begin the line with deadtime`},
		{"// deadtime 10", `FAIL 5:1: unknown directive "//"; if the line is a comment, begin it with #`},
		{`mcast eth0 225.0.0.1 694 "1" 0`, `WARN 5:26: mcast: the ttl "\"1\"" was read as 0; write 1, without the surrounding characters`},
		{"mcast eth0 225.0.0.1 694 1 off", `WARN 5:28: mcast: the loop "off" was read as 0; write only a number`},
		{"ping 10.0.0.2 54", `WARN 5:15: ping: 54 was read as 0.0.0.54, which is not a valid host address`},
		{"ping_group a 10.0.0.2 54", `WARN 5:23: ping_group: 54 was read as 0.0.0.54`},
		{"ping_group 10.0.0.2 10.0.0.3", `WARN 5:12: ping_group: 10.0.0.2 was read as the name of the group`},
		{"ping_group routers, 10.0.0.3", `WARN 5:12: ping_group: routers, was read literally; write routers: this directive does not use commas as separators`},
		{"apiauth ipfail,uid=root gid=root", `WARN 5:9: apiauth: ipfail,uid=root was read as the name of a client; write apiauth ipfail uid=root`},
		{"stonith_host node7 null node1", `WARN 5:1: stonith_host: there is no node named node7, so no node uses this device; write * or one of node1, node2`},
		{"stonith_host node2 null node1", ""},
		{"stonith_host node2 external/x hostname='node1' ip=10.0.0.9", "WARN 5:31: stonith_host: hostname='node1' was read literally; write hostname=node1, without"},
		{"stonith_host node2 external/x passwd=a; \"secret\" userid='x'", ""},
		{"serial /dev/ttyS0 /dev/ttyS0", "WARN 5:19: serial /dev/ttyS0 is already defined in line 5"},
		{"bcast eth0", "WARN 5:7: bcast eth0 is already defined in line 2; remove the duplicate"},
		{"; remark", `FAIL 5:1: unknown directive ";"; if the line is a comment, begin it with #`},
		{"node\u00a0node3", `WARN 5:5: no-break space (U+00A0) was read as a space`},
		{"node node3\u200b\u00a0# x\u00a0y", `WARN 5:11: zero-width space (U+200B) was ignored`},
		{"bcast\u00a0\u00a0eth9", `FAIL 5:8: bcast: there is no interface "eth9"`},
		{"deadtime 10 # \u201eten\u201c \u2013 \xe4", ""},
		{"deadtime 10, ", ""},
	} {
		_, found := config.ParseHA("/etc/ha.d//ha.cf", []byte(baseHA+c.line+"\n"), labEnv())
		got := slices.DeleteFunc(sentences(found), func(s string) bool { return strings.HasPrefix(s, "INFO") })
		all := strings.ReplaceAll(strings.Join(got, "\n"), "/etc/ha.d/ha.cf:", "")
		if c.want == "" && all != "" || !strings.Contains(all, c.want) {
			t.Errorf("%s:\ngot  %s\nwant %s", c.line, all, c.want)
		}
	}
	if ha, _ := parse(t, "serial /dev/ttyS0 /dev/ttyS0\n"); len(ha.Media) != 2 {
		t.Errorf("a serial line that is given twice cannot be opened twice: %v", ha.Media)
	}
	ha, _ := parse(t, "deadtime 7,5\nwarntime 2,25\n")
	if ha.Deadtime != 7500*time.Millisecond || ha.Warntime != 2250*time.Millisecond {
		t.Errorf("deadtime %s, warntime %s", ha.Deadtime, ha.Warntime)
	}
}

// TestSlipsOfHaresources: the same of haresources.
func TestSlipsOfHaresources(t *testing.T) {
	for _, c := range []struct{ text, words, want string }{
		{"serv-b IPaddr2::10.0.0.51 /24/eth0", "IPaddr2::10.0.0.51/24/eth0", "WARN 1:8: there is a space before /24/eth0; the resource was read as IPaddr2::10.0.0.51/24/eth0; remove the space"},
		{"serv-b IPaddr2:: 10.0.0.51/24", "IPaddr2::10.0.0.51/24", `a space after "::"`},
		{"serv-b 10.0.0.51/24/ eth0 cyrus", "10.0.0.51/24/eth0 cyrus", `a space after "/"`},
		{"serv-b IPaddr2::10.0.0.51/24/eth0 :1", "IPaddr2::10.0.0.51/24/eth0:1", "a space before :1"},
		{"serv-b Filesystem::/dev/sdb1::/srv::ext4\u00a0IPaddr2::10.0.0.50 cyrus", "Filesystem::/dev/sdb1::/srv::ext4 IPaddr2::10.0.0.50 cyrus", "WARN 1:41: no-break space (U+00A0) was read as a space"},
		{"serv-b LabRsc:: cyrus", "LabRsc:: cyrus", ""},
		{"serv-b IPaddr2:10.0.0.50/24/eth0", "", "FAIL 1:8: there is no resource script \"IPaddr2:10.0.0.50/24/eth0\": starting the group would fail; write IPaddr2::10.0.0.50/24/eth0"},
		{"serv-b Filesystem:/dev/sdb1:/srv:ext4", "", "write Filesystem::/dev/sdb1::/srv::ext4"},
		{"serv-b cyrus, IPaddr2;;10.0.0.1", "", "write IPaddr2::10.0.0.1"},
		{"serv-b {IPaddr2::10.0.0.51}", "", "; write IPaddr2::10.0.0.51"},
		{"serv-b serv-a cyrus", "", "FAIL 1:8: there is no resource script \"serv-a\": starting the group would fail; remove this node name: a line names only the preferred node, and failover to the peer is automatic"},
		{"12 serv-b cyrus", "", "\"12\" is neither a node in ha.cf nor a resource that could continue the previous line; begin the line with serv-b"},
		{"serv-b;cyrus", "", "; put only a space after serv-b"},
		{"serv-b cyrus (mail)", "", "FAIL 1:14: there is no resource script \"(mail)\": starting the group would fail; if this is a comment, start it with #"},
		{"serv-b IPaddr2::10.0.0.51/24/eth0,cyrus", "", "WARN 1:8: IPaddr2::10.0.0.51/24/eth0,cyrus: cyrus was read as part of the argument 10.0.0.51/24/eth0,cyrus; write IPaddr2::10.0.0.51/24/eth0 cyrus if"},
		{"serv-b Filesystem::/dev/sdb1,IPaddr2::10.0.0.51", "", "write Filesystem::/dev/sdb1 IPaddr2::10.0.0.51 if"},
		{"serv-b Filesystem::/dev/sdb1::/cyrus::ext4::noatime,nodev", "", ""},
		{"// mail", "", "a comment begins with #"},
	} {
		h, found := hares(t, c.text+"\n")
		all := strings.ReplaceAll(strings.Join(sentences(found), "\n"), "/etc/ha.d/haresources:", "")
		if c.want == "" && all != "" || !strings.Contains(all, c.want) {
			t.Errorf("%s:\ngot  %s\nwant %s", c.text, all, c.want)
		}
		if c.words != "" && strings.TrimPrefix(h.Groups[0].Line(), "serv-b ") != c.words {
			t.Errorf("%s: read as %s, want %s", c.text, h.Groups[0].Line(), c.words)
		}
	}
}

// TestNoNodesAtAll: the mistake is in the other file.
func TestNoNodesAtAll(t *testing.T) {
	_, found := config.ParseHaresources("haresources", []byte("node1 cyrus\n"), nil, labEnv())
	if got := sentences(found); len(got) != 1 || !strings.Contains(got[0], "add node lines to ha.cf first") {
		t.Errorf("%q", got)
	}
}

// TestKeysStayAsTheyAre: a key has the bytes that a real peer reads from the same
// file, with a warning where they are not what is seen.
func TestKeysStayAsTheyAre(t *testing.T) {
	for _, c := range []struct{ line, secret, want string }{
		{"1 sha1 pass\u00a0", "pass\u00a0", "WARN 2:12: no-break space (U+00A0) is part of the key; set a new key of ASCII"},
		{"1 sha1 p\u00e4ss", "p\u00e4ss", "WARN 2:9: character ä is part of the key"},
		{"1 sha1 p\xe4ss", "p\xe4ss", "WARN 2:9: byte 0xE4"},
		{"1 sha1 \u201cpass\u201d", "\u201cpass\u201d", "WARN 2:8: typographic quote"},
		{"1 sha1 a\u200bb", "a\u200bb", "WARN 2:9: zero-width space (U+200B) is part of the key"},
		{`1 sha1 "pass"`, `"pass"`, "WARN 2:8: the quotes are part of the key, as in Heartbeat 3.0.6"},
		{"1\u00a0sha1\u00a0pass", "pass", "WARN 2:2: no-break space (U+00A0) was read as a space"},
		{"1 sha1 pass\x00word", "pass", "WARN 2:12: NUL byte"},
		{"1 sha1 pass;", "pass;", ""},
		{"1 sha1 pass\nauth 1 2 md5 more", "pass", "WARN 3:8: the text after auth 1 is ignored; put each key on its own line"},
		{"1 sha1 pass\nauth 1 # the key", "pass", ""},
	} {
		keys, found := config.ParseAuthkeys("/etc/ha.d//authkeys", []byte("auth 1\n"+c.line+"\n"), 0o600)
		all := strings.ReplaceAll(strings.Join(sentences(found), "\n"), "/etc/ha.d/authkeys:", "")
		if keys == nil || string(keys.ByNum[1].Secret) != c.secret || !strings.Contains(all, c.want) || c.want == "" && all != "" {
			t.Errorf("%q: %v\ngot  %s\nwant %s", c.line, keys, all, c.want)
		}
	}
}

// TestEveryFileInUTF16: all files are read, each with one warning that says so.
func TestEveryFileInUTF16(t *testing.T) {
	wide := func(f config.File) config.File {
		for i, u := range utf16.Encode([]rune("\ufeff" + string(f.Data))) {
			if i == 0 {
				f.Data = nil
			}
			f.Data = binary.LittleEndian.AppendUint16(f.Data, u)
		}
		return f
	}
	files := realFiles(baseHA, "auth 1\n1 sha1 secret\n", "node1 cyrus\n")
	files.Ext = present("haext.cf", "logformat json\n", 0o644)
	files = config.Files{HA: wide(files.HA), Authkeys: wide(files.Authkeys), Haresources: wide(files.Haresources), Ext: wide(files.Ext)}
	c, found := config.Load(files, labEnv())
	if found.Refused() || len(c.HA.Nodes) != 2 || string(c.Keys.ByNum[1].Secret) != "secret" || len(c.Resources.Groups) != 1 || !c.Ext.LogJSON {
		t.Fatalf("%+v %q", c, sentences(found))
	}
	for _, f := range []config.File{files.HA, files.Authkeys, files.Haresources, files.Ext} {
		said := slices.DeleteFunc(sentences(found), func(s string) bool {
			return !strings.Contains(s, strings.Replace(f.Name, "//", "/", 1)+":1:1: is UTF-16")
		})
		if len(said) != 1 {
			t.Errorf("%s: %q", f.Name, sentences(found))
		}
	}
}

// TestNoText: a file that is no text is refused with one sentence, whatever it is.
func TestNoText(t *testing.T) {
	for data, want := range map[string]string{
		"\xff\xfe\x00\x00n\x00": "is not UTF-8 text",
		"\x00n\x00o\x00d\x00e":  "is not UTF-8 text",
		"\x00\x00\x00\x00\x00":  "begins with NUL bytes",
	} {
		_, found := config.ParseHA(haFile, []byte(data), labEnv())
		_, more := config.ParseAuthkeys("/etc/ha.d/authkeys", []byte(data), 0o600)
		_, again := config.ParseHaresources("/etc/ha.d/haresources", []byte(data), []string{"node1"}, labEnv())
		for _, fs := range []config.Findings{found, more, again} {
			if bad := only(fs, config.Fail); len(bad) != 1 || !strings.Contains(bad[0], want) || !fs.Refused() {
				t.Errorf("%q: %q, want %q", data, bad, want)
			}
		}
	}
}
