package resource

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"example.org/classicha.git/heartbeatd/catalog/fence"
	"example.org/classicha.git/internal/wording"
)

// stonithCodes are the exit codes of cluster-glue's compiled plugins. An external plugin has codes of its own, and the
// agents of fence-agents end with 1 whatever went wrong, and say it.
var stonithCodes = map[int]string{1: "the device's parameters are wrong", 2: "login refused", 3: "the device does not support the request", 4: "the device does not know the node",
	5: "the reset failed", 6: "no answer in time", 7: "the node's outlet is off"}

// remark is what stands in front of the text in a line of an agent, or of stonith.
var remark = regexp.MustCompile(`^(\d{4}-\d\d-\d\d [\d:,]+ )?((DEBUG|INFO|WARNING|WARN|ERROR|CRITICAL|CRIT|Failed|failed|error):(root:)? *)*`)

// noLogd is what ha_log.sh of cluster-glue's external plugins prints instead of the reason, which goes to syslog.
const noLogd = "logd is not running"

// maxReason is enough for the errors of HTTP libraries, which repeat the whole URL.
const maxReason = 240

var (
	// generic are lines that follow any failure, and so say nothing about it.
	generic = regexp.MustCompile(`device not accessible\.$|^Please use '-h' for usage|^validate-all failed|^\.\.\.$`)
	// serious matches a line that an agent marks as an error, and the last line of a Python traceback.
	serious = regexp.MustCompile(`^(\d{4}-\d\d-\d\d [\d:,]+ )?(ERROR|CRIT|CRITICAL|Failed|failed|error):|^[\w.]+(Error|Exception)\b`)
)

// errorLine is the last error in a program's output. If no line is marked as one, it is the last line. Warnings and
// debug messages often follow the error, for example when the agent logs out.
func errorLine(output string) (last string) {
	for _, line := range slices.Backward(strings.Split(output, "\n")) {
		line = strings.TrimSpace(line)
		text := strings.TrimSpace(remark.ReplaceAllString(line, ""))
		if text == "" || generic.MatchString(text) {
			continue
		}
		if serious.MatchString(line) {
			return text
		}
		last = cmp.Or(last, text)
	}
	return last
}

// FenceReason is why a device did not do what it was told, in a few words.
func FenceReason(d fence.Device, res Result) string {
	if res.TimedOut {
		return "no answer in time"
	}
	if res.Err != nil {
		return res.Err.Error()
	}
	if text := errorLine(strings.ReplaceAll(res.Output, noLogd, "")); text != "" {
		return wording.Abridge(strings.ToValidUTF8(text, ""), maxReason)
	}
	if why := stonithCodes[res.Exit]; why != "" && !fence.Agent(d.Type) && !strings.HasPrefix(d.Type, "external/") {
		return why
	}
	return fmt.Sprintf("exit code %d; see the system log for details", res.Exit)
}
