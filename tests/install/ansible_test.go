package install

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"example.org/classicha.git/tests/internal/machines"
)

// playbook is that of docs/examples, on the client of a site whose nodes have the services one and two.
type playbook struct{ *fresh }

const (
	fileServers = `for s in one:8081 two:8082; do printf '%s\n' [Service] Type=exec StateDirectory=${s%:*} "ExecStart=/usr/bin/python3 -m http.server -d /var/lib/${s%:*} ${s#*:}" \
		[Install] WantedBy=multi-user.target >/etc/systemd/system/${s%:*}.service; done; mkdir -p /etc/one; echo first >/etc/one/conf; systemctl daemon-reload`
	twoGroups = `heartbeatd_package: /root/heartbeatd.deb
heartbeatd_drbdd_package: /root/drbdd.deb
heartbeatd_fence:
  - serv-a=fence_ipmilan:ip=203.0.113.11,username=admin,password=bmc-secret
  - serv-b=fence_ipmilan:ip=203.0.113.12,username=admin,password=bmc-secret
heartbeatd_added:
  - { name: one, services: [one], vip: 192.0.2.10/24, disk: /dev/sdb, options: [--same=/etc/one] }
  - { name: two, services: [two], vip: 192.0.2.20/24, size: 64M }
heartbeatd_restic: sftp:root@192.0.2.101:cluster
heartbeatd_settings: [initdead 40]
heartbeatd_files: /root/files
`
)

func newPlaybook(t *testing.T) playbook {
	t.Helper()
	needRecipes(t)
	needSystemd(t)
	image := freshImage(t, "ansible-core", "python3-apt", "restic", "curl", machines.FenceAgents(), "ipmitool")
	p := playbook{&fresh{machines.NewSite(t, image, machines.SiteOptions{Witness: true}), t}}
	noError(t, os.CopyFS(p.Machine("client").Path("/root/play"), os.DirFS(repo+"/docs/examples/ansible")))
	p.upload(pack(t, "heartbeatd", "deb"), "heartbeatd.deb")
	p.upload(pack(t, "drbdd", "deb"), "drbdd.deb")
	for _, m := range p.Nodes() {
		p.expect(m.Name(), fileServers, 0, "")
	}
	return p
}

func (p playbook) upload(file, name string) {
	data, err := os.ReadFile(file)
	noError(p.t, err)
	noError(p.t, os.WriteFile(p.Machine("client").Path("/root/"+name), data, 0o600))
}

var changedTasks = regexp.MustCompile(`(?m)^\S+ +: ok=\d+ +changed=(\d+) `)

// run returns the number of tasks that report a change. No run may print or log a secret.
func (p playbook) run(options, pattern string) (changed int) {
	p.t.Helper()
	out := p.expect("client", "cd /root/play; HOME=/root LC_ALL=C.UTF-8 ANSIBLE_HOST_KEY_CHECKING=false ANSIBLE_PIPELINING=true "+
		"ansible-playbook -i inventory.yml site.yml -e @/root/vars.yml --diff -v </dev/null "+options, 0, pattern)
	keys, _ := p.Machine("serv-a").Try("awk", "NF == 3 && /^[0-9]/ { printf $3; exit }", "/etc/ha.d/authkeys")
	for _, text := range []string{out, p.Machine("serv-a").Journal(), p.Machine("serv-b").Journal()} {
		if strings.Contains(text, "bmc-secret") || len(keys) > 20 && !strings.Contains(keys, " ") && strings.Contains(text, keys) {
			p.t.Error("a secret was printed or logged")
		}
	}
	for _, m := range changedTasks.FindAllStringSubmatch(out, -1) {
		n, _ := strconv.Atoi(m[1])
		changed += n
	}
	return changed
}

func (p playbook) changesNothing() {
	p.t.Helper()
	if n := p.run("", ""); n > 0 {
		p.t.Fatalf("a repeated run has changed %d tasks", n)
	}
}

// beside calls run while a client asks a service, and fails if one of its requests does.
func (p playbook) beside(url string, run func()) {
	p.t.Helper()
	p.expect("client", fmt.Sprintf(`: >/root/failures; systemd-run -q -u asker -p DefaultDependencies=no sh -c 'while sleep 0.1; do curl -fsS -m 2 -o /dev/null %s 2>>/root/failures; done'`, url), 0, "")
	run()
	p.expect("client", "systemctl is-active asker && systemctl stop asker && cat /root/failures", 0, "^active\n$")
}

