package host

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/storage"
	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/node/resource"
	"example.org/classicha.git/tests/kit/spellings"
)

func TestSuperblockOfMkfs(t *testing.T) {
	const uuid = "01234567-89ab-4def-8123-456789abcdef"
	text := sh(t, t.TempDir(), "mkfs.ext4 -q -U "+uuid+" -M /srv image 4M >/dev/null; tune2fs -C 3 image >/dev/null; od -An -v -tx1 -j1024 -N344 image | tr -d ' \n'")
	if d := parseFacts("fact superblock "+text, Inquiry{}).Disk; d.UUID != uuid || d.LastMounted != "/srv" || d.Mounts != 3 || d.FileSystem != 4<<20 {
		t.Errorf("%+v", d)
	}
}

// shown is what systemd 252 prints for a unit with required and optional needs.
const shown = `ExecStartPre={ path=/opt/optional ; argv[]=/opt/optional ; ignore_errors=yes ; start_time=[n/a] ; stop_time=[n/a] ; pid=0 ; code=(null) ; status=0/0 }
ExecStart={ path=/usr/bin/python3 ; argv[]=/usr/bin/python3 /opt/notes.py --config=/etc/notes.conf --log /var/log/notes $ARGS ; ignore_errors=no ; start_time=[n/a] ; stop_time=[n/a] ; pid=0 ; code=(null) ; status=0/0 }
EnvironmentFiles=/etc/default/optional (ignore_errors=yes)
EnvironmentFiles=/etc/notes.env (ignore_errors=no)
WorkingDirectory=/opt/notes
RootDirectory=
User=notes
Group=777
DynamicUser=no
StateDirectory=notes`

func TestNeedsOfAUnit(t *testing.T) {
	const all = "[{u program /usr/bin/python3 0 0} {u argument /opt/notes.py 0 0} {u argument /etc/notes.conf 0 0} {u file /etc/notes.env 0 0}"
	for edit, want := range map[[2]string]string{
		{"", ""}: all + " {u directory /opt/notes 0 0} {u user notes 0 0}]",
		{"Directory=/opt/notes", "Directory=!/opt/notes"}:    all + " {u user notes 0 0}]",
		{"Directory=/opt/notes", "Directory=/var/lib/notes"}: all + " {u user notes 0 0}]",
		{"DynamicUser=no", "DynamicUser=yes"}:                all + " {u directory /opt/notes 0 0}]",
		{"[]=/opt/optional", "[]=curl -o /opt/notes.py"}:     strings.Replace(all, " {u argument /opt/notes.py 0 0}", "", 1) + " {u directory /opt/notes 0 0} {u user notes 0 0}]",
		{"RootDirectory=", "RootDirectory=/jail"}:            "[]",
	} {
		if got := fmt.Sprint(services.ParseNeeds("u", strings.Split(strings.Replace(shown, edit[0], edit[1], 1), "\n"))); got != want {
			t.Errorf("with %q: got %s, want %s", edit[1], got, want)
		}
	}
}

func TestAScriptIsNeededUnlessTheUnitCreatesIt(t *testing.T) {
	for command, want := range map[string]bool{
		"/bin/chmod +x /opt/notes.py":                    true,
		"test -f /opt/notes.py":                          true,
		"cp -p /opt/notes.py /var/backups/":              true,
		"sh -c cp a /tmp/b && chmod +x /opt/notes.py":    true,
		"/usr/bin/install -m755 /srv/a /opt/notes.py":    false,
		"wget -qO /opt/notes.py http://192.0.2.1/":       false,
		"sh -c generate >/opt/notes.py; echo has worked": false,
	} {
		list := services.ParseNeeds("u", strings.Split(strings.Replace(shown, "[]=/opt/optional", "[]="+command, 1), "\n"))
		if got := slices.ContainsFunc(list, func(n services.Need) bool { return n.Name == "/opt/notes.py" }); got != want {
			t.Errorf("after %q: needed is %v", command, got)
		}
	}
}

func TestAScriptNeedsItsInterpreter(t *testing.T) {
	out := function(t, t.TempDir(), "facts", "", `printf '#!/bin/sh\n' >0; printf '#!/no/such\n' >1; printf '#! /usr/bin/env no-such\n' >2; chmod +x 0 1 2; : >3
for i in 0 1 2 3 4; do lacks $i program "$PWD/$i"; done; lacks 5 program sh; lacks 6 user root; lacks 7 directory 3`)
	if want := "fact lacks 1\nfact lacks 2\nfact lacks 3\nfact lacks 4\nfact lacks 7\n"; out != want {
		t.Errorf("got %q, want %q", out, want)
	}
}

