package tools

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/admin/remote"
	"example.org/classicha.git/heartbeatd/config"
)

// peerCheck runs hb_check --peer on serv-a and returns the lines about both nodes.
func peerCheck(t *testing.T, etc func(string, ...string) string, want int, args ...string) string {
	t.Helper()
	var out, errs bytes.Buffer
	code := HbCheck(args, CheckPlaces{Conf: etc("serv-a", "ha.d"), State: t.TempDir(), Run: t.TempDir()}, strings.NewReader(""), &out, &errs)
	if code != want || errs.Len() > 0 {
		t.Errorf("hb_check %q: exit code %d, want %d; %s\n%s", args, code, want, errs.String(), out.String())
	}
	text := strings.ReplaceAll(out.String(), etc("serv-a", "ha.d"), "/etc/ha.d")
	lines := strings.SplitAfter(regexp.MustCompile(`(OK|INFO|WARN|FAIL) +(\S+) +`).ReplaceAllString(text, "$1 $2 "), "\n")
	var both strings.Builder
	for i, l := range lines {
		if regexp.MustCompile(`^(OK|INFO|WARN|FAIL) ([a-z]+|serv-b:\S*) `).MatchString(l) && !regexp.MustCompile(`^\S+ (haresources|authkeys) `).MatchString(l) {
			both.WriteString(l)
			if i+1 < len(lines) && strings.Contains(lines[i+1], "-> ") {
				both.WriteString(strings.TrimLeft(lines[i+1], " "))
			}
		}
	}
	return both.String()
}

// services is a pair whose services are no others of the machine that runs the test.
func services(t *testing.T) func(string, ...string) string {
	t.Helper()
	etc := aPair(t)
	installHere(t)
	for _, h := range []string{"serv-a", "serv-b"} {
		write(t, etc(h, "ha.d", "haresources"), "serv-a 10.0.0.3 webserver\n")
		write(t, etc(h, "ha.d", "resource.d", "webserver"), "#!/bin/sh\necho running\n")
	}
	return etc
}

// TestCheckPeer: two nodes that are the same have nothing but good to say of each other.
func TestCheckPeer(t *testing.T) {
	etc := services(t)
	if got := peerCheck(t, etc, 1, "--peer", "all"); got != "OK files ha.cf, haresources, authkeys agree on serv-a and serv-b\nOK files 2 files of the services are the same on serv-b\n" {
		t.Errorf("two nodes that agree:\n%s", got)
	}
}

