package main

import (
	"os"

	"example.org/classicha.git/docs"
	"example.org/classicha.git/drbdd/daemon"
	"example.org/classicha.git/etc"
	"example.org/classicha.git/internal/install"
	"example.org/classicha.git/internal/running"
)

// onPath are the commands that people type. The others are for programs, or have no options.
var onPath = []string{"drbdd", "drbdadm", "drbdsetup", "drbdmeta"}

// files is all that drbdd --install puts in place, and so "make install-drbdd" and the package.
func files(to install.Places) (l install.List) {
	sbin, lib, doc := to.Prefix+"/sbin", to.Prefix+"/lib", to.Prefix+"/share/doc/drbdd"

	l.Program(sbin + "/drbdd")
	l.Completion(to.Prefix+"/share", "drbdd", onPath...)
	l.Links(sbin, "drbdd", "drbdadm", "drbdsetup", "drbdsetup-84", "drbdsetup-83", "drbdmeta", "drbd-overview")
	// For the drbdadm of drbd-utils (drbdadm(8)), which must not find ours there.
	l.Links(lib+"/drbdd", "../../sbin/drbdd", "drbdsetup", "drbdsetup-84")
	l.Files(lib+"/drbdd", etc.Drbd, "drbd/guard.sh")
	// Handlers that drbd.conf files name.
	l.Files(lib+"/drbd", etc.Drbd, "drbd/notify.sh")
	l.MissingLinks(lib+"/drbd", "notify.sh",
		"notify-split-brain.sh", "notify-out-of-sync.sh", "notify-io-error.sh", "notify-pri-lost.sh", "notify-pri-lost-after-sb.sh",
		"notify-pri-on-incon-degr.sh", "notify-emergency-reboot.sh", "notify-emergency-shutdown.sh")
	l.Missing(lib+"/drbd", etc.Drbd, "drbd/*-*.sh")
	l.MissingLinks(lib+"/drbd", "crm-fence-peer.sh", "crm-unfence-peer.sh", "crm-fence-peer.9.sh", "crm-unfence-peer.9.sh")
	l.MissingLinks(lib+"/drbd", "snapshot-resync-target-lvm.sh", "unsnapshot-resync-target-lvm.sh")
	l.MissingLinks(lib+"/drbd", "stonith_admin-fence-peer.sh", "rhcs_fence")
	// Pacemaker's agent, also under the name that existing clusters have in their configuration.
	l.Files(lib+"/ocf/resource.d/drbdd", etc.Drbd, "ocf/drbd")
	l.Missing(lib+"/ocf/resource.d/linbit", etc.Drbd, "ocf/drbd")

	l.Files(to.Sysconf+"/init.d", etc.Drbd, "init.d/*")
	l.Files(to.Sysconf+"/logrotate.d", etc.Drbd, "logrotate.d/*")
	l.Files(to.Sysconf+"/needrestart/conf.d", etc.Drbd, "needrestart/*")
	l.Files(to.Prefix+"/lib/firewalld/services", etc.Drbd, "firewalld/*")
	l.Files(to.Sysconf+"/ufw/applications.d", etc.Drbd, "ufw/*")
	l.Files(to.Unit, etc.Drbd, "systemd/*")
	l.Files(to.Udev, etc.Drbd, "udev/*")
	l.Defaults(to.Sysconf+"/default", etc.Drbd, "default/*")
	l.Dirs(to.Sysconf+"/drbd.d", "/var/lib/drbd")

	l.Docs(doc, etc.Drbd, "drbd.conf", "drbdd.cf", "drbd.d/*") // samples
	l.Docs(doc, docs.Manual, "*.md", "examples/*.yml")
	l.DocTrees(doc, docs.Manual, docs.Trees...)
	l.Retired(doc, docs.Removed...)
	l.Man(to.Prefix+"/share/man", docs.Manual, "drbdd")
	return l
}

var itself = install.Program{
	Name: "drbdd", Files: files, PID: daemonPID, Next: next, Packages: []string{"drbd-utils", "drbdd"},
	Stop: "systemctl stop drbd drbdd (without systemd: /etc/init.d/drbd stop)",
}

// daemonPID is the process of the daemon, 0 if there is none.
func daemonPID() int { return daemon.MachineSettings().Running() }

// restartAdvice says how to replace the running daemon with this program. It is empty if no daemon runs.
func restartAdvice() string {
	if daemonPID() == 0 {
		return ""
	}
	r := running.Restart{Daemon: "drbdd", Systemd: install.Systemd()}
	return "To replace the running drbdd: " + r.Advice() + ".\n"
}

func next(old bool) string {
	reload, start := "", "/etc/init.d/drbd start"
	if install.Systemd() {
		reload, start = "systemctl daemon-reload && ", "systemctl enable --now drbdd drbd"
	}
	if old {
		return install.ReloadAdvice() + restartAdvice()
	}
	if daemonPID() != 0 {
		return ""
	}
	if _, err := os.Stat("/proc/drbd"); err == nil {
		return "Next: the kernel's DRBD module is loaded. To migrate its resources, see /usr/share/doc/drbdd/compat/migrate-drbd8.md\n"
	}
	text := "Next:\n"
	if _, err := os.Stat("/etc/drbd.conf"); err != nil {
		text = "Next: write /etc/drbd.conf; samples and the guide compat/classic.md are in /usr/share/doc/drbdd. Then run:\n"
	}
	return text + "  drbdadm dump\n  " + reload + start + "\n"
}
