package install

import (
	"regexp"
	"strings"
	"testing"

	"example.org/classicha.git/tests/internal/machines"
)

// traceExecs follows systemd and sshd, and so all services and all that the peer starts. It shows no environment.
const traceExecs = `setsid -f strace -f -qq -s 100000 -e trace=execve,execveat -e signal=none -o /var/tmp/execs -p 1 -p "$(systemctl show -P MainPID ssh)" </dev/null >/dev/null 2>&1
	until grep -q 'TracerPid:.[1-9]' /proc/1/status; do sleep 0.1; done`

// Every local user can read the arguments of a process.
func TestNoSecretIsAnArgument(t *testing.T) {
	needSystemd(t)
	image := freshImage(t, machines.FenceAgents(), "ipmitool", "strace")
	image.Write("/etc/systemd/system/app.service", "[Service]\nExecStart=/usr/bin/python3 -m http.server -d /srv/app 80\n", 0o644)
	f := &fresh{machines.NewSite(t, image, machines.SiteOptions{DiskSize: 64 << 20, Witness: true}), t}
	defer f.Report("arguments")
	f.allowSSH()
	f.bash("client", `ssh serv-a 'ssh-keyscan witness >>.ssh/known_hosts 2>/dev/null; cat .ssh/id_ed25519.pub' | ssh witness 'cat >>.ssh/authorized_keys'`)
	for _, host := range []string{"serv-a", "serv-b", "witness"} {
		f.bash(host, traceExecs)
	}
	secrets := map[string]bool{"bmc-secret": true}
	traced := func(script string) {
		f.expect("serv-a", "systemd-run --quiet --wait --pipe -E HOME=/root sh -ec '"+script+"'", 0, "")
		files := f.bash("serv-a", "cat /etc/ha.d/authkeys /etc/drbd.d/*.secret; hb_keygen --witness")
		for _, secret := range regexp.MustCompile(`[0-9a-f]{40,}`).FindAllString(files, -1) {
			secrets[secret] = true
		}
	}
	setUp := strings.Replace(initCommand, "postgresql --drbd=/dev/sdb", "app --drbd=/dev/sdb:/srv/app --timings=slow", 1)
	f.bash("serv-a", "mkdir -p /srv/app; cat >/root/init <<'END'\n"+setUp+"\nEND")
	traced("sh /root/init")
	f.expect("serv-a", "grep -rE 'bmc-secret|\\b[0-9a-f]{40}\\b' /etc/ha.d /etc/drbd.conf /etc/drbd.d -l | sort | xargs stat -c '%a %n'", 0,
		`^600 /etc/drbd.d/r0.secret\s600 /etc/ha.d/authkeys\s600 /etc/ha.d/fence-serv-a.secret\s600 /etc/ha.d/fence-serv-b.secret\s*$`)
	traced(`hb witness witness -y; echo "snapshot-store r0 /var/lib/drbdd/r0.snap 64M" >>/etc/drbdd.cf
		echo "backup app every=1h /bin/true" >>/etc/ha.d/haext.cf; hb apply -y; hb backup app; hb check || :`)
	traced(`hb rekey -y; hb report /root/report.tar.gz`)
	// The reset ends the trace of serv-b.
	execs := f.bash("serv-b", "cat /var/tmp/execs")
	traced(`hb drill --fence -y`)
	execs += f.bash("serv-a", "cat /var/tmp/execs") + f.bash("witness", "cat /var/tmp/execs")

	for _, seen := range []string{`"chassis", "power", "status"`, `"chassis", "power", "off"`, "heartbeat-alert", `"/bin/true"`, "drbdadm", "--witness"} {
		if !strings.Contains(execs, seen) {
			t.Errorf("the trace lacks %s", seen)
		}
	}
	typed := regexp.MustCompile(`.*\["hb_init", .*"--fence=.*`).FindString(execs) // Only that one command is the operator's.
	for line := range strings.Lines(strings.Replace(execs, typed, "", 1)) {
		for secret := range secrets {
			if strings.Contains(line, secret) {
				t.Errorf("a secret is an argument: %.300s", line)
			}
		}
	}
	t.Logf("%d secrets were searched in %d lines", len(secrets), strings.Count(execs, "\n"))
}
