package machines

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
)

// podmanScript fits Podman to a host that may not let its guests raise resource limits or use cgroup controllers.
// crun 1.8 always raises RLIMIT_MEMLOCK, so runc takes its place. aardvark-dns 1.14 needs a resolv.conf, as every
// server has one; its line is the resolver's default.
const podmanScript = `cat >/etc/containers/containers.conf <<END
[containers]
default_ulimits = ["nofile=1024:4096", "nproc=4096:4096"]
pids_limit = 0
[engine]
runtime = "runc"
END
[ -e /etc/resolv.conf ] || echo nameserver 127.0.0.1 >/etc/resolv.conf`

// download installs packages and their dependencies in the system. It uses the host's apt sources and package lists.
func (s *System) download(names []string) {
	s.t.Helper()
	if len(names) == 0 {
		return
	}
	if slices.Contains(names, "podman") {
		names = append(names, "runc")
	}
	dir := s.Path("/root/downloads")
	if err := os.MkdirAll(filepath.Join(dir, "partial"), 0o755); err != nil {
		s.t.Fatal(err)
	}
	args := []string{
		"install", "--download-only", "--no-install-recommends", "--yes", "--quiet", "-o", "Debug::NoLocking=1",
		"-o", "Dir::State::status=" + s.Path("/var/lib/dpkg/status"), "-o", "Dir::State::extended_states=" + dir + "/states",
		"-o", "Dir::Cache=" + dir, "-o", "Dir::Cache::archives=" + dir,
	}
	if out, err := exec.CommandContext(s.t.Context(), "apt-get", append(args, names...)...).CombinedOutput(); err != nil {
		s.t.Fatalf("cannot download %v: %v\n%s", names, err, out)
	}
	s.Run("sh", "-ec", `apt-get install -qq --no-install-recommends -o DPkg::Options::=--force-unsafe-io $(find /root/downloads -name '*.deb')
		rm -r /root/downloads`)
	if s.Has("/usr/bin/podman") {
		s.Run("sh", "-ec", podmanScript)
	}
}
