package tools

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.org/classicha.git/heartbeatd/config"
)

func TestCheckFindsAMissingOCFAgent(t *testing.T) {
	root := t.TempDir()
	write(t, root+"/resource.d/heartbeat/Dummy", "#!/bin/sh\n")
	write(t, root+"/resource.d/site/Mine", "#!/bin/sh\n")
	write(t, root+"/resource.d/site/Plain", "not executable\n")
	write(t, root+"/other/resource.d/site/Other", "#!/bin/sh\n")
	for words, want := range map[string]string{
		"OCF::heartbeat:Dummy::d":  "",
		"OCF::Mine::m":             "",
		"OCF::heartbeat:nginx::w":  "no OCF agent heartbeat:nginx in " + root + "/resource.d: starting the group would fail; install the package resource-agents",
		"OCF::nginx::w":            "install the package resource-agents",
		"ocf::nginx::w":            "install the package resource-agents",
		"OCF::pacemaker:ping::p":   "pacemaker-resource-agents",
		"OCF::pgsqlms::p":          "resource-agents-paf",
		"OCF::site:Gone::g":        "install it in " + root + "/resource.d/site",
		"OCF::heartbeat:Mine::m":   "write site:Mine",
		"OCF::dummy::d":            "write heartbeat:Dummy",
		"OCF::ocf:site:Mine::m":    "write site:Mine",
		"OCF::heartbeat::Dummy::d": "OCF::PROVIDER:AGENT::INSTANCE",
		"OCF::Dummy":               "OCF::PROVIDER:AGENT::INSTANCE",
		"OCF":                      "OCF::PROVIDER:AGENT::INSTANCE",
		"OCF::../site/Mine::m":     "OCF::PROVIDER:AGENT::INSTANCE",
		"OCF::Plain::p":            "chmod 755 " + root + "/resource.d/site/Plain",
		"OCF::Other::stored":       "",

		"OCF::Other::o::OCF_ROOT=" + root + "/other":                      "",
		"OCF::Mine::m::OCF_ROOT=" + root + "/other":                       "no OCF agent Mine in " + root + "/other/",
		"Filesystem::none::" + root + "/resource.d::tmpfs OCF::x:Late::l": "",
	} {
		etc := checkDir(t, map[string]string{
			"default/heartbeat": "#OCF_ROOT=/a\nOCF_ROOT=\"" + root + "\"\n", "ha.d/conf/OCF/Other/stored": "OCF_ROOT=" + root + "/other\n",
			"ha.d/nodeinfo": "alpha\n", "ha.d/ha.cf": "logfacility local0\nucast lo 127.0.0.2\nnode alpha beta\n", "ha.d/haresources": "alpha " + words + "\n",
		})
		dir := filepath.Join(etc, "ha.d")
		write(t, dir+"/authkeys", pairKeys)
		write(t, dir+"/resource.d/OCF", "#!/bin/sh\n")
		write(t, dir+"/resource.d/Filesystem", "#!/bin/sh\n")
		found, _, err := findings(dir)
		if err != nil || found.Refused() {
			t.Fatalf("%s: heartbeat must still start: %v, %v", words, err, found)
		}
		got := ""
		for _, f := range found {
			if f.Level == config.Fail {
				got += f.Sentence() + "\n"
			}
		}
		if (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%s: got the failures %q, want %q", words, got, want)
		}
	}
}

func TestCheckMentionsFlushesThatAreOff(t *testing.T) {
	for disk, want := range map[string]int{"": 0, "disk-flushes yes;": 0, "disk-flushes no;": 1, "no-disk-flushes; no-md-flushes;": 2, "md-flushes no;": 1} {
		resource := func(n string) string {
			return "resource r" + n + " { device minor " + n + "; disk /dev/x" + n + "; meta-disk internal;\n" +
				"on alpha { address 192.0.2.1:778" + n + "; } on beta { address 192.0.2.2:778" + n + "; } }\n"
		}
		dir := checkDir(t, map[string]string{
			"nodeinfo": "alpha\n", "ha.cf": "logfacility local0\nucast lo 127.0.0.2\nnode alpha beta\n", "authkeys": pairKeys,
			"haresources": "alpha drbddisk::r0 drbddisk::r1\n", "resource.d/drbddisk": "#!/bin/sh\n",
			"drbd.conf": "common { disk { " + disk + " } }\n" + resource("0") + resource("1"),
		})
		var out bytes.Buffer
		Check(dir, &out, os.Stderr)
		if got := strings.Count(out.String(), "INFO  drbd.conf:1:"); got != want || strings.Count(out.String(), "flushes is off") != want {
			t.Errorf("%q: want %d INFO lines about flushes:\n%s", disk, want, &out)
		}
	}
}
