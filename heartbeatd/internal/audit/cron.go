package audit

import (
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/config"
	"example.org/classicha.git/heartbeatd/internal/needs"
)

var (
	cronTables  = []string{"/etc/crontab", "/etc/cron.d/*", "/var/spool/cron/crontabs/*", "/var/spool/cron/*"}
	cronIgnores = regexp.MustCompile(`(~|\.(dpkg-\w+|rpm\w+|bak|disabled))$`)
	asksCluster = regexp.MustCompile(`(?m)^[^#\n]*\bhb\s+active\s`)
	// ownTest matches the other ways in which a job keeps off the standby, or leaves its work to a timer.
	ownTest    = regexp.MustCompile(`(?m)^[^#\n]*(\b(mountpoint|findmnt|cl_status|drbdadm)\s|/run/systemd/system\b)`)
	assignment = regexp.MustCompile(`^\s*(\w+)\s*=\s*(.*)`)
)

// checkCron finds the jobs that would stay on this node when their data moves.
func (a *audit) checkCron() {
	for _, pattern := range cronTables {
		files, _ := a.glob(pattern)
		for _, file := range files {
			text, _ := a.read(file)
			variables := map[string]string{}
			for i, line := range strings.Split(text, "\n") {
				if m := assignment.FindStringSubmatch(line); m != nil {
					variables[m[1]] = firstValue(m[2])
				} else {
					a.checkJob(config.Pos{File: file, Line: i + 1}, os.Expand(line, func(name string) string { return variables[name] }))
				}
			}
		}
	}
	scripts, _ := a.glob("/etc/cron.*ly/*")
	for _, file := range scripts {
		a.checkJob(config.Pos{File: file}, file)
	}
}

func (a *audit) checkJob(pos config.Pos, command string) {
	if cronIgnores.MatchString(pos.File) {
		return
	}
	text := command
	for _, name := range pathsIn(command) {
		text += "\n" + a.ownScript(name)
	}
	switch name, f := a.firstMirrored(text); {
	case asksCluster.MatchString(text):
		if !a.isListed(pos.File) && within(pos.File, "/etc") {
			a.add(config.Warn, pos, `add "same `+pos.File+`" to haext.cf`, "this cron job on %s is neither copied nor compared, so it may not run after a failover", a.Name)
		}
	case f != nil && !ownTest.MatchString(text):
		a.add(a.gapLevel(service{entry: f.entry}), pos,
			fmt.Sprintf(`begin its command with "hb active %s &&", and install the job on all nodes; or put a timer into the group`, a.groups[f.group].Label()),
			"the cron job in %s uses %s, which is on the mirror, but it also starts while %s is the standby", pos.File, name, a.Name)
	}
}

// ownScript returns the text of a script that the operator may have written, or "".
func (a *audit) ownScript(name string) string {
	if needs.Within(name, needs.Volatile...) || isScratch(name) || within(name, "/usr") && !within(name, "/usr/local") {
		return ""
	}
	if text, _ := a.read(name); strings.HasPrefix(text, "#!") || slices.Contains([]string{".php", ".py", ".sh", ".pl", ".rb"}, path.Ext(name)) {
		return text
	}
	return ""
}

// firstMirrored returns the first path in a text that leads through a file system of a group.
func (a *audit) firstMirrored(text string) (string, *filesystem) {
	for line := range strings.Lines(text) {
		for _, name := range pathsIn(line) {
			if p := a.resolve(name); len(p.needs) > 0 {
				return name, p.needs[0]
			}
		}
	}
	return "", nil
}
