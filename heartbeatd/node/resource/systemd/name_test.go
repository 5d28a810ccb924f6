package systemd

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestUnitName(t *testing.T) {
	for word, want := range map[string]string{
		"redis-server":                     "redis-server.service",
		"redis-server.service":             "redis-server.service",
		"openvpn::office":                  "openvpn@office.service",
		"openvpn@::office":                 "openvpn@office.service",
		"openvpn@office":                   "openvpn@office.service",
		"postgresql@15-main":               "postgresql@15-main.service",
		"postgresql@15-main.service":       "postgresql@15-main.service",
		"backup.timer":                     "backup.timer",
		"backup.timer::home":               "backup@home.timer",
		"libvirtd.socket":                  "libvirtd.socket",
		"openvpn::a b*":                    `openvpn@a\x20b\x2a.service`,
		"getty::dev/tty1":                  "getty@dev-tty1.service",
		"openvpn":                          "openvpn.service",
		"openvpn@":                         "",
		"@office":                          "",
		"postgresql@15-main::x":            "",
		"openvpn::a::b":                    "",
		"*":                                "",
		"apa[c]he2":                        "",
		".hidden":                          "",
		".service":                         "",
		"":                                 "",
		"x::" + strings.Repeat("long", 70): "",
	} {
		words := strings.Split(word, "::")
		if got := UnitName(words[0], words[1:]); got != want {
			t.Errorf("UnitName(%s) = %q, want %q", word, got, want)
		}
	}
}

func FuzzUnitName(f *testing.F) {
	f.Add("openvpn", "office")
	f.Add("a@", "*?[x]")
	f.Fuzz(func(t *testing.T, script, arg string) {
		for _, args := range [][]string{nil, {arg}} {
			name := UnitName(script, args)
			if strings.ContainsAny(name, "*?[]/ \n\x00") || strings.HasPrefix(name, "@") || len(name) > maxName {
				t.Errorf("UnitName(%q, %q) = %q", script, args, name)
			}
			if tmpl := Template(name); tmpl != "" && !strings.Contains(tmpl, "@.") {
				t.Errorf("Template(%q) = %q", name, tmpl)
			}
		}
	})
}

func put(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
}

// The first directory wins, an instance with a file of its own goes before its template, and a
// mask counts more than the file that it hides. An alias is known also while the unit is disabled.
func TestFind(t *testing.T) {
	dir := t.TempDir()
	dirs := []string{dir + "/etc", dir + "/generator", dir + "/lib"}
	put(t, dir+"/lib/web.service", "[Unit]")
	put(t, dir+"/lib/db@.service", "[Unit]")
	put(t, dir+"/lib/db@own.service", "[Unit]")
	put(t, dir+"/lib/hidden.service", "[Unit]")
	put(t, dir+"/generator/container.service", "[Unit]")
	put(t, dir+"/etc/x", "")
	put(t, dir+"/opt/v2.service", "[Unit]")
	put(t, dir+"/lib/named.service", "[Unit]\nDescription=Alias=web2.service\n[Install]\nWantedBy=multi-user.target\nAlias=bind9.service dns.service\n")
	put(t, dir+"/lib/valkey@.service", "[Install]\nAlias = redis@.service\n")
	put(t, dir+"/etc/changed.service", "[Install]\n")
	put(t, dir+"/lib/changed.service", "[Install]\nAlias=before.service\n")
	for link, to := range map[string]string{"hidden.service": "/dev/null", "www.service": dir + "/lib/web.service", "gone.service": "/nowhere/gone.service",
		"sql@.service": "../lib/db@.service", "app.service": "../opt/v2.service"} {
		if err := os.Symlink(to, dir+"/etc/"+link); err != nil {
			t.Fatal(err)
		}
	}
	for unit, want := range map[string]File{
		"web.service": {Path: dir + "/lib/web.service"}, "www.service": {Unit: "web.service", Path: dir + "/etc/www.service"},
		"sql@a.service": {Unit: "db@a.service", Path: dir + "/etc/sql@.service"}, "app.service": {Path: dir + "/etc/app.service"},
		"db@15-main.service": {Path: dir + "/lib/db@.service"}, "db@own.service": {Path: dir + "/lib/db@own.service"},
		"container.service": {Path: dir + "/generator/container.service"},
		"hidden.service":    {Path: dir + "/etc/hidden.service", Masked: true},
		"bind9.service":     {Unit: "named.service", Path: dir + "/lib/named.service"},
		"redis@a-b.service": {Unit: "valkey@a-b.service", Path: dir + "/lib/valkey@.service"},
		"gone.service":      {}, "nothing.service": {}, "db.service": {}, "redis.service": {}, "web2.service": {}, "before.service": {}, "dns.socket": {},
	} {
		if want.Path != "" && want.Unit == "" {
			want.Unit = unit
		}
		if got, ok := Find(dirs, unit); got != want || ok != (want.Path != "") {
			t.Errorf("Find(%s) = %+v %v, want %+v", unit, got, ok, want)
		}
	}
}

