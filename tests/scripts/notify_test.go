package scripts

import (
	"os/exec"
	"strings"
	"testing"
)

// Handlers of drbd.conf that tell somebody: the name says what happened, the environment of which resource.
func TestNotify(t *testing.T) {
	script, err := exec.LookPath("../../etc/drbd/notify.sh")
	if err != nil {
		t.Fatal(err)
	}
	b, err := exec.Command("realpath", script).Output()
	if err != nil {
		t.Fatal(err)
	}
	script = strings.TrimSpace(string(b))
	dir := t.TempDir()
	bin := dir + "/bin"
	command(t, "mkdir", bin)
	put(t, bin+"/mail", "#!/bin/sh\nfor a; do printf '<%s>' \"$a\"; done\necho\ncat\n")
	put(t, bin+"/logger", "#!/bin/sh\nfor a; do printf '[%s]' \"$a\"; done\necho\n")
	command(t, "chmod", "755", bin+"/mail", bin+"/logger")
	handler := func(name string, env []string, args ...string) (string, error) {
		command(t, "ln", "-sf", script, dir+"/"+name)
		cmd := exec.Command(dir+"/"+name, args...)
		cmd.Env = append([]string{"PATH=" + bin + ":/usr/bin:/bin"}, env...)
		b, err := cmd.CombinedOutput()
		return string(b), err
	}
	r0 := []string{"DRBD_RESOURCE=r0", "DRBD_PEER=serv-b", "DRBD_MINOR=0", "DRBD_VOLUME=0", "DRBD_CONF=/etc/drbd.conf"}
	for name, want := range map[string]string{
		"notify-split-brain.sh": "split brain of r0/0", "notify-out-of-sync.sh": "r0/0 differs", "notify-io-error.sh": "I/O error on the backing disk of r0/0",
		"notify-pri-lost.sh": "needs a resync from serv-b", "notify-pri-lost-after-sb.sh": "must discard its changes", "notify-pri-on-incon-degr.sh": "without up-to-date data",
		"notify-emergency-reboot.sh": "about to be rebooted", "notify-emergency-shutdown.sh": "about to be shut down", "notify.sh": "unspecified event for r0/0",
	} {
		out, err := handler(name, r0)
		if err != nil || !strings.Contains(out, "<-s><DRBD: ") || !strings.Contains(out, want) || !strings.Contains(out, "><root>") || !strings.Contains(out, "[local5.info]") {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
	}
	out, err := handler("notify-split-brain.sh", r0, "--logfacility", "daemon", "a@example.org", "b@example.org")
	if err != nil || !strings.Contains(out, "><a@example.org><b@example.org>") || !strings.Contains(out, "[daemon.info]") {
		t.Errorf("two addresses: %v\n%s", err, out)
	}
	if out, err := handler("notify-split-brain.sh", nil); err == nil || !strings.Contains(out, "DRBD_RESOURCE is not set") {
		t.Errorf("not called by drbdadm: %v\n%s", err, out)
	}
}
