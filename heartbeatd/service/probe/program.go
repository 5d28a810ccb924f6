package probe

import (
	"context"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/node/resource"
)

// Exit codes of Nagios plugins, and of a shell that cannot run a command.
const (
	nagiosWarning  = 1
	nagiosCritical = 2
	nagiosUnknown  = 3
	notExecutable  = 126
	notFound       = 127
)

var (
	// pluginDir matches the directories in which distributions and Nagios install plugins.
	pluginDir = regexp.MustCompile(`/((nagios|icinga2?|naemon)/(plugins|libexec)|monitoring-plugins|libexec/nagios)/`)
	// pluginWarning matches the status line that the plugin guidelines prescribe, such as "HTTP WARNING: ...".
	pluginWarning = regexp.MustCompile(`^([A-Z][A-Z0-9_]*:? ){1,3}(- )?WARNING\b`)
	// performanceData matches the beginning of what a plugin prints for graphs, such as "|time=0.5s".
	performanceData = regexp.MustCompile(`\| *('[^']+'|[^ =|]+)=[-0-9.U]`)
)

// program runs a check program: a plain script, a monitor of Mon or a Nagios plugin.
func (p *Prober) program(ctx context.Context, q Question) Result {
	o, err := p.run(ctx, q, resource.Question{Path: q.Check.Target, Args: q.Check.Args})
	if err != nil {
		return unstarted(q.Check.Target, err)
	}
	return p.blame(p.history(q.Turn), o, notReady(o, judgeProgram(q.Check.Target, q.Codes, o)))
}

// notReady applies monitor.NotReadyLine.
func notReady(o outcome, r Result) Result {
	isMark := func(l string) bool { return strings.TrimSpace(l) == monitor.NotReadyLine }
	if r.Answer == monitor.Good || !slices.ContainsFunc(strings.Split(o.stdout, "\n"), isMark) {
		return r
	}
	if r.Answer = monitor.NotReady; strings.Contains(r.Reason, monitor.NotReadyLine) { // It was the first line.
		r.Reason = line(strings.ReplaceAll(o.stdout, monitor.NotReadyLine, "") + o.stderr)
	}
	return r
}

func judgeProgram(path string, codes monitor.Codes, o outcome) Result {
	if o.exit == 0 {
		return Result{}
	}
	name, reason := filepath.Base(path), o.reason()
	plugin := codes == monitor.NagiosCodes || codes == monitor.AutoCodes && isPlugin(path, o)
	if plugin || performanceData.MatchString(reason) {
		reason, _, _ = strings.Cut(reason, "|")
	}
	named := name + ": " + reason
	if reason == "" {
		reason = fmt.Sprintf("%s: exit code %d", name, o.exit)
		named = reason
	}
	switch {
	case o.exit == notExecutable, o.exit == notFound, plugin && o.exit > nagiosCritical:
		return unknown("%s", named)
	case plugin && o.exit == nagiosWarning:
		return says(monitor.Degraded, "%s", reason)
	}
	return bad("%s", reason)
}

// isPlugin guesses whether a program that has not succeeded is a Nagios plugin. The name is not enough, because
// keepalived's scripts are often called check_haproxy.sh and exit with 1 for a dead service.
func isPlugin(path string, o outcome) bool {
	if pluginDir.MatchString(path) {
		return true
	}
	name := filepath.Base(path)
	named := strings.HasPrefix(name, "check_")
	switch status, reason := line(o.stdout), o.reason(); o.exit {
	case nagiosWarning:
		named = named && !strings.HasSuffix(name, ".sh") && !strings.Contains(path, "/keepalived/")
		return pluginWarning.MatchString(status) || strings.Contains(status, "WARNING") && (named || performanceData.MatchString(status))
	case nagiosUnknown: // also the code of "systemctl is-active" and of init scripts for a stopped service
		stopped := reason == "" || reason == "failed" || resource.Judge(reason, 0) == resource.Stopped
		return named && !stopped || strings.Contains(reason, "UNKNOWN")
	}
	return false
}
