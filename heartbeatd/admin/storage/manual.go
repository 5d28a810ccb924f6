package storage

import (
	"fmt"
	"strings"
)

// Command is a line that an operator runs on the first node, or on all nodes.
type Command struct {
	Everywhere bool
	Line       string
}

// ManualSteps returns the commands that take the place of --apply. diskSize is 0 if it is unknown.
func ManualSteps(job *Job, systemd bool, diskSize int64) (list []Command) {
	add := func(everywhere bool, format string, args ...any) {
		list = append(list, Command{everywhere, fmt.Sprintf(format, args...)})
	}
	start := func(units, script string) {
		if systemd {
			add(true, "systemctl enable --now %s", units)
		} else {
			add(true, "update-rc.d %s enable; /etc/init.d/%[1]s start", script)
		}
	}
	blank := "Inconsistent/DUnknown"
	if len(job.Nodes) != 1 {
		blank = "Inconsistent/Inconsistent"
		add(false, "ha_propagate")
	}
	for _, s := range job.Services {
		switch {
		case strings.Contains(s.Word, "::"):
			add(true, "# stop %s, and make sure that it does not start at boot", s.Word)
		case systemd:
			add(true, "systemctl disable --now %s", s.Word)
		default:
			add(true, "/etc/init.d/%s stop; update-rc.d %[1]s disable", s.Word)
		}
	}
	if job.Size > 0 {
		add(true, "(umask 077; fallocate -l %d %s)", job.Size, job.Disk)
	}
	if job.Disk != "" {
		add(true, "mkdir -p %s; %s   # ERASES %s", strings.Join(job.MountPoints(), " "), job.createMetadataCommand(diskSize), job.Disk)
		add(true, `printf '\nevict-after %s\n' >>%s   # continue without a hung disk or link`, DefaultEviction, DrbddSettingsFile)
		add(true, "echo 'scrub %s %s' >>%s   # check and repair both disks", job.Resource(), DefaultScrub, DrbddSettingsFile)
		start("drbdd drbd", "drbd")
		list[len(list)-1].Line += "   # waits for the peer"
		sources := job.Mount + "/."
		if len(job.Binds) > 0 {
			sources = "--parents " + strings.Join(job.Binds, " ")
		}
		// The line may be pasted later, elsewhere or twice. Only a new mirror has no valid data on either node.
		add(false, `if [ "$(drbdadm dstate %[1]s)" = `+blank+` ]; then drbdadm primary --force %[1]s && mkfs.%[5]s %[2]s && `+
			`mkdir -p %[4]s && mount %[2]s %[4]s && cp -a %[3]s %[4]s/ && umount %[4]s; `+
			`else echo "STOP: %[1]s holds data or is not connected"; false; fi`, job.Resource(), job.Device(), sources, Scratch, job.FS())
		if len(job.Nodes) == 1 {
			add(false, "drbdadm secondary %s", job.Resource())
		} else {
			add(false, "drbdadm wait-sync %s && drbdadm secondary %[1]s", job.Resource())
		}
	}
	start("heartbeat", "heartbeat")
	add(false, "hb check --peer all")
	return list
}
