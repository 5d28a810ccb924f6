package probe

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"example.org/classicha.git/heartbeatd/monitor"
)

const (
	// ocfResult begins the line in which a script passes on the exit code of an OCF monitor action. The scripts print
	// it only for a recurring check: a start or stop needs to know whether a resource is there, not whether it works.
	ocfResult = "ocf-monitor-result:"
	// ocfReason begins the line of standard error in which an agent explains its exit code.
	ocfReason = "ocf-exit-reason:"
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
func judgeOCF(o outcome) (r Result, ok bool) {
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
	if why := cmp.Or(lastValue(o.stderr, ocfReason), line(o.stderr)); why != "" {
		text = why + " (" + text + ")"
	}
	return says(c.answer, "%s", text), true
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
