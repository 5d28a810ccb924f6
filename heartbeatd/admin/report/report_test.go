package report

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/heartbeatd/admin/host"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// unpacked returns the names and the contents of all files of the report.
func unpacked(t *testing.T, nodes ...Node) string {
	var packed, all bytes.Buffer
	must(t, Write(&packed, "report", time.Now(), nodes))
	z, err := gzip.NewReader(&packed)
	must(t, err)
	for archive := tar.NewReader(z); ; {
		h, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return all.String()
		}
		must(t, err)
		all.WriteString("\n== " + h.Name + "\n")
		_, err = all.ReadFrom(archive)
		must(t, err)
	}
}

// stubCommands lets the scripts read files, but only echoes the commands that would examine this machine.
func stubCommands(t *testing.T) {
	dir := t.TempDir()
	must(t, os.WriteFile(dir+"/timeout", []byte("#!/bin/sh\nshift 3; case $1 in tail) \"$@\" ;; *) echo \"$*\" ;; esac\n"), 0o700))
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
}

// Every secret of this test contains "Zq".
func TestReportHasNoSecret(t *testing.T) {
	const log = `serv-b at 203.0.113.12 has a bad status
bare: Zq-key-1 Zq-key-2 Zq-old-key Zq-named Zq-positional Zq-retired Zq-device Zq-mirror Zq-old-mirror Zq-unquoted Zq-included
bare: Zq-mount Zq-webhook Zq-query Zq-login Zq-option Zq-cloud Zq-tsig+a== Zq-respawn Zq345678901234567890 Zq two Zq
unknown: password=Zq1 https://example.org/hook/Zq2 https://Zq3@example.org shared-secret "Zq4"; --shared-secret=Zq5
tls-keys:shared-secret
{"key":"web","home":"a"} {"home":"a","key":"db"} {"key":"Zq7"}
bad line: stonith_host * apc pdu admin Zq6
`
	root := filepath.Join(t.TempDir(), "$x")
	for name, text := range map[string]string{
		"etc/ha.d/authkeys": "auth 1\n1 sha1 Zq-key-1\n#2 sha1 Zq-key-2\n",
		"etc/ha.d/ha.cf": `logfile ROOT/log
deadtime 10 # root's password is Zq-prose
stonith_host * fence_ipmilan ip=203.0.113.12 password=Zq-named
stonith_host * fence_ipmilan password="Zq two Zq" lanplus=1
stonith_host * external/ipmi serv-b 203.0.113.12 admin Zq-positional
#stonith_host * external/ipmi serv-b 203.0.113.12 admin Zq-retired
stonith apcmaster ROOT/pdu
respawn root /bin/client -p Zq-respawn
`,
		"etc/ha.d/haresources": "serv-a Filesystem:://nas/x::/x::cifs::user=u,password=Zq-mount\n",
		"etc/ha.d/haext.cf": `alert /bin/curl https://example.org/services/Zq-webhook?x=Zq-query
alert /bin/push Zq345678901234567890
monitor web http://user:Zq-login@localhost/status
monitor db /bin/check -pZq-option
announce 192.0.2.10 dns key=ROOT/tsig
`,
		"etc/ha.d/hetzner.token":        "Zq-cloud\n",
		"etc/drbd.conf":                 "resource r0 { net { shared-secret # Zq\n \"Zq-mirror\"; } }\ninclude \"drbd.d/*\";\n",
		"etc/drbd.d/r2.cfg":             "resource r2 { net { shared-secret \"Zq-included\"; } }\n",
		"etc/drbd.d/r 1.res":            "resource r1 { net { shared-secret Zq-unquoted; } }\n",
		"state/changes/1/old/authkeys":  "1 sha1 Zq-old-key\n",
		"state/changes/1/new/drbd.conf": `shared-secret "Zq-old-mirror";`,
		"pdu":                           "203.0.113.5 apc Zq-device\n",
		"tsig":                          `key "k" { secret "Zq-tsig+a=="; };`,
		"log":                           log,
	} {
		name = filepath.Join(root, name)
		must(t, os.MkdirAll(filepath.Dir(name), 0o700))
		must(t, os.WriteFile(name, []byte(strings.ReplaceAll(text, "ROOT", root)), 0o600))
	}
	stubCommands(t)
	source, network := Source{State: root + "/state", Days: 1}, host.Open(root+"/etc/ha.d", false)
	text := unpacked(t, source.Collect(t.Context(), "serv-a", network.Local()),
		Node{Name: "serv-b", Parts: []host.Part{{Class: "text", Name: "../../log", Text: log}}, Err: host.ErrCut},
		source.Collect(t.Context(), "serv-c", network.Absent(errors.New("it is off"))))
	for line := range strings.Lines(text) {
		if strings.Contains(line, "Zq") || strings.Contains(line, "authkeys") || strings.Contains(line, "/changes/") {
			t.Errorf("the report has %q", line)
		}
	}
	for _, want := range []string{"deadtime 10 #\n", "lanplus=1", `{"key":"web","home":"a"} {"home":"a","key":"db"}`,
		"resource r1", "resource r2", "--since=-1d _TRANSPORT=kernel", "hb_timeline --since=1d", "$x/log\nserv-b at 203.0.113.12 has a bad status", "== report/serv-b/log",
		"== report/serv-a/journal.txt", "serv-a is included", "serv-b is incomplete", "serv-c is missing"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in %s", want, text)
		}
	}
}

func FuzzKeyIsHiddenBesideAnyText(f *testing.F) {
	f.Add("stonith_host * x 'a\xff\nshared-secret\n-p\n://")
	f.Fuzz(func(t *testing.T, text string) {
		const key = "Zq-0123456789"
		secrets := learn([]Node{{Parts: []host.Part{{Class: "private", Name: "authkeys", Text: "1 sha1 " + key}, {Class: "config", Name: "ha.cf", Text: text}}}})
		for _, class := range []string{"config", "text"} {
			if got := clean(secrets, class, text+key); strings.Contains(got, key) {
				t.Errorf("%s: got %q", class, got)
			}
		}
	})
}
