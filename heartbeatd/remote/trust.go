package remote

import (
	"cmp"
	"context"
	"fmt"
	"strings"
)

// Machine is a host that a Shell has reached.
type Machine struct {
	Name string // Other machines know it by this name.
	Host string // This is the argument for the Shell. It is empty for this machine.
}

// Trust lets root on one machine log in to another with a key, unless that works already. It uses the account by which
// the Shell has reached them, and reads the host keys over the connections that are already authenticated.
func (s *Shell) Trust(ctx context.Context, from, to Machine) error {
	if err := CheckHost(to.Name); err != nil {
		return err
	}
	r, reached := s.routeTo(cmp.Or(to.Host, from.Host))
	if !reached {
		r.login = login(cmp.Or(to.Host, from.Host))
	}
	run := func(m Machine, script string) (string, error) {
		out, code, err := s.Exec(ctx, m.Host, "name="+Quote(to.Name)+" account="+Quote(r.account())+trustFunctions+script, Patience)
		if err == nil && code != 0 {
			err = fmt.Errorf("ssh from %s to %s cannot be set up on %s: %s", from.Name, to.Name, m.Name, strings.TrimSpace(out))
		}
		return strings.TrimSpace(out), err
	}
	key, err := run(from, `if ssh -n -o BatchMode=yes -o ConnectTimeout=5 -- "$name" true >/dev/null 2>&1; then exit; fi
enter root
[ -s id_ed25519 ] || { rm -f id_ed25519; ssh-keygen -q -t ed25519 -N '' -f id_ed25519; sync -f .; }
ssh-keygen -y -P '' -f id_ed25519 2>/dev/null || cat id_ed25519.pub`)
	if err != nil || key == "" {
		return err
	}
	// The account writes its own file, because root must not follow links in a directory that the account controls.
	hostKeys, err := run(to, `runuser -u "$account" -- sh -c `+Quote(trustFunctions+`enter "$1"; append authorized_keys "$2"`)+` sh "$account" `+Quote(key)+`
cut -d' ' -f1,2 /etc/ssh/ssh_host_*_key.pub`)
	if err != nil {
		return err
	}
	_, err = run(from, `enter root
printf '%s\n' `+Quote(hostKeys)+` | while read -r key; do append known_hosts "$name $key"; done
if [ "$account" != root ] && ssh -G -- "$name" 2>/dev/null | grep -qx 'user root'; then
	printf '\nHost %s\n    User %s\n' "$name" "$account" >>config
	sync config
fi`)
	return err
}

const trustFunctions = `
set -e
umask 077
enter() { # ACCOUNT
	cd "$(getent passwd "$1" | cut -d: -f6)"
	mkdir -p .ssh
	cd .ssh
}
append() { # FILE LINE
	if grep -qsxF -- "$2" "$1"; then return; fi
	[ ! -s "$1" ] || [ -z "$(tail -c 1 "$1")" ] || echo >>"$1"
	printf '%s\n' "$2" >>"$1"
	sync "$1" .
}
`
