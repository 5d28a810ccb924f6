package machines

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// bootPackages are on every system that boots.
var bootPackages = []string{"systemd", "systemd-sysv", "e2fsprogs"}

// NewImage creates a system with systemd and the given packages of the distribution, configured as Debian does it.
// Packages that the host has are copied. The others are downloaded into the image, and never installed on the host.
func NewImage(t testing.TB, packages ...string) *System {
	t.Helper()
	s := NewSystem(t, slices.DeleteFunc(slices.Concat(bootPackages, packages), func(name string) bool { return !hostHas(name) })...)
	s.Write("/usr/sbin/policy-rc.d", "#!/bin/sh\nexit 101\n", 0o755)          // No service may start before the machine boots.
	s.Run("sh", "-ec", "systemd-sysusers; systemctl enable remote-fs.target") // The postinst script of systemd does this.
	s.configureServices()
	s.download(slices.DeleteFunc(slices.Concat(bootPackages, packages), hostHas))
	s.copyAlternatives()
	return s
}

// serverScript creates the files that Debian's installer or a package's first configuration would have created.
const serverScript = `rm /usr/sbin/policy-rc.d /etc/ssh/ssh_host_*
mkdir -p /mnt /srv
echo "KexAlgorithms curve25519-sha256" >/etc/ssh/ssh_config.d/lab.conf # The default takes a tenth of a lab's CPU time.
cp /usr/share/libc-bin/nsswitch.conf /usr/share/base-files/profile /etc
for f in /etc/default/heartbeat /etc/default/drbdd; do [ ! -e $f ] || echo HA_EMERGENCY=log >>$f; done`

// NewServerImage creates the image for a Site: a newly installed server with sshd, the given .deb files, and the
// given packages of the distribution. Nothing is configured except ssh's key exchange, and HA_EMERGENCY=log, which protects the host.
func NewServerImage(t testing.TB, debs []string, packages ...string) *System {
	t.Helper()
	if Next() {
		packages = slices.Concat(packages, nextPackages)
	}
	s := NewImage(t, slices.Concat([]string{"openssh-server", "openssh-client", "bsdutils", "dbus", "procps", "iputils-ping"}, packages)...)
	if len(debs) > 0 {
		s.Install(debs...)
	}
	s.Run("sh", "-ec", serverScript)
	if Next() {
		s.Run("sh", "-ec", nextScript)
	}
	return s
}

// configureServices runs the postinst scripts of those copied packages that create users, units or configuration.
func (s *System) configureServices() {
	s.t.Helper()
	base, err := closure([]string{"systemd", "e2fsprogs"})
	must(s.t, err)
	creates := regexp.MustCompile(`adduser|addgroup|deb-systemd-helper|ucf|createcluster|configure_version`)
	paragraphs := strings.Split(s.Read("/var/lib/dpkg/status"), "\n\n")
	for i, p := range paragraphs {
		name, _, _ := strings.Cut(strings.TrimPrefix(p, "Package: "), "\n")
		script, _ := os.ReadFile(s.Path("/var/lib/dpkg/info/" + name + ".postinst"))
		if !slices.Contains(base, name) && creates.Match(script) {
			paragraphs[i] = strings.Replace(p, "\nStatus: install ok installed", "\nStatus: install ok unpacked", 1)
		}
	}
	s.Write("/var/lib/dpkg/status", strings.Join(paragraphs, "\n\n"), 0o644)
	for _, kind := range []string{"auth", "account", "password", "session", "session-noninteractive"} {
		s.Write("/etc/pam.d/common-"+kind, strings.TrimSuffix(kind, "-noninteractive")+" required pam_permit.so\n", 0o644) // adduser needs these files.
	}
	s.Run("dpkg", "--configure", "-a")
}

// copyAlternatives makes the host's links of update-alternatives, such as which and iptables, for the programs that the system has.
func (s *System) copyAlternatives() {
	s.t.Helper()
	programs, _ := filepath.Glob("/usr/*bin/*")
	for _, program := range programs {
		link, _ := os.Readlink(program)
		target, _ := os.Readlink(link)
		if !strings.HasPrefix(link, "/etc/alternatives/") || !s.Has(target) || s.Has(program) {
			continue
		}
		if err := os.Symlink(target, s.Path(program)); err != nil {
			s.t.Fatal(err)
		}
	}
}
