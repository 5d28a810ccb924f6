package install

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/kit/testkit"
	"example.org/classicha.git/tests/lab"
)

// playbook is that of docs/examples, with the inventory that lies beside it, and two machines that it can reach.
type playbook struct {
	site
	command []string
	printed strings.Builder // by all runs
	client  *lab.Client     // of the service
}

func newPlaybook(t *testing.T) *playbook {
	t.Helper()
	needRecipes(t)
	ansible, err := exec.LookPath("ansible-playbook")
	if _, missing := exec.LookPath("sshd"); err != nil || missing != nil {
		t.Skip("ansible-playbook and sshd are needed: make recipes installs them")
	}
	p := &playbook{site: newSite(t, []string{"python3", "python3-apt", "openssh-server"})}
	key := filepath.Join(p.home, "key")
	if out, err := exec.Command("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	public, err := os.ReadFile(key + ".pub")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range p.both() {
		m.Write("/root/.ssh/authorized_keys", string(public), 0o600)
		m.must("sh", "-ec", `mkdir -p /run/sshd; grep -q ^sshd: /etc/passwd || useradd --system --home /run/sshd --shell /usr/sbin/nologin sshd
ssh-keygen -q -t ed25519 -N "" -f /etc/ssh/lab; /usr/sbin/sshd -f /dev/null -h /etc/ssh/lab -o "Subsystem=sftp internal-sftp"`)
		if err := m.node.ServeName("80"); err != nil {
			t.Fatal(err)
		}
	}
	examples, err := filepath.Abs(repo + "/docs/examples/ansible")
	if err != nil {
		t.Fatal(err)
	}
	p.command = []string{"env", "HOME=" + p.home, "LC_ALL=C.UTF-8", "ANSIBLE_HOST_KEY_CHECKING=false", "ANSIBLE_PIPELINING=true", "ANSIBLE_PRIVATE_KEY_FILE=" + key,
		ansible, "-i", examples + "/inventory.yml", examples + "/site.yml", "--diff", "-v", "-e", `{"heartbeatd_services": ["meter"]}`}
	return p
}

var recap = regexp.MustCompile(`(?m)^(serv-[ab]) .* changed=(\d+) `)

// try plays it, and returns the output.
func (p *playbook) try(more ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 8*time.Minute)
	defer cancel()
	cmd := p.control.Command(ctx, slices.Concat(p.command, more)...)
	cmd.WaitDelay = time.Second // the connections to the machines stay open for a while
	out, err := cmd.CombinedOutput()
	p.printed.Write(out)
	return out, err
}

// run plays it. It returns the machines on which something has changed.
func (p *playbook) run(t *testing.T, more ...string) (changed []string) {
	t.Helper()
	began := time.Now()
	out, err := p.try(more...)
	if err != nil {
		t.Fatalf("ansible-playbook %q: %v\n%s", more, err, out)
	}
	for _, m := range recap.FindAllStringSubmatch(string(out), -1) {
		if m[2] != "0" {
			changed = append(changed, m[1])
		}
	}
	t.Logf("ansible-playbook %q: %v, changed %q", more, time.Since(began).Round(time.Second), changed)
	return changed
}

// serves begins to ask the service.
func (p *playbook) serves() {
	p.client = p.lab.Client("192.0.2.10:80", 100*time.Millisecond, time.Second, nil)
}

// served checks how long the service was away since serves.
func (p *playbook) served(t *testing.T, while string, atMost time.Duration) {
	t.Helper()
	shots := p.client.Stop()
	var worst time.Duration
	last := shots[0].Sent
	for _, shot := range shots {
		worst = max(worst, shot.Done.Sub(last))
		if shot.OK() {
			last = shot.Done
		}
	}
	t.Logf("%s: %d requests, the longest time without an answer is %v", while, len(shots), worst)
	if worst > atMost {
		t.Errorf("%s the service was away for %v, want %v at most", while, worst, atMost)
	}
}

// secret is that of the cluster. Nobody may have printed or logged it.
func (p *playbook) secret(t *testing.T) string {
	t.Helper()
	keys := strings.Fields(p.a.Read("/etc/ha.d/authkeys")) // auth 1 1 sha1 SECRET
	said := p.printed.String()
	for _, m := range p.both() {
		log, _ := os.ReadFile(m.node.LogPath("syslog"))
		said += string(log)
	}
	if len(keys) < 5 || len(keys[4]) < 20 {
		t.Fatalf("%q has no good secret", keys)
	}
	if strings.Contains(said, keys[4]) || strings.Contains(said, "of-the-vault") {
		t.Error("a secret was printed or logged")
	}
	return keys[4]
}

// TestAnsible: --check changes nothing, the first run makes a cluster, the next one finds nothing to do, and new
// settings do not touch what runs.
func TestAnsible(t *testing.T) {
	p := newPlaybook(t)
	install := "heartbeatd_package=" + pack(t, "heartbeatd", "deb")

	p.run(t, "--check", "-e", install)
	p.a.Want(false, "/usr/sbin/hb_init", "/etc/ha.d")

	p.run(t, "-e", install)
	p.isCluster(t)
	if who := p.serving(); !slices.Equal(who, []string{"serv-a"}) {
		t.Errorf("%q has the address, want the first node", who)
	}
	secret := p.secret(t)

	p.serves()
	if changed := p.run(t, "-e", install); len(changed) > 0 {
		t.Errorf("nothing was to be done, and something changed on %q\n%s", changed, p.printed.String())
	}
	p.run(t, "-e", install, "-e", `{"heartbeatd_settings": ["deadtime 6", "initdead 20", "monitor meter interval=7s"]}`,
		"-e", `{"heartbeatd_authkeys": "auth 1\n1 sha1 `+secret+`\n2 sha1 of-the-vault\n"}`)
	p.isCluster(t)
	p.served(t, "while settings changed", time.Second)
	if !strings.Contains(p.a.must("hb_mon", "-j"), `"DeadtimeMS":6000`) {
		t.Error("the new deadtime does not count")
	}
	if !strings.HasSuffix(p.b.Read("/etc/ha.d/authkeys"), "\n2 sha1 of-the-vault\n") {
		t.Error("the secret of the vault is not there")
	}
	p.secret(t)
}

