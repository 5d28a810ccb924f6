package install

import (
	"net/http"
	"os"
	"os/exec"
	"testing"

	"example.org/classicha.git/tests/internal/machines"
)

// onHost runs a script in the checkout.
func onHost(t *testing.T, script string, env ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
	cmd.Dir, cmd.Env = repo, append(os.Environ(), env...)
	out, err := cmd.CombinedOutput()
	t.Logf("%s", out)
	noError(t, err)
}

// TestHostsRelease publishes the last commit inside the lab, and installs it with the commands of the guide.
func TestHostsRelease(t *testing.T) {
	needRecipes(t)
	needSystemd(t)
	const url = "URL=http://192.0.2.31"
	dir := t.TempDir()
	env := []string{url, "dir=" + dir, "GNUPGHOME=" + dir + "/keys", "KEY=test@example.org", "MAINTAINER=Test <test@example.org>"}
	onHost(t, `mkdir -m 700 "$GNUPGHOME"; trap 'gpgconf --kill all' EXIT
		gpg -q --batch --passphrase '' --faked-system-time 1700000000 --quick-generate-key "$MAINTAINER" rsa3072 sign never
		renewed=$(date +%s); gpg -q --batch --quick-set-expire "$(gpg --with-colons -K | awk -F: '$1 == "fpr" { print $10 }')" 1y
		git clone -q . "$dir/src"; cd "$dir"
		make -s -C src release RELEASE="$dir/first"; (umask 077; TZ=Asia/Tokyo make -s -C src release RELEASE="$dir/served")
		diff -r first served; grep -q "Split brain" served/manual/docs/recovery/runbook.html
		cd served; gpg --verify SHA256SUMS.asc; sha256sum -c SHA256SUMS
		test "$(gpg --status-fd 1 --verify SHA256SUMS.asc | awk '$2 == "VALIDSIG" { print $5 }')" -ge "$renewed"
		tar -xzf archives/*-arm64.tar.gz -C ..; qemu-aarch64 ../classicha-*-arm64/heartbeatd --version
		dpkg-deb -f apt/pool/drbdd_*_arm64.deb Maintainer | grep -F "$MAINTAINER"`, env...)

	image := machines.NewServerImage(t, nil, "curl", "gpgv", "dnf", "rpm")
	addBaseRepository(t, image)
	f := newFresh(t, image)
	f.AddWebServer("192.0.2.31", http.FileServer(http.Dir(dir+"/served")))
	f.expect("serv-a", "mkdir -p /etc/apt/sources.list.d /usr/share/keyrings /var/lib/apt/lists/partial; rm -f /etc/apt/sources.list", 0, "")
	f.expect("serv-b", becomeRPMSystem, 0, "")
	apt, dnf := "set -e; "+url+"; rm -rf /var/lib/apt/lists/192*\n"+commands(t, "apt")[0], "set -e; "+url+"; dnf -q clean all\n"+commands(t, "dnf")[0]

	onHost(t, `cd "$dir/served"; for file in apt/pool/* rpm/*.rpm; do echo changed | dd of="$file" bs=1M seek=1 conv=notrunc status=none; done`, env...)
	f.expect("serv-a", apt, 100, "Hash Sum mismatch")
	f.expect("serv-b", dnf, 1, "checksum doesn't match")
	onHost(t, `cd "$dir/served"; createrepo_c -q rpm; cp ../first/rpm/repodata/*.asc rpm/repodata; sed -i 's/^Origin: .*/Origin: other/' apt/dists/stable/InRelease`, env...)
	f.expect("serv-a", apt, 100, "is not signed")
	f.expect("serv-b", dnf, 1, "Bad GPG signature|Bad PGP signature")

	onHost(t, `cp -a "$dir/first/." "$dir/served"`, env...)
	for node, install := range map[string]string{"serv-a": apt, "serv-b": dnf} {
		f.expect(node, "test ! -e /usr/sbin/drbdd || exit 9\n"+install+"\nheartbeatd --version; drbdd --version", 0, `\nheartbeatd \d.*drbdd \d`)
	}
	f.expect("serv-b", "set -e; rpm -qi drbdd | grep RSA/SHA256; test -L /etc/init.d; dnf remove -y heartbeatd drbdd; test ! -e /usr/sbin/drbdd", 0, "")
}
