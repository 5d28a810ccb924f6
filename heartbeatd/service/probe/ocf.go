package probe

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/cluster/monitor"
	"example.org/classicha.git/heartbeatd/node/resource"
)

const (
	// ocfResult begins the line in which a script passes on the exit code of an OCF monitor action. The scripts print
	// it only for a recurring check: a start or stop needs to know whether a resource is there, not whether it works.
	ocfResult = "ocf-monitor-result:"
	// ocfReason begins the line of standard error in which an agent explains its exit code.
	ocfReason = "ocf-exit-reason:"
	// ocfNotRunning is the exit code for a stopped resource.
	ocfNotRunning = 7
)

// ocfCodes are the exit codes of the OCF resource agent API 1.1, and two of the shell. Any other code is a failure.
// With 2, 3, 5 and 6 the agent has given up before it examined the service, and would refuse to stop and start it too.
var ocfCodes = map[int]struct {
	answer  monitor.Answer
	meaning string
}{
	0:   {monitor.Good, ""},
	1:   {monitor.Bad, "failed"},
	2:   {monitor.Mute, "invalid parameter"},
	3:   {monitor.Mute, "monitor is not implemented"},
	4:   {monitor.Bad, "insufficient privileges"},
	5:   {monitor.Mute, "required software is not installed"},
	6:   {monitor.Mute, "not configured"},
	7:   {monitor.Bad, "stopped"},
	8:   {monitor.Good, ""},
	9:   {monitor.Bad, "failed in the promoted role"},
	126: {monitor.Mute, "a program cannot be executed"},
	127: {monitor.Mute, "a program is missing"},
	190: {monitor.Degraded, "degraded"},
	191: {monitor.Degraded, "degraded in the promoted role"},
}

// judgeOCF reads the answer of a script that reports an OCF exit code. ok is false for other scripts.
func judgeOCF(o outcome, usual noise) (r Result, ok bool) {
	code, err := strconv.Atoi(lastValue(o.stdout, ocfResult))
	if err != nil {
		return Result{}, false
	}
	c, known := ocfCodes[code]
	if !known {
		c = ocfCodes[1]
	}
	if c.answer == monitor.Good {
		return Result{}, true
	}
	text := fmt.Sprintf("OCF exit code %d, %s", code, c.meaning)
	if why := cmp.Or(lastValue(o.stderr, ocfReason), ocfRemark(code, o, usual)); why != "" {
		text = why + " (" + text + ")"
	}
	r = says(c.answer, "%s", text)
	r.stopped = code == ocfNotRunning
	return r, true
}

// ocfRemark returns the line of standard error that may explain an exit code, or "". Agents send their own messages to the
// log, so the rest is often noise from the tools that they call. "Stopped" needs no explanation but one that says so.
func ocfRemark(code int, o outcome, usual noise) string {
	for _, l := range usual.without(resource.Lines(o.stderr, mostLines)) {
		if code != ocfNotRunning || resource.Judge(l, 0) == resource.Stopped {
			return line(l)
		}
	}
	return ""
}

// lastValue returns the rest of the last line of text that begins with prefix, or "".
func lastValue(text, prefix string) (value string) {
	for l := range strings.Lines(text) {
		if rest, ok := strings.CutPrefix(l, prefix); ok {
			value = strings.TrimSpace(rest)
		}
	}
	return value
}