func TestAnsible(t *testing.T) {
	p := newPlaybook(t)
	p.expect("client", "mkdir -p /root/files/etc/one; echo first >/root/files/etc/one/conf; cat >/root/vars.yml <<'END'\n"+twoGroups+"END", 0, "")
	p.expect("serv-b", "dpkg --purge heartbeatd drbdd", 0, "")
	p.expect("serv-a", "systemctl enable --now one two; echo kept >/var/lib/one/file", 0, "")
	if p.run("--check", "") == 0 {
		t.Error("--check announces no change")
	}
	p.expect("serv-b", "! command -v hb && ! ls /root/.ssh/id_ed25519", 0, "")
	p.run("", "")
	p.expect("serv-b", "hb status --wait", 0, "one +up.*two +up.*one: last good.*two: last good")
	p.expect("client", "curl -fsS http://192.0.2.10:8081/file", 0, "kept")
	p.changesNothing()

	p.expect("client", "sed -i 's/192.0.2.20/192.0.2.21/; s/initdead 40/initdead 50/' /root/vars.yml; echo second >/root/files/etc/one/conf", 0, "")
	const files = "cat /etc/ha.d/ha* /etc/one/conf | cksum"
	before := p.expect("serv-a", files, 0, "")
	p.beside("http://192.0.2.10:8081/file", func() {
		p.run("--check", `\n\+ serv-a [^\n]*192.0.2.21/24.*\n- initdead 40\n\+ initdead 50.*\n- first\n\+ second`)
		p.expect("serv-a", files, 0, before)
		p.run("", "")
	})
	p.expect("client", "curl -fsS http://192.0.2.21:8082/ && ssh serv-b cat /etc/one/conf /etc/ha.d/ha.cf", 0, "second.*initdead 50")
	p.changesNothing()
}

// The role takes over a cluster that its last release has built, replaces a node, and upgrades the packages.
func TestAnsibleAfterTheLastRelease(t *testing.T) {
	p := newPlaybook(t)
	archive := filepath.Join(t.TempDir(), "old.tar")
	if out, err := exec.Command("sh", "-c", `cd "$2" && git archive -o "$1" "$(sed -n 's/^RELEASED *:\{0,1\}= *//p' etc/packaging/version.mk)":docs/examples/ansible`, "sh", archive, repo).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	p.upload(archive, "old.tar")
	p.expect("client", `cd /root; mv play new; mkdir play; tar -xf old.tar -C play; echo '{heartbeatd_package: "", heartbeatd_services: [one]}' >vars.yml`, 0, "")
	p.run("", "")
	p.beside("http://192.0.2.10:8081/", func() {
		p.expect("client", `cd /root; rm -r play/roles; mv new/roles play; sed -i '/Check the cluster/,$d' play/site.yml; sed -i 's/deadtime 5/deadtime 6/' play/inventory.yml`, 0, "")
		p.run("", `\+ deadtime 6`)
		p.changesNothing()
		p.expect("client", `sed -i 's/deadtime 6/deadtime 7/; s/, initdead 20//' /root/play/inventory.yml`, 0, "")
		p.run("", "")
		p.expect("serv-b", "grep -v '^#' /etc/ha.d/ha.cf | grep -e deadtime -e 'initdead 20'", 0, "^deadtime 7\n$")

		noError(t, p.Event("serv-b is replaced"))
		p.Machine("serv-b").AwaitBoot(t)
		p.expect("serv-b", fileServers, 0, "")
		p.expect("client", "ssh-keygen -R 192.0.2.12; true", 0, "")
		p.run("--limit serv-b", "hb node add")
		p.expect("serv-b", "hb status", 0, "up on serv-a")
	})
	p.upload(upgrade(t, pack(t, "heartbeatd", "deb")), "heartbeatd.deb")
	p.run("-e heartbeatd_package=/root/heartbeatd.deb", "")
	for _, m := range p.Nodes() {
		p.expect(m.Name(), "hb status --wait && hb mon -j", 0, `"program":"1.2.3"`)
	}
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
