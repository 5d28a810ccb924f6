package remote

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"
)

// Machine is a host that a Shell has reached.
type Machine struct {
	Name string // Other machines know it by this name.
	Host string // This is the argument for the Shell. It is empty for this machine.
}

// Trust lets root on one machine log in to another with a key, unless that works already. It uses the account and the port by
// which the Shell has reached them, and reads the host keys over the connections that are already authenticated.
func (s *Shell) Trust(ctx context.Context, from, to Machine) error {
	if err := CheckHost(to.Name); err != nil {
		return err
	}
	r, reached := s.routeTo(cmp.Or(to.Host, from.Host))
	if !reached {
		r.login = login(cmp.Or(to.Host, from.Host))
	}
	run := func(m Machine, script string) (string, error) {
		out, code, err := s.Exec(ctx, m.Host, "name="+shellescape.Quote(to.Name)+" account="+shellescape.Quote(r.account())+trustFunctions+script, Patience)
		if err == nil && code != 0 {
			err = fmt.Errorf("ssh from %s to %s cannot be set up on %s: %s", from.Name, to.Name, m.Name, strings.TrimSpace(out))
		}
		return strings.TrimSpace(out), err
	}
	// fail2ban counts a probe that fails, so none is made without a key, or as root where the Shell has used another account.
	probe := "has_key"
	if from.Host == "" && r.account() != "root" {
		probe += ` && ! configured user root`
	}
	key, err := run(from, `if `+probe+` && ssh -n -o BatchMode=yes -o ConnectTimeout=5 -- "$name" true >/dev/null 2>&1; then exit; fi
enter root
[ -s id_ed25519 ] || { rm -f id_ed25519; ssh-keygen -q -t ed25519 -N '' -f id_ed25519; sync -f .; }
ssh-keygen -y -P '' -f id_ed25519 2>/dev/null || cat id_ed25519.pub`)
	if err != nil || key == "" {
		return err
	}
	addresses, err := run(from, `ip -o address show scope global | awk '{ print $4 }'`)
	if err != nil {
		return err
	}
	key = fromNetworks(addresses) + key
	// The account writes its own file, because root must not follow links in a directory that the account controls.
	hostKeys, err := run(to, `runuser -u "$account" -- sh -c `+shellescape.Quote(trustFunctions+`enter "$1"; append authorized_keys "$2"`)+` sh "$account" `+shellescape.Quote(key)+`
cut -d' ' -f1,2 /etc/ssh/ssh_host_*_key.pub`)
	if err != nil {
		return err
	}
	port := s.configured(ctx, r).port
	if to.Host == "" { // The Shell has not used this machine's port, which may differ from the peer's.
		listening, _ := run(to, `sshd -T 2>/dev/null | sed -n 's/^listenaddress .*://p'`)
		if ports := strings.Fields(listening); len(ports) > 0 && !slices.Contains(ports, port) {
			port = ports[0]
		}
	}
	_, err = run(from, "port="+shellescape.Quote(port)+`
enter root
printf '%s\n' `+shellescape.Quote(hostKeys)+` | while read -r key; do append known_hosts "$name $key"; done
if [ "$account" != root ] && configured user root; then configure User "$account"; fi
if [ "$port" != 22 ] && configured port 22; then configure Port "$port"; fi`)
	return err
}

// fromNetworks returns the option of authorized_keys that accepts a key only from the networks of these addresses. It
// names networks, because a connection may come from a virtual IP or a temporary address.
func fromNetworks(addresses string) string {
	var networks []string
	for word := range strings.FieldsSeq(addresses) {
		if p, err := netip.ParsePrefix(word); err == nil {
			word = p.Masked().String()
		} // Otherwise it is the address of a point-to-point link.
		if !slices.Contains(networks, word) {
			networks = append(networks, word)
		}
	}
	return `from="` + strings.Join(networks, ",") + `" `
}

const trustFunctions = `
set -e
umask 077
enter() { # ACCOUNT
	cd "$(getent passwd "$1" | cut -d: -f6)"
	mkdir -p .ssh
	cd .ssh
}
has_key() {
	[ -n "${SSH_AUTH_SOCK:-}" ] || ssh -G -- "$name" 2>/dev/null | sed -n 's/^identityfile //p' | (
		cd "$(getent passwd root | cut -d: -f6)"
		while read -r file; do
			case $file in *[%$]*) exit 0 ;; esac
			[ ! -e "${file#"~/"}" ] || exit 0
		done
		exit 1
	)
}
configured() { ssh -G -- "$name" 2>/dev/null | grep -qx "$1 $2"; }
configure() {
	printf '\nHost %s\n    %s %s\n' "$name" "$1" "$2" >>config
	sync -d config
}
append() { # FILE LINE
	if grep -qsxF -- "$2" "$1"; then return; fi
	[ ! -s "$1" ] || [ -z "$(tail -c 1 "$1")" ] || echo >>"$1"
	printf '%s\n' "$2" >>"$1"
	sync -f "$1"
}
`
