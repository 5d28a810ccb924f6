package audit

import (
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/services"
	"example.org/classicha.git/heartbeatd/config"
)

var (
	cronTables  = []string{"/etc/crontab", "/etc/cron.d/*", "/var/spool/cron/crontabs/*", "/var/spool/cron/*"}
	cronIgnores = regexp.MustCompile(`(~|\.(dpkg-\w+|rpm\w+|bak|disabled))$`)
	asksCluster = regexp.MustCompile(`(?m)^[^#\n]*\bhb\s+active\s`)
	onlyTests   = regexp.MustCompile(`(?m)^[^#\n]*\bhb\s+active\s+[^\s&|;]+\s*(\d?>+\s*\S+\s*)*(&&|\|\||;|$)`)
	// ownTest matches the other ways in which a job keeps off the standby, or leaves its work to a timer.
	ownTest    = regexp.MustCompile(`(?m)^[^#\n]*(\b(mountpoint|findmnt|cl_status|drbdadm)\s|/run/systemd/system\b)`)
	assignment = regexp.MustCompile(`^\s*(\w+)\s*=\s*(.*)`)
)

// Each user owns a table, and root reads them all on a live node. These limits bound the work that one table can cause.
const (
	maxJob       = 16 << 10 // bytes, with its variables expanded
	maxTableWork = 30_000   // steps of audit.work
)

// cronTable is the search in one file.
type cronTable struct {
	*audit
	limit int64
}

func (a *audit) newCronTable() cronTable { return cronTable{a, a.work.Load() + maxTableWork} }

func (a cronTable) exhausted() bool { return a.work.Load() > a.limit }

// checkCron finds the jobs that would stay on this node when their data moves.
func (a *audit) checkCron() {
	for _, pattern := range cronTables {
		files, _ := a.glob(pattern)
		for _, file := range slices.DeleteFunc(files, cronIgnores.MatchString) {
			a.newCronTable().check(file)
		}
	}
	scripts, _ := a.glob("/etc/cron.*ly/*")
	for _, file := range slices.DeleteFunc(scripts, cronIgnores.MatchString) {
		a.newCronTable().checkJob(config.Pos{File: file}, file)
	}
}

func (a cronTable) check(file string) {
	text, _ := a.read(file)
	variables := map[string]string{}
	for i, line := range strings.Split(text, "\n") {
		if m := assignment.FindStringSubmatch(line); m != nil {
			variables[m[1]] = firstValue(m[2])
			continue
		}
		pos := config.Pos{File: file, Line: i + 1}
		command, fits := expandJob(line, variables)
		a.work.Add(int64(len(command) / bytesPerStep))
		if !fits || a.exhausted() {
			a.add(config.Info, pos, "make sure that no job there uses a mirror", "the cron jobs in %s on %s are not examined from line %d on, because they are too long or too many", file, a.Name, pos.Line)
			return
		}
		a.checkJob(pos, command)
	}
}

func expandJob(line string, variables map[string]string) (command string, fits bool) {
	size := len(line)
	command = os.Expand(line, func(name string) string {
		if size += len(variables[name]); size > maxJob {
			return ""
		}
		return variables[name]
	})
	return command, size <= maxJob
}

func (a cronTable) checkJob(pos config.Pos, command string) {
	texts := []string{command}
	for _, name := range scriptsIn(command) {
		if !a.exhausted() {
			texts = append(texts, a.ownScript(name))
		}
	}
	text := strings.Join(texts, "\n")
	switch name, f := a.firstMirrored(text); {
	case asksCluster.MatchString(text):
		if f != nil && onlyTests.MatchString(text) {
			a.add(config.Warn, pos, fmt.Sprintf(`write "hb active %s -- COMMAND", which ends the job with its group`, a.groups[f.group].Label()),
				"the cron job in %s only tests where its group runs, so after a switchover it can continue, and write below the mount on %s", pos.File, f.dir)
		}
		if !a.isListed(pos.File) && within(pos.File, "/etc") {
			a.add(config.Warn, pos, addLine(config.SameLine(pos.File)), "this cron job on %s is neither copied nor compared, so it may not run after a failover", a.Name)
		}
	case f != nil && !ownTest.MatchString(text):
		a.add(a.gapLevel(service{entry: f.entry}), pos,
			fmt.Sprintf(`begin its command with "hb active %s --", and install the job on all nodes; or put a timer into the group`, a.groups[f.group].Label()),
			"the cron job in %s uses %s, which is on the mirror, but it also starts while %s is the standby", pos.File, name, a.Name)
	}
}

// scriptsIn returns the paths that a command may run. It follows the shell's quotes, and a cd to an absolute path.
func scriptsIn(command string) []string {
	names, dir, previous := pathsIn(command), "", ""
	for _, word := range splitWords(strings.ReplaceAll(command, `\ `, `\040`)) {
		switch word = strings.TrimRight(word, ";"); {
		case path.IsAbs(word) && previous == "cd":
			dir = word
		case path.IsAbs(word) && !slices.Contains(names, word):
			names = append(names, word)
		case !path.IsAbs(word) && dir != "":
			names = append(names, path.Join(dir, word))
		}
		previous = word
	}
	return names
}

// ownScript returns the text of a script that the operator may have written, or "".
func (a *audit) ownScript(name string) string {
	if len(name) > maxPath || services.Within(name, services.Volatile...) || services.Within(a.resolve(name).path, services.Volatile...) || isScratch(name) || within(name, "/usr") && !within(name, "/usr/local") {
		return ""
	}
	if text, _ := a.read(name); strings.HasPrefix(text, "#!") || slices.Contains([]string{".php", ".py", ".sh", ".pl", ".rb"}, path.Ext(name)) {
		return text
	}
	return ""
}

// firstMirrored returns the first path in a text that leads through a file system of a group.
func (a cronTable) firstMirrored(text string) (string, *filesystem) {
	for line := range strings.Lines(text) {
		for _, name := range pathsIn(line) {
			if a.exhausted() {
				return "", nil
			}
			if p := a.resolve(name); len(p.needs) > 0 {
				return name, p.needs[0]
			}
		}
	}
	return "", nil
}