// TestCheckPeerFindings: each difference is told with what to do.
func TestCheckPeerFindings(t *testing.T) {
	etc := services(t)
	write(t, etc("serv-b", "ha.d", "haresources"), "serv-a 10.0.0.3 websrv\n")
	write(t, etc("serv-b", "ha.d", "authkeys"), "auth 1\n1 crc\n")
	write(t, etc("serv-a", "ha.d", "haext.cf"), "monitor all\n")
	write(t, etc("serv-b", "ha.d", "resource.d", "webserver"), "#!/bin/sh\necho stopped\n")
	write(t, filepath.Join(os.Getenv("MACHINES"), "bin", "date"), "#!/bin/sh\nif [ \"$(uname -n)\" = serv-b ]; then exec /bin/date -d '+90 seconds' \"$@\"; fi\nexec /bin/date \"$@\"\n")
	got := peerCheck(t, etc, 2, "--peer=serv-b", "--peer=off")
	got = regexp.MustCompile(`is 1m[0-9]+s ahead`).ReplaceAllString(got, "is 1m30s ahead")
	got = strings.Replace(got, " (the file on serv-b is newer)", "", 1)
	const want = `WARN clocks the clock of serv-b is 1m30s ahead of this node: merged logs will show events in the wrong order
-> synchronize both nodes with the same NTP servers
OK files ha.cf agrees on serv-a and serv-b
OK files 1 file of the services is the same on serv-b
FAIL files haresources differs: serv-b has "serv-a 10.0.0.3 websrv", but serv-a has "serv-a 10.0.0.3 webserver"
-> run hb apply on the node that has the correct files
FAIL files authkeys has different keys on serv-b: the nodes reject each other's messages
-> run hb apply on the node that has the correct files
WARN files serv-b has no haext.cf
-> run hb apply on the node that has the correct files
WARN files /etc/ha.d/resource.d/webserver has different contents
-> run hb apply on the node that has the correct files
FAIL nodes off: ssh cannot connect (ssh: connect to host off port 22: No route to host); check that the node is up and that sshd is running on it
WARN serv-b:authkeys:2 crc does not authenticate messages, it only detects damaged packets: any host on the network can join the cluster
-> use sha1 with a secret, unless the links are private
FAIL serv-b:haresources:1:17 there is no resource script "websrv": starting the group would fail
-> install it in /etc/ha.d/resource.d or /etc/init.d, make it executable, or correct the name
`
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// TestCheckJSON: the members that programs read.
func TestCheckJSON(t *testing.T) {
	etc := services(t)
	var out, errs bytes.Buffer
	write(t, etc("serv-a", "ha.d", "haresources"), "serv-a 10.0.0.3 websrv\n")
	code := HbCheck([]string{"-j"}, CheckPlaces{Conf: etc("serv-a", "ha.d")}, strings.NewReader(""), &out, &errs)
	var got struct {
		Node     string
		Starts   bool
		Findings []struct{ Level, Place, Text, Remedy string }
	}
	if err := json.Unmarshal(out.Bytes(), &got); err != nil || code != 2 || got.Node != "serv-a" || !got.Starts {
		t.Fatalf("%d %v %s %s", code, err, out.String(), errs.String())
	}
	for _, f := range got.Findings {
		if f.Level == "FAIL" && f.Place == etc("serv-a", "ha.d", "haresources")+":1:17" && f.Remedy == "install it in "+etc("serv-a", "ha.d", "resource.d")+" or /etc/init.d, make it executable, or correct the name" {
			return
		}
	}
	t.Errorf("the misspelt script is missing: %+v", got)
}

// TestCheckPeerWithoutOurs: a node that has no heartbeatd is looked at from here.
func TestCheckPeerWithoutOurs(t *testing.T) {
	etc := services(t)
	if err := os.Remove(filepath.Join(os.Getenv("MACHINES"), "bin", "heartbeatd")); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(etc("serv-b", "ha.d", "resource.d", "webserver")); err != nil {
		t.Fatal(err)
	}
	got := peerCheck(t, etc, 2, "--peer=serv-b")
	got = strings.Replace(got, "FAIL versions heartbeat is not installed on serv-b\n-> install the same version on serv-b\n", "", 1) // the machine of the test may have Heartbeat
	if want := `OK files ha.cf, haresources, authkeys agree on serv-a and serv-b
OK files 1 file of the services is the same on serv-b
WARN files /etc/ha.d/resource.d/webserver is missing on serv-b
-> run ha_propagate serv-b if this node has the correct files; otherwise copy them from serv-b
FAIL scripts serv-b has no script or service named webserver, so a failover to it would fail
-> install the service on that node, or copy /etc/ha.d/resource.d/webserver
`; got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestUnitAtBootIsReportedOnce(t *testing.T) {
	scripts := []remote.Script{{Name: "nginx", Path: "systemctl", Boot: "systemctl disable nginx"}}
	here := &remote.Facts{Name: "serv-a", Scripts: scripts}
	there := &remote.Facts{Name: "serv-b", Scripts: scripts, Check: "a warning on stderr\n" +
		`{"findings":[{"level":"WARN","place":"/etc/ha.d/haresources:1:8","text":"nginx.service is also started at boot","remedy":"systemctl disable nginx.service"}]}`}
	found := config.Findings{{Level: config.Warn, Remedy: "systemctl disable nginx.service"}, {Level: config.Warn, Remedy: "systemctl disable other.service"}}
	found = append(append(found, scriptFindings(here, there, "serv-b")...), ownFindings(there, "serv-b", nil)...)
	if got := withoutRepeatedBoot(found, "serv-a"); len(got) != 3 || !strings.Contains(got[0].Remedy, "other") || got[1].Level != config.Fail || got[2].Level != config.Fail {
		t.Errorf("want the other warning and two failures, got %+v", got)
	}
}

func TestDifferentSecretsAreCalledSo(t *testing.T) {
	node := func(name, secret string) *remote.Facts {
		return &remote.Facts{Name: name, Files: remote.Set{{Name: "drbd.conf", Data: []byte("net {\nshared-secret \"" + secret + "\";\n}\n")}}}
	}
	a, b := node("serv-a", "one"), node("serv-b", "two")
	if got := fileFindings(a, b, "serv-b", "serv-b"); len(got) != 1 || !strings.Contains(got[0].Text, "have different secrets") {
		t.Errorf("hb check: %+v", got)
	}
}
