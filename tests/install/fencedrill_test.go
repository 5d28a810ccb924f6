package install

import (
	"strings"
	"testing"

	"example.org/classicha.git/tests/internal/machines"
)

// addDMI gives a machine a writable DMI table until its next boot.
const addDMI = `for d in /sys/class/*; do mkdir -p /run$d; [ $d = /sys/class/dmi ] || mount --bind $d /run$d; done
	mkdir -p /run/sys/class/dmi/id; mount --rbind /run/sys/class /sys/class`

// TestFenceDrill fences both nodes through fence_ipmilan and the simulated BMCs, and then lets a watchdog expire.
func TestFenceDrill(t *testing.T) {
	needSystemd(t)
	image := freshImage(t, machines.FenceAgents(), "ipmitool")
	image.Write("/etc/systemd/system/app.service", "[Service]\nExecStart=/usr/bin/python3 -m http.server -d /srv/app 80\n", 0o644)
	f := &fresh{machines.NewSite(t, image, machines.SiteOptions{DiskSize: 64 << 20, Witness: true}), t}
	defer f.Report("fence-drill")
	f.allowSSH()
	setUp := strings.Replace(initCommand, "postgresql --drbd=/dev/sdb", "app --drbd=/dev/sdb:/srv/app", 1)
	f.expect("serv-a", "mkdir -p /srv/app; echo kept >/srv/app/file; "+setUp+" && hb status --wait", 0, "")

	f.expect("serv-b", addDMI+"; cat /proc/sys/kernel/random/uuid >/sys/class/dmi/id/product_uuid", 0, "")
	f.expect("serv-a", "hb drill --fence -y", 1, "may switch another server.*Nothing was switched")
	f.expect("serv-b", "echo 67452301-ab89-efcd-0123-456789abcdef >/sys/class/dmi/id/product_uuid", 0, "")
	f.expect("serv-a", "hb drill --fence -y", 0, "reports the system ID of serv-b.*Passed")
	f.expect("serv-b", "hb drill --fence --active --url=http://192.0.2.10/file -y", 0, `cannot verify.*The outage was [\d.]+ s \(\d+ of`)
	for _, m := range f.Nodes() {
		if resets := m.Resets(); len(resets) != 1 || resets[0].Cause != machines.Fenced {
			t.Errorf("the resets of %s are %v, want one by its BMC", m.Name(), resets)
		}
	}

	f.expect("serv-b", "hb drill --watchdog -y", 1, "no watchdog is open.*Nothing was switched")
	f.expect("client", `ssh serv-b 'ssh-keyscan witness >>.ssh/known_hosts 2>/dev/null; cat .ssh/id_ed25519.pub' | ssh witness 'cat >>.ssh/authorized_keys'`, 0, "")
	f.expect("serv-b", "hb witness witness -y && hb status --wait", 0, "hb drill --watchdog")
	f.expect("serv-a", "hb drill --watchdog -y", 1, "serv-b runs app.*Nothing was switched")
	f.expect("serv-b", "hb drill --watchdog -y", 0, `Passed: the watchdog of serv-a reset it within [\d.]+ s; its timeout is 4 s, and the peer takes over after 9.1 s`)
	if resets := f.Nodes()[0].Resets(); len(resets) < 2 || resets[1].Cause != machines.Watchdog {
		t.Errorf("the resets of serv-a are %v, want the second by its watchdog", resets)
	}
	f.expect("serv-a", "hb report /root/report.tar.gz && tar -xOf /root/report.tar.gz --wildcards '*/status.txt'", 0, "(serv-a was last proved.*serv-b was last proved.*watchdog of serv-a reset it.*){2}")
}