func FuzzParseFacts(f *testing.F) {
	f.Add("fact address eth0 192.0.2.11/24\nfact kind 0 unit\nfact running 7 x\nfact unit -1\nfact superblock 00\nfact id user a 1\nfact lacks 0\nsh: 1: not found\n")
	f.Add("fact xfs-superblock 58465342" + strings.Repeat("ff", 244) + "\n")
	f.Add(strings.ReplaceAll("\n"+shown, "\n", "\nfact property 1 "))
	f.Fuzz(func(t *testing.T, out string) {
		facts := parseFacts(out, Inquiry{Targets: make([]storage.Target, 2)})
		if len(facts.Services) != 2 || facts.Systemd && !strings.Contains(out, "fact systemd") {
			t.Errorf("%q: %+v", out, facts)
		}
	})
}

func TestFullFileSystemsAreObserved(t *testing.T) {
	dir := t.TempDir()
	for statfs, cause := range map[string]string{"9000 9000 4096 900 900": "", "9000 3 4096 900 900": "space", "9000 9000 4096 900 0": "inodes", "9000 9000 4096 0 0": ""} {
		out := function(t, dir, "facts", `stat() { if [ "$1" = -f ]; then echo `+statfs+`; else command stat "$@"; fi; }`, command("writable", dir+"/not/yet", dir))
		var want []storage.Unwritable
		if cause != "" {
			want = []storage.Unwritable{{Dir: dir, Cause: cause}}
		}
		if got := parseFacts(out, Inquiry{}).Unwritable; !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", statfs, got, want)
		}
	}
}

func TestAServiceIsWhatTheDaemonWouldStart(t *testing.T) {
	dir := t.TempDir()
	sh(t, dir, `mkdir units init.d resource.d; cd units; touch worker@.service mailer.service app@.socket app@.service old.service own.service
echo Alias=bind9.service >named.service; cd ..; touch init.d/old resource.d/own; chmod +x init.d/* resource.d/*`)
	env := config.Env{Script: func(name string) (string, bool) { return name, name != "Mailer" }, Scripts: func() []string { return []string{"mailer"} }}
	rows := map[string]string{"bind9": "named.service", "old": "/init.d/old old.service", "own::x": "/resource.d/own x", "absent": "/resource.d/absent absent.service"}
	for _, s := range spellings.Services() { // The columns of the verbs rely on the twin's Locate giving the same units.
		rows[s.Word] = s.Unit
	}
	for word, want := range rows {
		target := locate(config.ParseResource(word, env), resource.Options{HaDir: dir, InitDir: dir + "/init.d", UnitDirs: []string{dir + "/units"}, SystemdDir: dir + "/none"})
		if got := strings.TrimPrefix(strings.TrimSpace(strings.Join(append(target.Script, target.Unit), " ")), dir); got != want {
			t.Errorf("%s is %q, want %q", word, got, want)
		}
	}
}

func TestGuards(t *testing.T) {
	dir := t.TempDir()
	sh(t, dir, "mkdir etc run stale plain")
	after := func(call string, guards ...storage.Guard) string {
		const stubs = `persistent=etc runtime=run; : >"stale/$note"; systemctl() { case $* in *"p Id"*) echo "$6" ;; *Reload*) echo no ;; esac; }`
		return function(t, dir, "units", stubs, command(call, guardCalls(guards)...)+"find etc run -type f | sort")
	}
	stale, plain := storage.Guard{Unit: "a", Mounts: []string{dir + "/stale"}}, storage.Guard{Unit: "b", Mounts: []string{dir + "/plain"}}
	paused := storage.Guard{Unit: "a", Mounts: stale.Mounts, UntilReboot: true}
	for i, c := range []struct{ got, want string }{
		{after("preview", stale), "changed\n"},
		{after("each", paused), "changed\nrun/a.d/paused-hb_init.conf\n"},
		{after("each", stale, plain), "changed\nchanged\nchanged\netc/a.d/hb_init.conf\netc/b.d/hb_init.conf\n"},
		{after("preview", stale, plain), "etc/a.d/hb_init.conf\netc/b.d/hb_init.conf\n"},
		{after("each", storage.Guard{Unit: "a"}, storage.Guard{Unit: "b"}), "changed\netc/a.d/hb_init.conf\n"}, // A guard stays over a stale copy.
	} {
		if c.got != c.want {
			t.Errorf("step %d: got %q, want %q", i, c.got, c.want)
		}
	}
}

func TestTheKeysOfTheLoginAreObserved(t *testing.T) {
	dir := t.TempDir()
	sh(t, dir, "mkdir -p home/.ssh; ln -s home link; echo key >home/.ssh/authorized_keys")
	out := function(t, dir, "facts", `SUDO_USER=admin; getent() { echo "$2:x:1:1::$PWD/link:"; }`, "login_keys")
	if got := parseFacts(out, Inquiry{}).LoginKeys; got != dir+"/home/.ssh/authorized_keys" {
		t.Errorf("got %q", got)
	}
}
