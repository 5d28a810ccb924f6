package tools

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"example.org/classicha.git/tests/kit/testkit"
)

const (
	pairHA       = "keepalive 1\ndeadtime 5\nucast lo 127.0.0.1\nlogfacility local0\nauto_failback off\nnode serv-a serv-b\n"
	reloadHint   = "To apply the cluster's files, run \"systemctl reload heartbeat\" (or \"heartbeat -r\") on each node.\n"
	servicesHint = "No service was reloaded: a service reads its new files at its next start or reload.\n"
	pairKeys     = "auth 1\n1 sha1 a-secret-of-both\n"
)

// aPair is two machines with the same files.
func aPair(t *testing.T) func(host string, name ...string) string {
	t.Helper()
	etc := machines(t)
	for _, h := range []string{"serv-a", "serv-b"} {
		write(t, etc(h, "ha.d", "ha.cf"), pairHA)
		write(t, etc(h, "ha.d", "authkeys"), pairKeys)
		write(t, etc(h, "ha.d", "haresources"), "serv-a 10.0.0.3 apache2\n")
		write(t, etc(h, "ha.d", "resource.d", "apache2"), "#!/bin/sh\necho running\n")
		write(t, etc(h, "ha.d", "resource.d", "IPaddr"), "#!/bin/sh\necho running\n")
	}
	return etc
}

// propagate runs ha_propagate; dates of old files are written DATE. The count of equal files is left out.
func propagate(t *testing.T, etc func(string, ...string) string, want int, says string, args ...string) {
	t.Helper()
	var out bytes.Buffer
	code := HaPropagate(args, etc("serv-a", "ha.d"), strings.NewReader(""), &out, &out)
	got := regexp.MustCompile(`\.[0-9]{8}-[0-9]{6}\b`).ReplaceAllString(out.String(), ".DATE")
	got = regexp.MustCompile(`was lost \([^)]*\)`).ReplaceAllString(got, "was lost") // the shell's own words
	got = regexp.MustCompile(`backup/[0-9-]{15}\.\w{4}`).ReplaceAllString(got, "backup/DATE")
	got = regexp.MustCompile(`(?m)^.* of the services (is|are) the same\n| \(the file on \S+ is newer\)`).ReplaceAllString(got, "")
	got = strings.ReplaceAll(got, etc("serv-a", ".."), "")
	if code != want || got != says {
		t.Errorf("ha_propagate %q: exit code %d, want %d\n%s\nwant\n%s", args, code, want, got, says)
	}
}

// leftovers are files of a half-done copy.
func leftovers(t *testing.T, dir string) {
	t.Helper()
	for _, pattern := range []string{dir + "/.ha_*", dir + "/*.new-*", dir + "/*/.ha_*", dir + "/*/*.new-*"} {
		if found, _ := filepath.Glob(pattern); len(found) > 0 {
			t.Errorf("left behind: %q", found)
		}
	}
}

// TestPropagate: what differs is shown, copied on demand, and the old file is kept.
func TestPropagate(t *testing.T) {
	etc := aPair(t)
	propagate(t, etc, 0, "serv-b  ha.cf, haresources, authkeys agree\n", "-n")

	write(t, etc("serv-a", "ha.d", "haresources"), "serv-a   10.0.0.3 apache # the web\n")
	write(t, etc("serv-a", "ha.d", "resource.d", "apache"), "#!/bin/sh\necho running\n")
	const one = "serv-b  haresources  -serv-a 10.0.0.3 apache2   +serv-a 10.0.0.3 apache\n" +
		"serv-b  /etc/ha.d/resource.d/apache  is missing on serv-b\nserv-b  ha.cf, authkeys agree\n"
	propagate(t, etc, 1, one, "-n")
	propagate(t, etc, 2, "ha_propagate: there is no terminal on which to ask for confirmation; use -y to copy, or -n to compare only\n")
	propagate(t, etc, 0, one+"serv-b  haresources copied; the backup is haresources.DATE\nserv-b  /etc/ha.d/resource.d/apache copied\n"+reloadHint+servicesHint, "-y")
	if got := text(etc("serv-b", "ha.d", "haresources")); got != "serv-a   10.0.0.3 apache # the web\n" {
		t.Errorf("haresources of serv-b: %q", got)
	}
	old, _ := filepath.Glob(etc("serv-b", "ha.d", "haresources.2*"))
	if len(old) != 1 || text(old[0]) != "serv-a 10.0.0.3 apache2\n" {
		t.Errorf("old files: %q", old)
	}
	propagate(t, etc, 0, "serv-b  ha.cf, haresources, authkeys agree\n", "-y", "serv-b")
	leftovers(t, etc("serv-b"))
}

