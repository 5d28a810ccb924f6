package machines

import "os"

// This file imitates the next distributions, for "make next": Ubuntu has replaced most of GNU's coreutils and sudo by
// programs in Rust, and its operators work from an account with sudo.

// Next reports whether the machines imitate them.
func Next() bool { return os.Getenv("INSTALL_NEXT") != "" }

var nextPackages = []string{"rust-coreutils", "sudo-rs"}

// nextScript keeps the tools that Ubuntu still takes from GNU. The servers refuse each other's logins as root. The account
// ops accepts the keys of root, so that the guides need no change.
const nextScript = `for tool in $(dpkg -L coreutils | sed -n 's,^/usr/s\?bin/,,p'); do
	case $tool in cp | mv | rm) continue ;; esac
	! coreutils --list | grep -qxF -- "$tool" || tools="$tools $tool"
done
for tool in $tools; do coreutils ln -sf /usr/bin/coreutils "$(which "$tool")"; done
ln -sf "$(which sudo-rs)" /usr/bin/sudo
dd --version | grep uutils; sudo --version | grep sudo-rs
useradd -m -p '*' -s /bin/bash ops
printf '%s\n' 'Defaults secure_path="/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"' 'root ALL=(ALL:ALL) ALL' \
	'ops ALL=(ALL:ALL) NOPASSWD: ALL' '@includedir /etc/sudoers.d' >/etc/sudoers
mkdir -p /etc/sudoers.d
printf '%s\n' 'AuthorizedKeysCommand /usr/bin/cat /root/.ssh/authorized_keys' 'AuthorizedKeysCommandUser root' \
	'Match Address *,!192.0.2.100' 'PermitRootLogin no' >/etc/ssh/sshd_config.d/ops.conf
printf '%s\n' 'Match localuser root' 'User ops' >/etc/ssh/ssh_config.d/ops.conf`

// asOperator returns the command with which an operator runs a program as root on a machine.
func asOperator(name string, args []string) []string {
	if !Next() || name == "client" {
		return args
	}
	return append([]string{"runuser", "-u", "ops", "--", "sudo", "env", "HA_EMERGENCY=log", "DEBIAN_FRONTEND=noninteractive"}, args...)
}
