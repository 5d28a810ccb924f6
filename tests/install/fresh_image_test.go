package install

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const (
	freshVarSize  = 1 << 30
	freshDiskSize = 512 << 20
)

// freshScript finishes the installation. It creates the files that Debian's installer or a package's
// first configuration would have created.
const freshScript = sharedKernelScript + `
rm /usr/sbin/policy-rc.d /etc/ssh/ssh_host_*
mkdir -p /mnt /srv
: >/etc/machine-id
cp /usr/share/libc-bin/nsswitch.conf /usr/share/base-files/profile /etc
echo HA_EMERGENCY=log >>/etc/default/heartbeat
`

// freshImage builds a Debian system with sshd, the given packages of the distribution and our two packages.
// Nothing on it is configured, except that an emergency reboot is only logged: the kernel is the host's.
func freshImage(t *testing.T, packages ...string) *system {
	t.Helper()
	dir, err := scratch()
	if err != nil {
		t.Fatal(err)
	}
	downloads := slices.DeleteFunc(slices.Clone(packages), func(name string) bool { return !isNotForTheHost(name) })
	packages = slices.DeleteFunc(slices.Clone(packages), isNotForTheHost)
	s := serviceSystem(t, dir, slices.Concat([]string{"openssh-server", "dbus", "procps", "iputils-ping"}, packages)...)
	s.download(downloads...)
	s.copyAlternatives()
	s.install(pack(t, "heartbeatd", "deb"), pack(t, "drbdd", "deb"))
	s.run("sh", "-ec", freshScript+fmt.Sprintf("mkfs.ext4 -q -b 4096 -m 0 -d /var /root/var.img %dk", freshVarSize>>10))
	return s
}

// copyAlternatives makes the host's links of update-alternatives, such as which and iptables, for the programs that the system has.
func (s *system) copyAlternatives() {
	s.t.Helper()
	programs, _ := filepath.Glob("/usr/*bin/*")
	for _, program := range programs {
		link, _ := os.Readlink(program)
		target, _ := os.Readlink(link)
		if !strings.HasPrefix(link, "/etc/alternatives/") || !s.has(target) || s.has(program) {
			continue
		}
		if err := os.Symlink(target, s.path(program)); err != nil {
			s.t.Fatal(err)
		}
	}
}
