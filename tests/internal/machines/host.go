package machines

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.org/classicha.git/tests/drbd/rig"
	"example.org/classicha.git/tests/lab"
)

// Isolate restarts the test program in a mount namespace of its own, which hides the mounts of the
// machines' disks from the host. It does nothing unless INSTALL_SYSTEMD is set.
func Isolate() {
	if os.Getenv("INSTALL_SYSTEMD") != "" {
		rig.Isolate()
	}
}

// RequireDebian skips the test if the host cannot create a System.
func RequireDebian(t testing.TB) {
	t.Helper()
	if why := lab.Missing(); why != "" {
		t.Skip(why)
	}
	if !hostHas("dpkg") && os.Getenv("INSTALL_ROOT") == "" {
		t.Skip("no Debian system: there is no dpkg database to copy a clean system from")
	}
}

// Require skips the test unless INSTALL_SYSTEMD is set and the host can boot a Machine.
func Require(t testing.TB) {
	t.Helper()
	if os.Getenv("INSTALL_SYSTEMD") == "" {
		t.Skip("INSTALL_SYSTEMD=1 lets it boot a systemd of its own")
	}
	if why := rig.Missing("nsenter", "mkfs.ext4", "systemctl"); why != "" {
		t.Skip(why)
	}
	if _, err := cgroupRoot(); err != nil {
		t.Skip(err)
	}
	RequireDebian(t)
}

// hostHas reports whether a package is installed on the host.
func hostHas(name string) bool {
	status, _ := exec.Command("dpkg-query", "-W", "-f", "${db:Status-Status}", name).Output()
	return bytes.HasPrefix(status, []byte("installed"))
}

// FenceAgents returns the package that contains fence_ipmilan. Since Debian 13, each agent has a package of its own.
func FenceAgents() string { return ForRelease("fence-agents-ipmilan") }

// debian12Names has the differences that the guides mention.
var debian12Names = strings.NewReplacer("fence-agents-ipmilan", "fence-agents", " docker-cli", "",
	"postgresql@17-", "postgresql@15-", "postgresql/17/", "postgresql/15/", "php8.4", "php8.2", "php/8.4/", "php/8.2/")

// ForRelease adapts a text with the packages, units and paths of Debian 13 to the test system.
func ForRelease(text string) string {
	if IsDebian("12") {
		return debian12Names.Replace(text)
	}
	return text
}

// IsDebian reports whether the test system has that release.
func IsDebian(release string) bool {
	version, _ := os.ReadFile("/etc/debian_version")
	return bytes.HasPrefix(version, []byte(release+"."))
}

// PackagesEnv names a directory with the packages of the working tree, so that several stages need only one build.
const PackagesEnv = "HA_TEST_PACKAGES"

// BuildPackages returns the .deb files of a commit, or of the working tree if commit is empty.
func BuildPackages(t testing.TB, commit string) []string {
	t.Helper()
	dir := scratch(t)
	// The lock is needed because several tests may share bin/.
	const script = `cd "$(go list -m -f '{{.Dir}}')"
		built=$3
		[ -z "$2" ] || built=$(tests/built.sh packages "$2")
		[ -z "$built" ] || exec cp "$built"/*.deb "$1"
		flock Makefile make -s packages FORMATS=deb PACKAGES="$1"`
	if out, err := exec.CommandContext(t.Context(), "sh", "-ec", script, "sh", dir, commit, os.Getenv(PackagesEnv)).CombinedOutput(); err != nil {
		t.Fatalf("build the packages: %v\n%s", err, out)
	}
	debs, err := filepath.Glob(filepath.Join(dir, "*.deb"))
	must(t, err)
	return debs
}

// RunOnHost runs a program of the host. The error includes the program's output.
func RunOnHost(args ...string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	if out, err := exec.CommandContext(ctx, args[0], args[1:]...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", strings.Join(args, " "), err, out)
	}
	return nil
}

// scratch creates a directory that is removed at the end of the test, even if the test is killed.
func scratch(t testing.TB) string {
	t.Helper()
	dir, remove, err := lab.Scratch("hb-install-")
	must(t, err)
	t.Cleanup(remove)
	return dir
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