// TestAnsibleRolls: an upgrade moves the services away before it restarts a machine.
func TestAnsibleRolls(t *testing.T) {
	p := newPlaybook(t)
	file := pack(t, "heartbeatd", "deb")
	p.run(t, "-e", "heartbeatd_package="+file)
	p.isCluster(t)

	next := "heartbeatd_package=" + upgrade(t, file)
	p.serves()
	if changed := p.run(t, "-e", next, "--check", "--limit", "serv-a"); len(changed) != 1 {
		t.Errorf("--check announces an upgrade of %q, want serv-a", changed)
	}
	p.run(t, "-e", next)
	p.isCluster(t)
	for _, m := range p.both() {
		if !strings.Contains(m.must("hb_mon", "-j"), `"program":"1.2.3"`) {
			t.Errorf("%s does not run the new program", m.node.Name())
		}
	}
	p.served(t, "while the program was replaced", 3*time.Second)
	p.secret(t)
}

// TestAnsibleJoins: a new machine gets the secret of the one that serves, also if it is the first in the inventory.
func TestAnsibleJoins(t *testing.T) {
	p := newPlaybook(t)
	file := pack(t, "heartbeatd", "deb")
	p.b.CopyIn(file)
	p.b.must("sh", "-ec", `dpkg --force-confold --install /root/heartbeatd_*.deb
hb_init -y --node=serv-a=192.0.2.11 --node=serv-b=192.0.2.12 --vip=192.0.2.10/24/eth0 --service=meter --set="deadtime 5" --set="initdead 12"
update-rc.d meter disable; /etc/init.d/heartbeat start`)
	if err := testkit.Wait(time.Minute, "serv-b serves alone", func() bool { return slices.Equal(p.serving(), []string{"serv-b"}) }); err != nil {
		t.Fatal(err)
	}
	secret := p.b.Read("/etc/ha.d/authkeys")

	p.serves()
	p.run(t, "-e", "heartbeatd_package="+file, "--limit", "serv-a")
	p.isCluster(t)
	p.served(t, "while serv-a was set up", time.Second)
	if p.secret(t); p.a.Read("/etc/ha.d/authkeys") != secret {
		t.Error("the new machine made a secret of its own")
	}
}

// addFenceAgent installs an agent that reports a running node, and notes each other call in /fenced.
func addFenceAgent(m machine) {
	m.Write("/usr/sbin/fence_note", "#!/bin/sh\n! timeout 1 cat | grep -E '^action=(off|reboot)' || touch /fenced\n", 0o755)
}

func TestAnsibleStartsNoFencingNodeAlone(t *testing.T) {
	p := newPlaybook(t)
	addFenceAgent(p.a)
	addFenceAgent(p.b)
	options := []string{"-e", "heartbeatd_package=" + pack(t, "heartbeatd", "deb"), "-e", `{"heartbeatd_fence": ["serv-a=fence_note:ip=a", "serv-b=fence_note:ip=b"]}`}
	p.run(t, append(options, "--limit", "serv-a")...)
	if p.a.try("heartbeatd", "-s").Code == 0 {
		t.Fatal("heartbeat runs before the peer is installed")
	}
	p.run(t, options...)
	p.isCluster(t)
	p.a.Want(false, "/fenced")
	p.b.Want(false, "/fenced")
	if changed := p.run(t, options...); len(changed) > 0 {
		t.Errorf("a repetition has changed %q", changed)
	}
}

func TestAnsibleInstalledFiles(t *testing.T) {
	p := newPlaybook(t)
	addFenceAgent(p.a)
	install := "heartbeatd_package=" + pack(t, "heartbeatd", "deb")
	checkInstalledFiles(t, p.a, func(settings []string, drbd string) (string, bool) {
		if drbd != "" { // The findings of hb check must be shown without -v.
			p.command = slices.DeleteFunc(p.command, func(arg string) bool { return arg == "-v" })
		}
		vars, err := json.Marshal(map[string]any{"heartbeatd_settings": settings, "heartbeatd_drbd": drbd})
		if err != nil {
			t.Fatal(err)
		}
		out, err := p.try("-e", install, "-e", string(vars), "--limit", "serv-a")
		return string(out), err == nil
	})
}

// upgrade makes the next version of the package, with another program.
func upgrade(t *testing.T, file string) string {
	t.Helper()
	dir := t.TempDir()
	next := filepath.Join(dir, "heartbeatd_1.2.3.deb")
	script := `dpkg-deb -R "$1" "$2" && cp "$3" "$2/usr/libexec/heartbeat/heartbeatd" && sed -i 's/^Version: .*/Version: 1.2.3/' "$2/DEBIAN/control" && dpkg-deb --root-owner-group -b "$2" "$4"`
	if out, err := exec.Command("sh", "-c", script, "sh", file, filepath.Join(dir, "tree"), program(t, "heartbeatd"), next).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return next
}