// TestPropagateAll: new files, files that are there only, keys that stay secret, odd names and bytes.
func TestPropagateAll(t *testing.T) {
	etc := aPair(t)
	const odd = "# $(touch x) 100%d \\t `id` \"it's\" \xff \\\n# without an end"
	theirs := strings.Replace(pairHA, "ucast lo 127.0.0.1", "\tucast lo 127.0.0.2 # serv-a", 1)
	write(t, etc("serv-a", "ha.d", "authkeys"), "auth 2\n2 sha1 another-secret\n")
	write(t, etc("serv-a", "ha.d", "ha.cf"), pairHA+"warntime 3\n")
	write(t, etc("serv-b", "ha.d", "ha.cf"), theirs)
	write(t, etc("serv-a", "drbd.conf"), "include \"drbd.d/*.res\";\n")
	write(t, etc("serv-a", "drbd.d", "a b'$(id).res"), odd)
	write(t, etc("serv-b", "drbd.d", "own.res"), "# mine\n")
	write(t, etc("serv-b", "ha.d", "haext.cf"), "monitor all\n")
	if err := os.Rename(etc("serv-b", "ha.d", "authkeys"), etc("serv-b", "keys")); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("../keys", etc("serv-b", "ha.d", "authkeys")); err != nil {
		t.Fatal(err)
	}
	propagate(t, etc, 0, `serv-b  ha.cf
    +warntime 3
serv-b  authkeys  has different keys (they are secret and not shown)
serv-b  drbd.conf  is missing on serv-b
serv-b  drbd.d/a b'$(id).res  is missing on serv-b
serv-b  haext.cf  exists only on serv-b; it would be removed
serv-b  drbd.d/own.res  exists only on serv-b and is not removed
serv-b  haresources agrees
serv-b  ha.cf copied; the backup is ha.cf.DATE
serv-b  authkeys copied; the backup is authkeys.DATE
serv-b  drbd.conf copied
serv-b  drbd.d/a b'$(id).res copied
serv-b  haext.cf removed; the backup is haext.cf.DATE
serv-b  to apply DRBD's files, run "drbdadm adjust all" there and on this node
`+reloadHint, "-y")
	for _, c := range [][2]string{
		{etc("serv-b", "ha.d", "ha.cf"), theirs + "warntime 3\n"}, // its own
		{etc("serv-b", "drbd.d", "a b'$(id).res"), odd},
		{etc("serv-b", "keys"), "auth 2\n2 sha1 another-secret\n"},
		{etc("serv-b", "ha.d", "haext.cf"), ""},
		{etc("serv-b", "drbd.d", "own.res"), "# mine\n"},
	} {
		if got := text(c[0]); got != c[1] {
			t.Errorf("%s: %q, want %q", c[0], got, c[1])
		}
	}
	if st, err := os.Stat(etc("serv-b", "keys")); err != nil || st.Mode() != 0o600 {
		t.Errorf("keys of serv-b: %v %v", st.Mode(), err)
	}
	leftovers(t, etc("serv-b"))
}

