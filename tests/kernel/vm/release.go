package vm

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// Bookworm is Debian 12. Its Linux 6.1 is the oldest kernel that is tested, and cannot resend FUSE requests.
const Bookworm = "bookworm"

// Trixie is Debian 13: its kernel has ublk.
const Trixie = "trixie"

// TrixieForServers also names a kernel package in place of MetaPackage, which lacks the drivers of physical hardware.
const TrixieForServers = Trixie + "/linux-image-amd64"

// listsFor is how long the list of packages of another release is good enough.
const listsFor = 24 * time.Hour

// aptOptions have apt look at another release of Debian, with lists of its own below cache: what this machine installs
// from stays as it is. There are none for its own release.
func aptOptions(ctx context.Context, cache, release string) ([]string, error) {
	out, err := exec.CommandContext(ctx, "apt-get", "indextargets", "--format", "$(REPO_URI) $(RELEASE)").Output()
	if err != nil {
		return nil, fmt.Errorf("apt-get indextargets: %w", err)
	}
	from := ""
	for line := range strings.Lines(string(out)) {
		f := strings.Fields(line)
		if len(f) == 2 && (release == "" || f[1] == release) {
			return nil, nil
		}
		if len(f) == 2 && from == "" && strings.HasSuffix(f[0], "/debian/") {
			from = f[0]
		}
	}
	if from == "" {
		return nil, fmt.Errorf("apt knows no archive of Debian to take the kernel of %s from", release)
	}
	dir := filepath.Join(cache, release)
	for _, d := range []string{"parts", "lists/partial", "cache/archives/partial"} {
		if err := os.MkdirAll(filepath.Join(dir, d), 0o755); err != nil {
			return nil, err
		}
	}
	source := fmt.Sprintf("Types: deb\nURIs: %s\nSuites: %s\nComponents: main\nSigned-By: /usr/share/keyrings/debian-archive-keyring.gpg\n", from, release)
	if err := os.WriteFile(dir+"/parts/release.sources", []byte(source), 0o644); err != nil {
		return nil, err
	}
	options := []string{
		"-o", "Dir::Etc::sourcelist=/dev/null", "-o", "Dir::Etc::sourceparts=" + dir + "/parts",
		"-o", "Dir::State::Lists=" + dir + "/lists", "-o", "Dir::Cache=" + dir + "/cache",
	}
	if st, err := os.Stat(dir + "/updated"); err == nil && time.Since(st.ModTime()) < listsFor {
		return options, nil
	}
	if out, err := exec.CommandContext(ctx, "apt-get", append(options, "-q", "update")...).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("apt-get update for %s: %w: %s", release, err, out)
	}
	return options, os.WriteFile(dir+"/updated", nil, 0o644)
}

// ownRelease is that of the test system. It is empty if INTEROP_KERNEL_PACKAGE chooses the kernel.
func ownRelease() string {
	if os.Getenv("INTEROP_KERNEL_PACKAGE") != "" {
		return ""
	}
	if version, _ := os.ReadFile("/etc/debian_version"); strings.HasPrefix(string(version), "12.") {
		return Bookworm
	}
	return Trixie
}
