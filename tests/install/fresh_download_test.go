package install

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
)

// notForTheHost are packages that only the machines get. On the host, a container engine would replace the
// administrator's own, and would start at the next boot.
var notForTheHost = []string{"podman", "podman-compose", "aardvark-dns", "docker.io", "docker-compose", "busybox-static"}

func isNotForTheHost(name string) bool { return slices.Contains(notForTheHost, name) }

// podmanScript fits Podman to a host that may not let its guests raise resource limits or use cgroup controllers.
// crun 1.8 always raises RLIMIT_MEMLOCK, so runc takes its place.
const podmanScript = `cat >/etc/containers/containers.conf <<END
[containers]
default_ulimits = ["nofile=1024:4096", "nproc=4096:4096"]
pids_limit = 0
[engine]
runtime = "runc"
END`

// download installs packages of the distribution, and what they depend on, without installing them on the host.
func (s *system) download(names ...string) {
	s.t.Helper()
	if len(names) == 0 {
		return
	}
	if slices.Contains(names, "podman") {
		names = append(names, "runc")
	}
	dir := s.path("/root/downloads")
	if err := os.MkdirAll(filepath.Join(dir, "partial"), 0o755); err != nil {
		s.t.Fatal(err)
	}
	args := []string{
		"install", "--download-only", "--no-install-recommends", "--yes", "--quiet", "-o", "Debug::NoLocking=1",
		"-o", "Dir::State::status=" + s.path("/var/lib/dpkg/status"), "-o", "Dir::State::extended_states=" + dir + "/states",
		"-o", "Dir::Cache=" + dir, "-o", "Dir::Cache::archives=" + dir,
	}
	if out, err := exec.CommandContext(s.t.Context(), "apt-get", append(args, names...)...).CombinedOutput(); err != nil {
		s.t.Fatalf("cannot download %v: %v\n%s", names, err, out)
	}
	s.run("sh", "-ec", `dpkg --unpack --force-unsafe-io --force-depends /root/downloads/*.deb; dpkg --configure -a; rm -r /root/downloads`)
	if s.has("/usr/bin/podman") {
		s.run("sh", "-ec", podmanScript)
	}
}