// TestPropagateTrouble: a sentence says where it stands, and the other nodes get their files.
func TestPropagateTrouble(t *testing.T) {
	testkit.NeedSystem(t) // The check on the other node looks for the scripts IPaddr and apache2.
	etc := aPair(t)
	same := "serv-b  ha.cf, haresources, authkeys agree\n"
	propagate(t, etc, 1, "ha_propagate: locked: the ssh login failed; append this node's public key (ssh-keygen creates one) to ~/.ssh/authorized_keys of root@locked, from its console or from a host that can log in there; if it is there, check that its from= has this node's address\n"+
		"ha_propagate: off: ssh cannot connect (ssh: connect to host off port 22: No route to host); check that the node is up and that sshd is running on it\n"+
		"ha_propagate: new: its ssh host key is unknown or has changed; check the key with: ssh root@new\n"+
		"ha_propagate: nameless: the host name cannot be resolved; add it to /etc/hosts or DNS\n"+same, "-y", "locked", "off", "new", "nameless", "serv-b")
	propagate(t, etc, 2, "ha_propagate: serv-a is this node; name another node\n", "-n", "serv-a")
	propagate(t, etc, 2, "ha_propagate: \"-oProxyCommand=x\" is not a valid host name; use the name of a node from ha.cf\n", "-n", "--", "-oProxyCommand=x")
	propagate(t, etc, 2, "ha_propagate: \"serv-b;id\" is not a valid host name; use the name of a node from ha.cf\n", "-n", "serv-b;id")

	// Half of the script arrives: nothing may happen there.
	write(t, etc("serv-a", "ha.d", "haext.cf"), "monitor all\n"+strings.Repeat("# a long remark\n", 500))
	begin := "breaks  haext.cf  is missing on breaks\nbreaks  ha.cf, haresources, authkeys agree\n"
	propagate(t, etc, 1, begin+"ha_propagate: breaks: the connection was lost before the command had started; nothing was changed on that node\n", "-y", "breaks")
	if text(etc("serv-b", "ha.d", "haext.cf")) != "" {
		t.Error("half a script was run")
	}
	leftovers(t, etc("serv-b"))

	// All of it is done, and the answer is lost.
	write(t, etc("serv-a", "ha.d", "haresources"), "serv-b 10.0.0.3 apache2\n")
	propagate(t, etc, 1, "falls  haresources  -serv-a 10.0.0.3 apache2   +serv-b 10.0.0.3 apache2\nfalls  haext.cf  is missing on falls\nfalls  ha.cf, authkeys agree\n"+
		"ha_propagate: falls: the connection was lost; each file on that node is either the old or the new version, and \"ha_propagate -n falls\" shows which\n", "-y", "falls")
	if text(etc("serv-b", "ha.d", "haresources")) != "serv-b 10.0.0.3 apache2\n" {
		t.Error("what had begun did not end")
	}
	leftovers(t, etc("serv-b"))
	if err := os.Remove(etc("serv-b", "ha.d", "haext.cf")); err != nil {
		t.Fatal(err)
	}

	// A file that heartbeat would refuse there.
	installHere(t)
	propagate(t, etc, 0, strings.ReplaceAll(begin, "breaks", "serv-b")+"serv-b  haext.cf copied\n"+reloadHint, "-y")
	write(t, etc("serv-a", "ha.d", "ha.cf"), pairHA+"warntime 3\n")
	write(t, etc("serv-b", "ha.d", "nodeinfo"), "serv-x\n") // it is not called as ha.cf has it
	propagate(t, etc, 1, `serv-b  ha.cf
    +warntime 3
serv-b  haresources, authkeys, haext.cf agree
ha_propagate: serv-b: nothing was changed: heartbeat would not start on that node with these files:
FAIL  ha.cf:6:1    this host is named "serv-x" (nodeinfo), which is not one of the nodes serv-a serv-b
                   -> add node serv-x, or correct "serv-a" if it is a typo
`, "-y")
	leftovers(t, etc("serv-b"))
	write(t, etc("serv-a", "ha.d", "ha.cf"), "deadtime x\n"+pairHA)
	propagate(t, etc, 1, "ha_propagate: nothing was copied, because heartbeat would not start with this node's files: /etc/ha.d/ha.cf:1:10: deadtime: \"x\" is not a valid time; write a number of seconds (2, 1.5) or a number followed by ms (500ms)\n", "-y")
}

// Only the verdict in the peer's JSON counts. The first hint is one for a classic cluster with a fence device.
func TestPropagateIgnoresTheWordsOfFindings(t *testing.T) {
	for _, c := range []struct {
		finding string
		starts  bool
	}{
		{"the status can be OK although a service would not start on the standby", true},
		{`there is no resource script "starts":false`, true},
		{"other words", false},
	} {
		etc := aPair(t)
		write(t, filepath.Join(os.Getenv("MACHINES"), "bin", "heartbeatd"), fmt.Sprintf(`#!/bin/sh
			case " $* " in *" -j "*) echo '{"node":"serv-b","starts":%t,"findings":[{"text":%q}]}' ;; *) echo '%[2]s' ;; esac`, c.starts, c.finding))
		write(t, etc("serv-a", "ha.d", "ha.cf"), pairHA+"warntime 2\n")
		var out bytes.Buffer
		HaPropagate([]string{"-y"}, etc("serv-a", "ha.d"), strings.NewReader(""), &out, &out)
		if copied := text(etc("serv-b", "ha.d", "ha.cf")) != pairHA; copied != c.starts {
			t.Errorf("%s: copied is %t:\n%s", c.finding, copied, &out)
		}
	}
}