// Init scripts read the functions that hand over in many ways.
func TestHandsOver(t *testing.T) {
	dir := t.TempDir()
	initd := dir + "/etc/init.d"
	lsb := dir + "/lib/lsb/init-functions"
	put(t, lsb, "for hook in $(run-parts --lsbsysinit --list /lib/lsb/init-functions.d); do . $hook; done\n")
	put(t, lsb+".d/40-systemd", "_use_systemctl=0\nsystemctl_redirect () { :; }\n")
	put(t, dir+"/share/pg-functions", "init_functions="+lsb+"\n#redhat# init_functions=/other\n. $init_functions\n")
	put(t, initd+"/debian", "#!/bin/sh\n### BEGIN INIT INFO\n. "+lsb+"\n")
	put(t, initd+"/careful", "#!/bin/sh\n[ ! -r "+lsb+" ] || . "+lsb+"\n")
	put(t, initd+"/postgresql", "#!/bin/sh\n  . "+dir+"/share/pg-functions\n")
	put(t, initd+"/modern", "#!/usr/bin/env /lib/init/init-d-script\nDAEMON=/bin/true\n")
	put(t, initd+"/redhat", "#!/bin/bash\nsource "+dir+"/functions; x=1\n")
	put(t, dir+"/functions", "systemctl_redirect () { :; }\n")
	put(t, initd+"/own", "#!/bin/sh\n# . "+dir+"/nothing\n. /etc/default/own\nsystemctl $1 other\n")
	put(t, dir+"/ha.d/resource.d/debian", "#!/bin/sh\n. "+lsb+"\n")
	for link, to := range map[string]string{dir + "/ha.d/resource.d/linked": initd + "/debian", dir + "/ha.d/resource.d/gone": initd + "/gone"} {
		if err := os.Symlink(to, link); err != nil {
			t.Fatal(err)
		}
	}
	for path, want := range map[string]string{
		initd + "/debian": "debian.service", initd + "/careful": "careful.service", initd + "/postgresql": "postgresql.service",
		initd + "/modern": "modern.service", initd + "/redhat": "redhat.service", initd + "/own": "", initd + "/none": "",
		dir + "/ha.d/resource.d/debian": "", dir + "/ha.d/resource.d/linked": "linked.service", dir + "/ha.d/resource.d/gone": "",
	} {
		if got := HandsOver(path, initd, nil); got != want {
			t.Errorf("HandsOver(%s) = %q, want %q", strings.TrimPrefix(path, dir), got, want)
		}
	}
	if got := HandsOver(initd+"/debian", initd, []string{"SYSTEMCTL_SKIP_REDIRECT=1"}); got != "" {
		t.Errorf("told to skip systemctl, it hands over to %s", got)
	}
	if !IsLSB(initd+"/debian") || IsLSB(initd+"/own") || IsLSB(initd+"/none") {
		t.Error("IsLSB does not go by the header")
	}
}

// Systemd itself says where it looks, and in which order.
func TestDirsAreSystemds(t *testing.T) {
	out, err := exec.Command("systemd-analyze", "--system", "unit-paths").Output()
	if err != nil {
		t.Skip("systemd-analyze: ", err)
	}
	at := -1
	for dir := range strings.FieldsSeq(string(out)) {
		i := slices.Index(Dirs, dir)
		if i < 0 || i < at && !strings.HasSuffix(dir, "/lib/systemd/system") { // these two are often one
			t.Errorf("systemd looks into %s, which is at %d in our list, after %d", dir, i, at)
		}
		at = i
	}
}
