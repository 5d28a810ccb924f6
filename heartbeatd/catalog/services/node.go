package services

import (
	"regexp"
	"slices"
	"strings"
)

// This file says what belongs to a node, and so must never become a part of a group.

var (
	loginUnits = regexp.MustCompile(`^(sshd?|dropbear|tailscaled)$`)
	nodeUnits  = regexp.MustCompile(`^(heartbeat|drbdd?|crond?|anacron|atd|systemd-.*|dbus(-broker)?|udev|(serial-)?getty|polkit|auditd|r?syslog(-ng)?|` +
		`NetworkManager|network(ing)?|dhcpcd|firewalld|nftables|ufw|chronyd?|ntp(d|sec)?|sssd|nscd|nslcd|multipathd|qemu-guest-agent|cloud-(init|config|final))$`)
)

// NodeNeeds returns why a unit cannot be in a group, or "". A standby would have to do without it.
func NodeNeeds(resource string) string {
	name, instance := split(resource)
	switch name = strings.TrimSuffix(name, ".socket"); {
	case loginUnits.MatchString(name) && instance == "":
		return AcceptsLogins(resource)
	case nodeUnits.MatchString(name):
		return RunsOnEachNode(resource)
	}
	return ""
}

// AcceptsLogins is the reason for the server through which a node is administered.
func AcceptsLogins(resource string) string {
	return resource + " accepts the logins of hb and of the operator, so nobody could reach the standby. " +
		"To mirror a directory that it serves, make a group without a service: hb add --name=NAME --disk=DISK:DIR. " +
		"For SFTP or Git at a virtual IP, add a second sshd with its own unit, port and host keys"
}

// RunsOnEachNode is the reason for any other part of the operating system.
func RunsOnEachNode(resource string) string {
	text := "each node needs " + resource + ", but a group runs on only one node"
	if strings.Contains(resource, "cron") {
		text += `. Begin a cron job with "hb active GROUP --", or add a systemd timer to the group`
	}
	return text
}

// nodeFile matches a node's name, keys, accounts, network and boot, and the directories in which any package leaves a file
// for the operating system.
var nodeFile = regexp.MustCompile(`^/etc/(` +
	`(hostname|mailname|machine-(id|info)|hosts(\.\w+)?|host\.conf|resolv\.conf|nsswitch\.conf|networks|protocols|services|rpc|gai\.conf|` +
	`g?shadow-?|passwd-?|group-?|sub[ug]id-?|login\.defs|shells|securetty|sudoers|krb5\.(keytab|conf)|environment|profile|motd|issue(\.net)?|` +
	`fstab|crypttab|mtab|localtime|timezone|locale\.\w+|os-release|\w+[-_](release|version)|mime\.types|crontab|drbd\.conf|drbdd\.cf|` +
	`ssh|ssh/ssh_host_.*|ssh/sshd?_config(\.d.*)?|ssl|ssl/(certs|private|openssl\.cnf)|pki|pki/tls(/certs|/private)?|letsencrypt|default|sysconfig|sasl2?|pam\.d)|` +
	`(ha\.d|drbd\.d|network|netplan|NetworkManager|sysconfig/network-scripts|ppp|dhcp/dhclient[^/]*|resolvconf|iproute2|ufw|firewalld|iscsi|nvme|lvm|mdadm|cloud|` +
	`systemd|init|init\.d|rc[\dS]?\.d|insserv\.conf\.d|runit|sv|udev|dbus-1|polkit-1|security|selinux|apparmor\.d|sudoers\.d|alternatives|skel|xdg|X11|` +
	`apt|dpkg|dnf|kernel|cron\.\w+|logcheck|(logrotate|rsyslog|profile|sysctl|tmpfiles|modprobe|modules-load|ld\.so\.conf|bash_completion)\.d)(/.*)?)$|` +
	`^/var/(lib|spool)/(heartbeat|drbd|mirrors|systemd|private|dbus|dpkg|apt|ucf|rpm|dnf|misc|pam|sss|sudo|dhcp|cloud|logrotate|cron|rsyslog|NetworkManager)(/|$)|` +
	`(^|/)\.ssh(/|$)`)

// BelongsToNode reports whether a setup must leave a path alone, although a service uses it.
func BelongsToNode(name string) bool { return nodeFile.MatchString(name) }

var identity = strings.Fields(`/etc/hostname /etc/machine-id /etc/passwd /etc/shadow /etc/group /etc/gshadow /etc/fstab /etc/crypttab /root/.ssh
	/etc/ssh/ssh_host_rsa_key /etc/ssh/ssh_host_ecdsa_key /etc/ssh/ssh_host_ed25519_key
	/etc/network /etc/netplan /etc/systemd/network /etc/NetworkManager /etc/sysconfig/network-scripts`)

// Identity returns the name, keys, accounts, disks or network settings of a node that a clean path has or is part of, or "".
// Not even the operator's word makes those part of a group.
func Identity(name string) string {
	if i := slices.IndexFunc(identity, func(own string) bool { return Within(name, own) || Within(own, name) }); i >= 0 {
		return identity[i]
	}
	return ""
}
