package main

import (
	"os"
	"slices"

	"example.org/classicha.git/docs"
	"example.org/classicha.git/etc"
	"example.org/classicha.git/heartbeatd/daemon"
	"example.org/classicha.git/heartbeatd/node/state"
	"example.org/classicha.git/internal/install"
	"example.org/classicha.git/internal/running"
	resourced "example.org/classicha.git/resource.d"
)

// inBin and inSbin are the commands that people type.
var (
	inBin  = []string{"hb_mon", "hb", "hb_check", "cl_status"}
	inSbin = []string{
		"heartbeatd", "hb_whohas", "hb_wake", "hb_hetzner", "hb_standby", "hb_takeover", "hb_cleanup", "hb_maint", "hb_link", "hb_ra", "hb_drill", "hb_convert", "hb_init", "hb_timeline", "hb_sim", "ha_propagate", "hb_keygen", "hb_addnode", "hb_delnode",
		"hb_setweight", "hb_setsite",
	}
	onPath = slices.Concat(inBin, inSbin)
)

// files is all that heartbeatd --install puts in place, and so "make install-heartbeatd" and
// the package: one program, everything else that can be called is a link to it.
func files(to install.Places) (l install.List) {
	libexec, share, lib := to.Prefix+"/libexec/heartbeat", to.Prefix+"/share/heartbeat", to.Prefix+"/lib/heartbeat"
	ha, doc := to.Sysconf+"/ha.d", to.Prefix+"/share/doc/heartbeatd"

	l.Program(libexec + "/heartbeatd")
	l.Links(libexec, "heartbeatd",
		"heartbeat", "send_arp", "send_ua", "findif", "ha_clustermsg", "drbd-peer-outdater", "hb_whohas", "hb_wake", "hb_service", "hb_ipmitool")
	l.Links(share, "../../libexec/heartbeat/heartbeatd",
		"hb_standby", "hb_takeover", "hb_cleanup", "hb_maint", "hb_link", "hb_ra", "hb_drill", "hb_convert", "hb_init", "hb_timeline", "hb_sim", "ha_propagate", "hb_keygen", "hb_addnode", "hb_delnode", "hb_setweight", "hb_setsite",
		"ResourceManager", "mach_down", "req_resource")
	// Where Heartbeat 2 had them: scripts that were copied from machine to machine, and drbd.conf files, still name it.
	l.Links(lib, "../../libexec/heartbeat/heartbeatd",
		"hb_standby", "hb_takeover", "ResourceManager", "mach_down", "req_resource", "drbd-peer-outdater")
	l.Links(to.Prefix+"/bin", "../libexec/heartbeat/heartbeatd", inBin...)
	l.Links(to.Prefix+"/sbin", "../libexec/heartbeat/heartbeatd", inSbin...)
	// Our messages and guides say "heartbeat -r", so that name must be on the PATH too.
	l.Links(to.Prefix+"/sbin", "../libexec/heartbeat/heartbeatd", "heartbeat")

	l.Files(ha, etc.Heartbeat, "ha.d/harc", "ha.d/shellfuncs")
	l.Files(ha+"/rc.d", etc.Heartbeat, "ha.d/rc.d/*")
	l.Files(ha+"/resource.d", resourced.Scripts, "*")
	l.Files(to.Sysconf+"/init.d", etc.Heartbeat, "init.d/*")
	l.Files(to.Sysconf+"/logrotate.d", etc.Heartbeat, "logrotate.d/*")
	l.Files(to.Sysconf+"/needrestart/conf.d", etc.Heartbeat, "needrestart/*")
	l.Files(to.Prefix+"/lib/firewalld/services", etc.Heartbeat, "firewalld/*")
	l.Files(to.Sysconf+"/ufw/applications.d", etc.Heartbeat, "ufw/*")
	l.Files(to.Unit, etc.Heartbeat, "systemd/*")
	l.Defaults(to.Sysconf+"/default", etc.Heartbeat, "default/*")
	l.Dirs("/var/lib/heartbeat")

	l.Completion(to.Prefix+"/share", "heartbeatd", onPath...)

	l.Docs(doc, etc.Heartbeat, "ha.d/samples/*")
	l.Docs(doc, docs.Manual, "*.md", "examples/*.yml")
	l.DocTrees(doc, docs.Manual, docs.Trees...)
	l.Retired(doc, docs.Removed...)
	l.Man(to.Prefix+"/share/man", docs.Manual, "heartbeatd")
	return l
}

func next(old bool) string {
	start := "/etc/init.d/heartbeat start"
	if install.Systemd() {
		start = "systemctl daemon-reload && systemctl enable --now heartbeat"
	}
	if old {
		r := running.Restart{Daemon: "heartbeatd", Systemd: install.Systemd()}
		return install.ReloadAdvice() + "To replace the running heartbeatd: " + r.Advice() + ".\n"
	}
	paths := daemon.DefaultPaths()
	if _, s := state.CheckPID(paths.PID); s == state.Running {
		return ""
	}
	text := "Next:\n"
	if _, err := os.Stat(paths.Conf + "/ha.cf"); err != nil {
		text = "Next: write ha.cf, haresources and authkeys in " + paths.Conf + "; hb init does this for you, and /usr/share/doc/heartbeatd/README.md explains it. Then run:\n"
	}
	return text + "  heartbeatd --check\n  " + start + "\n"
}

var itself = install.Program{
	Name: "heartbeatd", Files: files, Next: next, Packages: []string{"heartbeat", "resource-agents", "heartbeatd"},
	Stop: "/etc/init.d/heartbeat stop",
	PID: func() int {
		if pid, s := state.CheckPID(daemon.DefaultPaths().PID); s == state.Running {
			return pid
		}
		return 0
	},
}