// TestPropagateChangedMeanwhile: only what was shown is copied, and only over what was shown.
func TestPropagateChangedMeanwhile(t *testing.T) {
	for _, c := range []struct{ host, call, says, stays string }{
		{"serv-a", "1", "haresources was changed on this node after the comparison, so nothing was changed on edited", ""},
		{"serv-b", "5", "edited: nothing was changed: haresources was changed on that node after the comparison", "serv-b 10.0.0.4\n"},
	} {
		etc := aPair(t)
		write(t, etc("serv-a", "ha.d", "haresources"), "serv-a 10.0.0.3\n")
		t.Setenv("EDITED", etc(c.host, "ha.d", "haresources"))
		t.Setenv("AT_CALL", c.call)
		propagate(t, etc, 1, "edited  haresources  -serv-a 10.0.0.3 apache2   +serv-a 10.0.0.3\nedited  ha.cf, authkeys agree\n"+
			"ha_propagate: "+c.says+"; run ha_propagate again\n", "-y", "edited")
		if got := text(etc("serv-b", "ha.d", "haresources")); got != "serv-a 10.0.0.3 apache2\n"+c.stays {
			t.Errorf("changed on %s: serv-b has %q", c.host, got)
		}
		leftovers(t, etc("serv-b"))
	}
}

func chmod(t *testing.T, mode os.FileMode, paths ...string) {
	t.Helper()
	for _, path := range paths {
		if err := os.Chmod(path, mode); err != nil {
			t.Fatal(err)
		}
	}
}

func wantMode(t *testing.T, pattern string, want os.FileMode) {
	t.Helper()
	paths, _ := filepath.Glob(pattern)
	if len(paths) == 0 {
		t.Errorf("there is no %s", pattern)
	}
	for _, path := range paths {
		if st, err := os.Stat(path); err != nil || st.Mode() != want {
			t.Errorf("%s: mode %v (%v), want %v", path, st.Mode(), err, want)
		}
	}
}

func TestPropagateKeepsSecretsPrivate(t *testing.T) {
	etc := aPair(t)
	files := map[string][2]string{
		"ha.d/ha.cf":       {pairHA + "stonith_host other fence_x password=\"old # s3cr3t\"\n", pairHA + "stonith_host other fence_x password=\"old # s3cr3t2\"\n"},
		"ha.d/haext.cf":    {"", "monitor apache2 http://u:s3cr3t@127.0.0.1/\n"},
		"ha.d/haresources": {"serv-a apache2::token=s3cr3t\n", "serv-a apache2::token=s3cr3t\n"},
		"drbd.d/r0.res":    {"net { shared-secret\n\"old-s3cr3t\"; }\n", "net { shared-secret\n\"new-s3cr3t\"; }\n"},
	}
	for name, texts := range files {
		write(t, etc("serv-b", name), texts[0])
		write(t, etc("serv-a", name), texts[1])
		chmod(t, 0o644, etc("serv-b", name))
		chmod(t, 0o600, etc("serv-a", name))
	}
	write(t, etc("serv-a", "drbd.conf"), "global { }\n")
	write(t, etc("serv-b", "drbd.conf"), "")
	chmod(t, 0o644, etc("serv-a", "drbd.conf"))
	chmod(t, 0o640, etc("serv-b", "drbd.conf"))

	var out bytes.Buffer
	code := HaPropagate([]string{"-y"}, etc("serv-a", "ha.d"), strings.NewReader(""), &out, &out)
	if code != 0 || strings.Contains(out.String(), "s3cr3t") || !strings.Contains(out.String(), "has a different secret in the line stonith_host other fence_x password=REDACTED") {
		t.Fatalf("exit code %d; want 0, and the differences without secrets:\n%s", code, &out)
	}
	for name, texts := range files {
		wantMode(t, etc("serv-b", name+"*"), 0o600) // the old file too
		if got := text(etc("serv-b", name)); got != texts[1] {
			t.Errorf("%s: %q, want %q", name, got, texts[1])
		}
	}
	wantMode(t, etc("serv-b", "drbd.conf"), 0o640) // a stricter mode stays
}
